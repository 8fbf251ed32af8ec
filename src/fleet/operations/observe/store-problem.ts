/** What the store alone shows to be wrong with a cluster. */

import { age } from '#authoring/output';
import { type BundleStore, type Channel, type Cluster, digestFor, factsKey, snapshotSigners } from '#runtime/bundle';
import type { Snapshot } from '#runtime/facts';
import { decodeSnapshot } from '#runtime/serve';
import { isExpired, iso } from '../documents/channels.ts';
import { connectionOf } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import { NO_SENDER_FIX } from '../hints.ts';
import type { Installed } from '../objects/installed.ts';
import { without } from '../without.ts';
import { SENDER_LOGS } from './witness.ts';

/** Rejects when its bundle or its snapshot cannot be used. */
export async function storeProblem(
  { store, archive, now }: Fleet,
  name: string,
  cluster: Cluster,
  channel: Channel,
): Promise<string | undefined> {
  if (isExpired(channel, now())) return `channel ${cluster.channel} expired: publish it again`;
  await archive.policies(digestFor(channel, name));
  if (cluster.facts?.source !== 'snapshot') return undefined;
  const snapshot = await requiredSnapshot(store, name, cluster);
  return isStale(snapshot, cluster, now())
    ? `its facts are stale, ${age(iso(snapshot.time ?? 0), now())} old: ${senderFix(name, cluster)}`
    : undefined;
}

/** `undefined` when there is none. Rejects when it cannot be used. */
export async function storedSnapshot(
  store: BundleStore,
  name: string,
  cluster: Cluster,
): Promise<Snapshot | undefined> {
  const got = await store.get(factsKey(name), { trusted: snapshotSigners(cluster) });
  return got.kind === 'object' ? decodeSnapshot(got.bytes) : undefined;
}

/** The same, but it also rejects when there is none. */
export async function requiredSnapshot(store: BundleStore, name: string, cluster: Cluster): Promise<Snapshot> {
  const snapshot = await storedSnapshot(store, name, cluster);
  if (!snapshot) throw new Error(`its facts are missing: ${senderFix(name, cluster)}`);
  return snapshot;
}

/** Whether the function no longer uses a snapshot at `now`, in milliseconds since the epoch. */
export function isStale({ time = 0 }: Snapshot, { facts }: Cluster, now: number): boolean {
  const { maxAgeSeconds = Number.POSITIVE_INFINITY } = facts?.source === 'snapshot' ? facts : {};
  return now - time > maxAgeSeconds * 1000;
}

/** An export keeps old routings, and with them a source of facts. This drops that source unless the newest routing or one in use needs it. */
export function withFactsInUse(name: string, cluster: Cluster, seen?: Installed): Cluster {
  const used = [cluster.routings?.at(-1)?.routing, ...(seen?.routings ?? [connectionOf(name, cluster).record.applied])];
  const isNeeded = cluster.routings?.some((one) => one.facts && (one.legacy || used.includes(one.routing))) ?? true;
  return isNeeded ? cluster : without(cluster, 'facts');
}

function senderFix(name: string, cluster: Cluster): string {
  return connectionOf(name, cluster).record.hasSender ? SENDER_LOGS : NO_SENDER_FIX;
}

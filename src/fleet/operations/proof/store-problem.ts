/** What the store alone shows to be wrong with a cluster. */

import { age } from '#authoring/output';
import { type BundleStore, type Channel, type Cluster, digestFor, factsKey } from '#runtime/bundle';
import { decodeSnapshot } from '#runtime/serve';
import { trustedBy } from '../facts/send.ts';
import type { Fleet } from '../fleet.ts';
import { isExpired, iso } from '../stored/channels.ts';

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
  const time = await snapshotTime(store, name, cluster);
  const { maxAgeSeconds = Number.POSITIVE_INFINITY } = cluster.facts;
  return now() - time > maxAgeSeconds * 1000
    ? `its facts are stale, ${age(iso(time), now())} old: run \`postern facts watch ${name}\``
    : undefined;
}

/** When the stored snapshot was taken, in milliseconds since the epoch. Rejects when there is none that can be used. */
export async function snapshotTime(store: BundleStore, name: string, cluster: Cluster): Promise<number> {
  const got = await store.get(factsKey(name), { trusted: trustedBy(cluster) });
  if (got.kind !== 'object') throw new Error('its facts are missing: `postern facts push` sends them');
  return (await decodeSnapshot(got.bytes)).time ?? 0;
}

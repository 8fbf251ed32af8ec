/** Looks at the snapshot that the store has for a cluster. */
import { gunzipSync } from 'node:zlib';
import { type BundleStore, type Cluster, factsKey, gunzipText, snapshotSigners } from '#runtime/bundle';
import { fromNameList, missingParamsIn, SEEN_NAMESPACES, type Snapshot } from '#runtime/facts';
import { decodeSnapshot } from '#runtime/serve';
import { namedNamespaces } from '#snapshots';
import { unusable } from '../documents/reports.ts';
import type { SnapshotState } from './observation.ts';

/** `undefined` for a cluster without snapshots. Rejects with `StoreError` when the store does not answer. */
export async function observeSnapshot(
  store: BundleStore,
  name: string,
  cluster: Cluster,
): Promise<SnapshotState | undefined> {
  if (cluster.facts?.source !== 'snapshot') return undefined;

  try {
    const got = await store.get(factsKey(name), { trusted: snapshotSigners(cluster) });
    if (got.kind !== 'object') return { kind: 'missing' };

    const snapshot = await decodeSnapshot(got.bytes, '', unpackAtOnce);
    const { time = 0, scope, sender } = snapshot;
    return {
      kind: 'stored',
      time,
      scope,
      failure: sender?.failure,
      missingParams: missingParamsIn(snapshot),
      namespaces: knownNamespaces(snapshot),
    };
  } catch (error) {
    return { kind: 'unusable', reason: unusable(error).message };
  }
}

function knownNamespaces({ created, params, scope }: Snapshot): readonly string[] {
  if (created?.size) return [...created.keys()];

  // A sender of store format 6 does not look for them. What it can read, it has usually got a Role for.
  return fromNameList(params.get(SEEN_NAMESPACES)) ?? (scope ? namedNamespaces(scope) : []);
}

/**
 * Setting up the streams of `gunzipText` costs more than unpacking a usual snapshot. So only a bad one goes there, for
 * its error.
 */
async function unpackAtOnce(bytes: Uint8Array<ArrayBuffer>, maxBytes: number): Promise<string> {
  try {
    return new TextDecoder().decode(gunzipSync(bytes, { maxOutputLength: maxBytes }));
  } catch {
    return gunzipText(bytes, maxBytes);
  }
}

/** Whether the function no longer uses a snapshot of this `time` at `now`. Both are in milliseconds since the epoch. */
export function isStale(time: number, { facts }: Cluster, now: number): boolean {
  const { maxAgeSeconds = Number.POSITIVE_INFINITY } = facts?.source === 'snapshot' ? facts : {};
  return now - time > maxAgeSeconds * 1000;
}

/** Looks at the snapshot that the store has for a cluster. */
import { oneLine } from '#authoring/output';
import type { BundleStore, Cluster } from '#runtime/bundle';
import { fromNameList, missingParamsIn, SEEN_NAMESPACES, type Snapshot, type SnapshotUsage } from '#runtime/facts';
import { namedNamespaces, readStored } from '#snapshots';
import { returnIfUnusable } from '../documents/reports.ts';
import type { SnapshotState } from './observation.ts';

/**
 * Reads a cluster's stored snapshot, and says whether it is missing, unusable or stored. Returns `undefined` for a
 * cluster without snapshots. Rejects with `StoreError` when the store does not answer.
 */
export async function observeSnapshot(
  store: BundleStore,
  name: string,
  cluster: Cluster,
): Promise<SnapshotState | undefined> {
  if (cluster.facts?.source !== 'snapshot') return undefined;

  try {
    const snapshot = await readStored(store, name, cluster);
    if (!snapshot) return { kind: 'missing' };

    const { time = 0, scope, sender } = snapshot;
    return {
      kind: 'stored',
      time,
      scope,
      failure: sender?.failure,
      sources: sender?.sources ?? [],
      usage: sender?.usage,
      delayMs: sender?.delayMs,
      missingParams: missingParamsIn(snapshot),
      namespaces: knownNamespaces(snapshot),
    };
  } catch (error) {
    return { kind: 'unusable', reason: returnIfUnusable(error).message };
  }
}

/**
 * Returns the namespaces that a snapshot shows to exist: all that it lists, or else those that the sender has looked
 * for and seen.
 */
function knownNamespaces({ created, params, scope }: Snapshot): readonly string[] {
  // `created` has an entry for each namespace that the snapshot lists.
  const listed = [...(created?.keys() ?? [])];
  if (listed.length > 0) return listed;

  // A sender of store format 6 does not look for namespaces. Assume that those in its scope exist: it could read them,
  // so their Roles have usually been applied.
  return fromNameList(params.get(SEEN_NAMESPACES)) ?? (scope ? namedNamespaces(scope) : []);
}

/** Whether the function counts a snapshot of this `time` as old at `now`. Both are in milliseconds since the epoch. */
export function isStale(time: number, { facts }: Cluster, now: number): boolean {
  const { maxAgeSeconds = Number.POSITIVE_INFINITY } = facts?.source === 'snapshot' ? facts : {};
  return now - time > maxAgeSeconds * 1000;
}

/** The warning for a snapshot that is near a limit. */
export function usageText({ percent, limit, largestSource }: SnapshotUsage): string {
  return oneLine(
    `its snapshot takes ${percent} % of ${limit}, and the largest source is "${largestSource}". Beyond that, requests in the largest namespaces are denied (docs/guides/facts.md#a-snapshot-that-is-too-large)`,
  );
}

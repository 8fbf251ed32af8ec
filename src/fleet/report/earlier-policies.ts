/** Reads the policies that a channel has had in a period, to learn which selectors a recorded request has met. */
import type { CompiledPolicies } from '#engine/policy';
import { policiesOf } from '#fleet/operations';
import { revisionIfKept } from '#fleet/operations/documents/channels.ts';
import type { BundleStore, Channel } from '#runtime/bundle';

/** Bounds the reads of one report. */
const MOST_REVISIONS = 50;

/**
 * Gives those of each revision and candidate from the one that held at `since` (milliseconds since the epoch) to the
 * present one. `undefined` if any is lost, or if there are too many. Rejects with `StoreError`.
 */
export async function policiesSince(
  store: BundleStore,
  name: string,
  present: Channel,
  since: number,
): Promise<readonly CompiledPolicies[] | undefined> {
  const revisions = [present];
  for (let oldest = present; oldest.revision > 1 && Date.parse(oldest.createdAt) >= since; ) {
    const earlier = revisions.length < MOST_REVISIONS && (await revisionIfKept(store, name, oldest.revision - 1));
    if (!earlier) return undefined;

    revisions.push(earlier);
    oldest = earlier;
  }

  const digests = new Set(
    revisions.flatMap(({ digest, candidate }) => [digest, ...(candidate ? [candidate.digest] : [])]),
  );
  const versions: CompiledPolicies[] = [];
  for (const digest of digests) {
    const policies = await policiesOf(store, { channel: { digest } });
    if (!policies) return undefined;
    versions.push(policies);
  }
  return versions;
}

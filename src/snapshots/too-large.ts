/** Stores the mark "too large" in place of a snapshot that cannot be made to fit. */
import { InputError } from '#engine/diagnostics';
import { TOO_LARGE_MESSAGE, TOO_LARGE_SNAPSHOT } from '#runtime/facts';
import type { SnapshotLimits } from './limits.ts';
import { excessOf, type Packed } from './pack.ts';
import { putFacts } from './stored.ts';
import type { SnapshotTarget } from './target.ts';

/**
 * Does nothing if the document fits. Otherwise it stores the mark with this `time`, and rejects with `InputError`. Also
 * rejects with `StoreError`.
 *
 * Users of the cluster can make a snapshot large on purpose. If nothing were stored, that would count as an outage,
 * and could fail open.
 */
export async function refuseOversized(
  packed: Packed,
  limits: SnapshotLimits,
  { store, name, head }: SnapshotTarget,
  time: string,
): Promise<void> {
  if (excessOf(packed, limits) === 0) return;

  await putFacts(store, name, { time, ...TOO_LARGE_SNAPSHOT }, head.etag);
  throw new InputError(TOO_LARGE_MESSAGE);
}

/**
 * Finds the commit of the policies that a rollback restores. The checkout's own commit will not do, because it still
 * has the bad change.
 */
import { type BundleStore, type Channel, readRevision } from '#runtime/bundle';
import { CANDIDATE_REASON, PUBLISH_REASON, promotionSource } from '../documents/revision-reasons.ts';

/** A rollback is urgent, so the search reads no more revisions than these. */
const MOST_READS = 20;

/**
 * Returns the commit from which the bundle of the revision `start` was published. It walks back through the history,
 * following promotions and rollbacks. Returns `undefined` if the history does not tell, and never rejects.
 */
export async function commitOfBundle(store: BundleStore, name: string, start: Channel): Promise<string | undefined> {
  let channelName = name;
  let found: Channel | undefined = start;

  for (let reads = 0; found && reads < MOST_READS; reads++) {
    const { reason = '', digest, candidate, commit, restored, revision }: Channel = found;
    if (reason === PUBLISH_REASON && digest === start.digest) return commit;
    if (reason === CANDIDATE_REASON && candidate?.digest === start.digest) return commit;

    // Go to where this revision's bundle came from: another channel, a restored revision, or the revision before.
    const promotion = promotionSource(reason);
    channelName = promotion?.channel ?? channelName;
    const source: number = promotion?.revision ?? restored ?? revision - 1;
    found = await readRevision(store, channelName, source).catch(() => undefined);
  }
  return undefined;
}

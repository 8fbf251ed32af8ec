/**
 * Finds the commit of the policies that a rollback restores. The checkout's own commit will not do, because it still
 * has the bad change.
 */
import { type BundleStore, type Channel, readRevision } from '#runtime/bundle';

/** A rollback is urgent, so the search reads no more revisions than these. */
const MOST_READS = 20;

/**
 * Returns the commit from which the bundle of the revision `start` was published. It walks back through the history,
 * following promotions and rollbacks. Returns `undefined` if the history does not tell, and never rejects. It goes by
 * each revision's `reason`, as intent.ts and older-readers.ts word it.
 */
export async function commitOfBundle(store: BundleStore, name: string, start: Channel): Promise<string | undefined> {
  let channelName = name;
  let found: Channel | undefined = start;

  for (let reads = 0; found && reads < MOST_READS; reads++) {
    const { reason = '', digest, candidate, commit, restored, revision }: Channel = found;
    if (reason === 'publish' && digest === start.digest) return commit;
    if (reason === 'publish a candidate' && candidate?.digest === start.digest) return commit;

    const promotion = /^promote from (\S+) (\d+)$/.exec(reason);
    channelName = promotion?.[1] ?? channelName;
    const source: number = promotion ? Number(promotion[2]) : (restored ?? revision - 1);
    found = await readRevision(store, channelName, source).catch(() => undefined);
  }
  return undefined;
}

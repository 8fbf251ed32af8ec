/**
 * Reconstructs from a channel's history what stores before format 3 did not record: its rollbacks, and its last commit.
 */
import type { Commit } from '#fleet/project';
import { type BundleStore, type Channel, readChannel } from '#runtime/bundle';
import { revisionIfKept } from '../documents/channels.ts';
import { PUBLISH_REASON } from '../documents/revision-reasons.ts';

/**
 * Lists the revisions that were rollbacks, since the last ordinary publication. From format 3 on, the channel has that
 * list itself. For an older one, this walks back through its revisions, past rollbacks and candidates.
 */
export async function rollbacksOf(
  store: BundleStore,
  name: string,
  channel: Channel | undefined,
): Promise<readonly number[]> {
  if (!channel) return [];

  // A channel with `labels` is of format 3 or newer.
  const hasList = channel.labels !== undefined;
  const isOrdinaryPublication = !channel.restored && !channel.candidate;
  if (hasList || isOrdinaryPublication) return channel.rollbacks ?? [];

  const earlier = await rollbacksOf(store, name, await revisionIfKept(store, name, channel.revision - 1));
  return channel.restored ? [...earlier, channel.revision] : earlier;
}

/**
 * Returns the commit from which a channel's present revision was published, for a store without a note of that commit.
 * A revision has only the id, so the time is 0 and the lists are empty. `undefined` if the revision is not a
 * publication, or names no commit.
 */
export async function commitOfRevision(store: BundleStore, name: string): Promise<Commit | undefined> {
  const { reason, commit = '' } = (await readChannel(store, name))?.channel ?? {};
  // The id can be followed by `-dirty`.
  const [id] = /^[0-9a-f]{40,64}/.exec(commit) ?? [];
  return id && reason === PUBLISH_REASON ? { id, time: 0, ancestors: [], changes: [] } : undefined;
}

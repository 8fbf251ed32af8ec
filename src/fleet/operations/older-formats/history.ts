/** What a store before format 3 has only in the revisions of a channel. */
import type { Commit } from '#fleet/project';
import { type BundleStore, type Channel, readChannel } from '#runtime/bundle';
import { revisionIfKept } from '../documents/channels.ts';

/**
 * Lists the revisions that were rollbacks, since the last ordinary publication. From format 3 on, the channel has that
 * list itself. For an older one, this walks back through its revisions, past rollbacks and candidates.
 */
export async function rollbacksOf(
  store: BundleStore,
  name: string,
  channel: Channel | undefined,
): Promise<readonly number[]> {
  // A channel with `labels` is of format 3 or newer.
  if (!channel || channel.labels || !(channel.restored || channel.candidate)) return channel?.rollbacks ?? [];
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
  const [id] = /^[0-9a-f]{40,64}/.exec(commit) ?? [];
  return id && reason === 'publish' ? { id, time: 0, ancestors: [], changes: [] } : undefined;
}

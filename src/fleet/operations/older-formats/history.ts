/** What a store before format 3 has only in the revisions of a channel. */
import type { Commit } from '#fleet/project';
import { type BundleStore, type Channel, readChannel } from '#runtime/bundle';
import { revisionIfKept } from '../documents/channels.ts';

/** The revisions that were rollbacks. Since format 3, the channel lists them. */
export async function rollbacksOf(
  store: BundleStore,
  name: string,
  channel: Channel | undefined,
): Promise<readonly number[]> {
  if (!channel || channel.labels || !(channel.restored || channel.candidate)) return channel?.rollbacks ?? [];
  const earlier = await rollbacksOf(store, name, await revisionIfKept(store, name, channel.revision - 1));
  return channel.restored ? [...earlier, channel.revision] : earlier;
}

/** The published commit. Such a store has no note of it, and knows only the id. */
export async function commitOfRevision(store: BundleStore, name: string): Promise<Commit | undefined> {
  const { reason, commit = '' } = (await readChannel(store, name))?.channel ?? {};
  const [id] = /^[0-9a-f]{40,64}/.exec(commit) ?? [];
  return id && reason === 'publish' ? { id, time: 0, ancestors: [], changes: [] } : undefined;
}

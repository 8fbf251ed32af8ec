/** Warns when `promote` or `publish` creates a channel whose name may be a typo. sync/new-channels.ts is for a sync. */

import { nearest } from '#engine/kubernetes';
import { channelNames } from '../documents/channels.ts';
import { readClusters } from '../documents/clusters.ts';
import type { Fleet } from '../fleet.ts';
import { channelMembers } from './members.ts';
import type { MovePlan } from './move.ts';

/**
 * Returns a warning if a move creates a channel that no cluster follows. Publishing is the usual way to create one, so
 * it gets the warning only if another channel has a similar name. Rejects with `StoreError`.
 */
export async function unusedChannelWarning(
  { project, store }: Fleet,
  { intent: { kind, channel }, found }: MovePlan,
): Promise<string | undefined> {
  if (found || channel === project.channel) return undefined;

  const { clusters } = await readClusters(store);
  if (channelMembers(project, channel, clusters).length > 0) return undefined;

  const declared = Object.values(project.clusters).flatMap((settings) => settings.channel ?? []);
  const near = nearest(channel, [project.channel, ...declared, ...(await channelNames(store))]);
  const problem = `the channel \`${channel}\` is new, and no cluster follows it, so no cluster gets these policies`;
  if (near !== undefined) return `${problem}. If you meant \`${near}\`, run this again with that name`;
  return kind === 'promote' ? `${problem}. Check its name, or give a cluster \`channel: ${channel}\`` : undefined;
}

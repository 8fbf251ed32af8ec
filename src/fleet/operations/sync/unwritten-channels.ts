/** Checks the signatures of the channels that a sync leaves as they are, such as one that gets its policies by promotion. */

import { channelKey } from '#runtime/bundle';
import type { Fleet } from '../fleet.ts';
import { checkChannelKey } from '../publish/gate.ts';
import type { MovePlan } from '../publish/move.ts';
import { type SyncJob, syncWayOf } from './plan-channels.ts';
import type { ClusterSelection } from './select-clusters.ts';

/**
 * Returns the names of those channels that keep the signature of another key than the present one. Throws `InputError`
 * if a cluster would move to a channel whose signature the function distrusts.
 */
export async function checkUnwrittenChannels(
  fleet: Fleet,
  job: SyncJob,
  { selected, stored }: ClusterSelection,
  moves: readonly MovePlan[],
): Promise<readonly string[]> {
  const written = moves.filter(({ isUnchanged }) => !isUnchanged).map(({ intent }) => intent.channel);
  const followers = selected.map(([name, { channel = fleet.project.channel }]) => ({ name, channel }));
  const unwritten = new Set(followers.map(({ channel }) => channel).filter((channel) => !written.includes(channel)));

  const withOtherKey: string[] = [];
  for (const channel of unwritten) {
    const arriving = followers.find((one) => one.channel === channel && stored.get(one.name)?.channel !== channel);
    if (arriving) await checkChannelKey(fleet, syncWayOf(job), arriving.name, channel);

    if (!(await fleet.hasPresentSignature(channelKey(channel)))) withOtherKey.push(channel);
  }

  return withOtherKey;
}

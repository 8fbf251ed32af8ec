/**
 * Warns when a sync creates a channel. A mistyped `channel` in postern.yaml makes a channel that no later sync moves,
 * so its clusters would stop getting new policies.
 */

import { someOf } from '#authoring/output';
import { nearest } from '#engine/kubernetes';
import { channelNames } from '../documents/channels.ts';
import type { Fleet } from '../fleet.ts';
import type { MovePlan } from '../publish/move.ts';

/** A warning for each channel that the moves create, besides that of the project. Rejects with `StoreError`. */
export async function newChannelWarnings(
  { project, store }: Fleet,
  moves: readonly MovePlan[],
): Promise<readonly string[]> {
  // `found` is the channel as it is stored before the move.
  const created = moves
    .filter(({ found }) => !found)
    .map(({ intent }) => intent.channel)
    .filter((name) => name !== project.channel);
  if (created.length === 0) return [];

  const known = [project.channel, ...(await channelNames(store)), ...created];
  return created.map((name) => {
    const clusters = Object.keys(project.clusters).filter((cluster) => project.clusters[cluster]?.channel === name);
    const otherChannels = known.filter((channel) => channel !== name);
    const near = nearest(name, otherChannels);
    const hint = near === undefined ? '' : `; did you mean \`${near}\`?`;
    return `${someOf(clusters, 'clusters')}: the channel \`${name}\` is new, and gets later policies only by \`postern promote\`${hint}`;
  });
}

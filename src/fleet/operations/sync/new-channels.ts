/**
 * Checks the channels that a sync would create. A mistyped `channel` in postern.yaml makes a channel that no later sync moves,
 * so its clusters would stop getting new policies.
 */

import pMap from 'p-map';
import { someOf } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { nearest } from '#engine/kubernetes';
import type { SyncDelivery } from '#fleet/project';
import { channelNames } from '../documents/channels.ts';
import { type Fleet, IN_PARALLEL } from '../fleet.ts';
import type { MovePlan } from '../publish/move.ts';
import { lostChannelProblem } from '../state/lost-channel.ts';
import type { ClusterSelection } from './select-clusters.ts';

/**
 * Throws `InputError` if the sync would create a channel that the store has lost. A cluster that is not selected can
 * show the loss too, and would get the new channel with its next sync.
 */
export async function refuseLostChannels(
  fleet: Fleet,
  delivery: SyncDelivery,
  { selected, stored }: ClusterSelection,
): Promise<void> {
  const followed = new Set(selected.map(([, { channel }]) => channel));
  const unknown = Object.entries(fleet.project.clusters).filter(
    ([name, { channel }]) => !stored.has(name) && followed.has(channel),
  );

  const problems = await pMap(unknown, ([name]) => lostChannelProblem(fleet, name, delivery), IN_PARALLEL);
  const problem = problems.find((one) => one !== undefined);
  if (problem !== undefined) throw new InputError(problem);
}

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

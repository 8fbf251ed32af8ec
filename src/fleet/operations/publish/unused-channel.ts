/** Notices when `promote` or `publish` creates a channel whose name may be a typo. sync/new-channels.ts is for a sync. */

import { InputError } from '#engine/diagnostics';
import { nearest } from '#engine/kubernetes';
import { StoreError } from '#runtime/bundle';
import { channelNames } from '../documents/channels.ts';
import { readClusters } from '../documents/clusters.ts';
import type { Fleet } from '../fleet.ts';
import { channelMembers } from './members.ts';
import type { MovePlan } from './move.ts';

/**
 * Throws `InputError` if a promotion would create a channel that no cluster follows or declares. Publishing is the usual
 * way to create one, so it only gets a warning, if another channel has a similar name. Rejects with `StoreError`.
 */
export async function guardUnusedChannel(
  { project, store }: Fleet,
  { intent: { kind, channel }, found }: MovePlan,
): Promise<string | undefined> {
  if (found || channel === project.channel) return undefined;

  const { clusters } = await readClusters(store);
  if (channelMembers(project, channel, clusters).length > 0) return undefined;

  // The other names are only for a hint, so a listing that fails must not stop a publish.
  const stored = await channelNames(store).catch((error: unknown) => {
    if (!(error instanceof StoreError)) throw error;
    return [];
  });
  const declared = Object.values(project.clusters).flatMap((settings) => settings.channel ?? []);
  const near = nearest(channel, [project.channel, ...declared, ...stored]);
  const problem = `the channel \`${channel}\` is new, and no cluster follows it, so no cluster gets these policies`;
  const typoFix = near === undefined ? undefined : `If you meant \`${near}\`, run this again with that name`;
  if (kind !== 'promote') return typoFix && `${problem}. ${typoFix}`;

  const newFix = `To create it, first give a cluster \`channel: ${channel}\` in postern.yaml, or run \`postern publish --channel ${channel}\``;
  throw new InputError(`${problem}, and nothing was promoted. ${typoFix ?? 'Check its name'}. ${newFix}`);
}

/**
 * Recognises a channel that the store has lost. Only the store knows what was promoted to a channel, so a sync that
 * made it again would give its clusters the newest policies of the files.
 */

import type { SyncDelivery } from '#fleet/project';
import { readChannel } from '#runtime/bundle';
import { readCluster, wasRemoved } from '../documents/clusters.ts';
import { declaredIn } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import { installedIn } from '../objects/installed.ts';
import { targetOf } from '../target/target.ts';
import { otherOwnerOf } from './owner.ts';

const STEPS = 'docs/operate/recovery.md#the-bucket-is-lost-or-restored';

/**
 * Returns the steps for recovery if a declared cluster was connected before, and the store has neither its document nor
 * its channel. The project's own channel never counts as lost, because each sync publishes the files to it. Rejects
 * with `StoreError`.
 */
export async function lostChannelProblem(
  fleet: Fleet,
  name: string,
  delivery: SyncDelivery,
): Promise<string | undefined> {
  const { project, store } = fleet;
  const { channel = project.channel } = declaredIn(project, name) ?? {};
  if (channel === project.channel || (await readCluster(store, name)) || (await wasRemoved(store, name)))
    return undefined;
  if ((await readChannel(store, channel)) || !(await hasOwnWebhooks(fleet, name, delivery))) return undefined;

  return `the store has lost ${name} and its channel \`${channel}\`, and only the store knew what was promoted there. Publish the policies that it ran with \`postern publish --channel ${channel} <folder>\`, and then sync with --no-publish (${STEPS})`;
}

/** Whether a cluster, or its exported folder, has this project's webhooks. False if the cluster cannot be read. */
async function hasOwnWebhooks(fleet: Fleet, name: string, delivery: SyncDelivery): Promise<boolean> {
  const target = targetOf(fleet, delivery, name, declaredIn(fleet.project, name)?.context);
  if (!(await target.hasWebhooks())) return false;

  // Only a cluster can belong to another project.
  const { client } = target;
  return !client || (await otherOwnerOf(fleet, client, name, await installedIn(client, name))) === undefined;
}

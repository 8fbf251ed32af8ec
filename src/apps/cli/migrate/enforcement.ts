/** What the store says that postern enforces in a cluster. */

import { excludedNamespacesOf, replacementBy } from '#compiler/webhook';
import { viewOf } from '#engine/policy';
import { existingChannel, type Fleet } from '#fleet/operations';
import { connectionOf } from '#fleet/operations/documents/connection.ts';
import { presentPins } from '#fleet/operations/rollout/pins.ts';
import type { MoveState } from '#importer';
import { type Cluster, isInEffect } from '#runtime/bundle';

/**
 * Reads what postern enforces in a cluster. `undefined` for a cluster that was never synced. Throws `InputError`,
 * `StoreError` or `BundleError`.
 */
export async function readEnforcement(
  { store, archive, now }: Fleet,
  name: string,
  cluster: Cluster | undefined,
): Promise<MoveState['enforcement']> {
  if (!cluster) return undefined;
  const { channel } = await existingChannel(store, cluster.channel);
  const served = (await presentPins(archive, channel, name, cluster)).at(-1);
  if (!served) return undefined;

  const view = viewOf(await archive.policies(served.digest), { labels: served.labels, cluster: name, now: now() });
  const routing = await archive.routing(served.routing);
  const suspended = (cluster.suspensions ?? []).filter((suspension) => isInEffect(suspension, now()));
  return {
    view,
    // Not those of the routing, which adds postern's own namespace. No setting brings that back.
    excluded: excludedNamespacesOf({ excludedNamespaces: connectionOf(name, cluster).excludedNamespaces }),
    obstacleTo: (policy) =>
      suspended.some((suspension) => suspension.policy === policy.name) ? 'is suspended' : undefined,
    failsOpen: (policy) => replacementBy(policy.name, 'validate', view, routing).isSkippedInOutage,
  };
}

/** What the store says that postern enforces in a cluster. */

import { excludedNamespacesOf, replacementBy } from '#compiler/webhook';
import { viewOf } from '#engine/policy';
import { existingChannel, type Fleet } from '#fleet/operations';
import { connectionOf } from '#fleet/operations/documents/connection.ts';
import { presentPins } from '#fleet/operations/rollout/pins.ts';
import type { Enforcement, ImportedPolicy } from '#importer';
import { type Cluster, isInEffect } from '#runtime/bundle';

/**
 * Without `isProved`, the cluster may lack the webhooks for what the store has, so no policy counts as enforced.
 * `undefined` for a cluster that was never synced. Throws `InputError`, `StoreError` or `BundleError`.
 */
export async function readEnforcement(
  { store, archive, now }: Fleet,
  name: string,
  cluster: Cluster | undefined,
  isProved: boolean,
): Promise<Enforcement | undefined> {
  if (!cluster) return undefined;
  const { channel } = await existingChannel(store, cluster.channel);
  const served = (await presentPins(archive, channel, name, cluster)).at(-1);
  if (!served) return undefined;

  const view = viewOf(await archive.policies(served.digest), served);
  const routing = await archive.routing(served.routing);
  const suspended = (cluster.suspensions ?? []).filter((suspension) => isInEffect(suspension, now()));
  return {
    view,
    // Not those of the routing, which adds postern's own namespace. No setting brings that back.
    excluded: excludedNamespacesOf({ excludedNamespaces: connectionOf(name, cluster).excludedNamespaces }),
    obstacleTo(policy: ImportedPolicy) {
      if (suspended.some((suspension) => suspension.policy === policy.name)) return 'is suspended';
      return isProved ? undefined : 'is not proved to run in this cluster: `postern doctor` probes it';
    },
    failsOpen: (policy) => replacementBy(policy.name, 'validate', view, routing).isSkippedInOutage,
  };
}

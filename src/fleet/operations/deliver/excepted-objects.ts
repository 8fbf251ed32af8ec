/** Makes way for the roles for live facts that only the new policies admit. Those policies cannot begin without them. */
import { referenceOf, referenceText } from '#cluster-client';
import { isParamWatch } from '#compiler/native';
import type { Fleet } from '../fleet.ts';
import { addEarlyExceptions } from '../installation/early-exceptions.ts';
import { configurationAsJson, isMutatingConfiguration, withEntries } from '../objects/installed.ts';
import { withResourceVersion } from '../objects/objects.ts';
import type { Plan } from '../plan/plan.ts';
import { unneededNative } from './loosen.ts';
import { applyNativeAndWait, pruneNative } from './native-order.ts';

/**
 * Gives the installed webhooks and native copies the exceptions for postern's objects, so that the delivery can apply
 * those first. Returns whether it has changed the cluster. With snapshots it does nothing: a sync sends the
 * first one with its own rights, and applies the roles last. Throws `InputError`.
 */
export async function applyEarlyExceptions(fleet: Fleet, plan: Plan): Promise<boolean> {
  const { connection, facts, changes } = plan;
  const { excepted = [], installed, routing, objects } = plan.present;
  if (facts.source !== 'live' || excepted.length === 0 || routing?.lacks === 'conditions') return false;

  const client = fleet.cluster(connection.context);
  const validating = (installed?.configurations ?? []).filter(
    (configuration) => !isMutatingConfiguration(configuration),
  );
  await client.apply(
    validating.map((present) =>
      withResourceVersion(configurationAsJson(present), withEntries(addEarlyExceptions(present, excepted), {})),
    ),
  );

  // New copies still wait for the probe. The wait also lets the API server load the webhooks.
  const updatedCopies = changes.native.apply.filter(
    (copy) => isParamWatch(referenceOf(copy)) || objects?.has(referenceText(referenceOf(copy))),
  );
  await pruneNative(fleet, client, unneededNative(plan, changes.native.prune));
  await applyNativeAndWait(fleet, client, updatedCopies);
  return true;
}

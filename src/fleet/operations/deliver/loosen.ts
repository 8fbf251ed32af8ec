/**
 * What a sync does although its probe has failed. Failing open, removing a policy and rolling one back need no
 * function.
 */

import { type ObjectReference, referenceOf } from '#cluster-client';
import { viewOf } from '#engine/policy';
import type { Fleet } from '../fleet.ts';
import { generatedIn } from '../objects/hand-written.ts';
import { isMutatingCopy } from '../objects/installed.ts';
import { actionsOf } from '../objects/objects.ts';
import { failingOpen } from '../objects/suspend.ts';
import type { ProbeCause } from '../observe/probe.ts';
import type { Plan } from '../plan/plan.ts';
import { applyNative, pruneNative } from './native-order.ts';

/**
 * Makes the changes that are safe after a failed probe, and returns a line for each. It switches the webhooks to fail
 * open if that is declared, and deletes the native copies that `unneededNative` names. It applies native copies only in
 * a rollback, or if one of them denies the probe.
 */
export async function loosen(fleet: Fleet, plan: Plan, { deniedBy }: ProbeCause): Promise<readonly string[]> {
  const client = fleet.cluster(plan.connection.context);
  const { native } = plan.changes;
  // The `failurePolicy` of hand-written webhooks is the user's own choice, and does not come from the settings.
  const opened = failingOpen(plan.connection, generatedIn(plan.present.installed, plan.before), plan.present.routing);
  await client.apply(opened);

  // A native copy that does not spare the probe can deny it, and the probe would then never pass.
  const isInTheWay = native.apply.some((object) => referenceOf(object).name === deniedBy);
  const apply = isInTheWay || plan.published.channel.restored ? native.apply : [];
  const prune = unneededNative(plan, native.prune);
  await applyNative(fleet, client, apply);
  await pruneNative(fleet, client, prune);
  return [...(opened.length > 0 ? ['fail: closed to open'] : []), ...actionsOf({ apply, prune, foreign: [] })];
}

/**
 * Returns the native copies in `prune` that can be deleted although no probe has passed: after a rollback all, and
 * otherwise those whose policy or binding the cluster no longer gets. Any other copy must stay until the function has
 * proved that it enforces the policy. That holds for no mutation, whose copy could go on making an outdated patch.
 */
export function unneededNative({ published }: Plan, prune: readonly ObjectReference[]): readonly ObjectReference[] {
  if (published.channel.restored) return prune;
  const { validating } = viewOf(published.views.wanted.compiled, published.views.wanted);
  const enforcedNames = validating.flatMap(({ name, bindings }) => bindings.flatMap((binding) => [name, binding.name]));

  // A policy with several params has a copy for each, named `<policy>.<namespace>.<param>`.
  return prune.filter(
    ({ kind, name }) =>
      isMutatingCopy({ kind }) ||
      (kind.startsWith('ValidatingAdmissionPolicy') &&
        !enforcedNames.some((enforced) => name === enforced || name.startsWith(`${enforced}.`))),
  );
}

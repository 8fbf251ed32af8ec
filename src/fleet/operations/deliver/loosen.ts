/**
 * What a sync does although its probe has failed. Failing open, removing a policy and rolling one back need no
 * function.
 */

import { type ObjectReference, referenceOf } from '#cluster-client';
import { viewOf } from '#engine/policy';
import { type CredentialsMode, hasAccess } from '#fleet/project';
import type { Cluster } from '#runtime/bundle';
import { holdsScope } from '#runtime/facts';
import type { FleetRouting } from '../bundles/routings.ts';
import { providedScope } from '../facts/send.ts';
import type { Fleet } from '../fleet.ts';
import { tokenPlaceholder } from '../gitops/folder.ts';
import { generatedIn } from '../objects/hand-written.ts';
import type { Installed } from '../objects/installed.ts';
import { actionsOf } from '../objects/objects.ts';
import { failingOpen, isSuspended } from '../objects/suspend.ts';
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
 * proved that it enforces the policy.
 */
export function unneededNative({ published }: Plan, prune: readonly ObjectReference[]): readonly ObjectReference[] {
  if (published.channel.restored) return prune;
  const { validating } = viewOf(published.wanted.compiled, published.wanted);
  const enforcedNames = validating.flatMap(({ name, bindings }) => bindings.flatMap((binding) => [name, binding.name]));

  // A policy with several params has a copy for each, named `<policy>.<namespace>.<param>`.
  return prune.filter(
    ({ kind, name }) =>
      kind.startsWith('ValidatingAdmissionPolicy') &&
      !enforcedNames.some((enforced) => name === enforced || name.startsWith(`${enforced}.`)),
  );
}

/** What a sync can do for a cluster whose probe has failed. */
export interface OutageDelivery {
  readonly isPossible: boolean;
  /** Follows the sentence that says what was done. Empty unless one change holds back the others. */
  readonly advice: string;
}

/**
 * Decides whether a plan can be delivered although the function does not answer, and what to advise if not.
 *
 * New webhooks can replace the present ones while the function does not answer if they call the same address with the
 * same token, need no other facts, and refuse no more kinds of request. So an exception, a revert or a fix arrives in
 * an outage too.
 */
export function outageDelivery(plan: Plan): OutageDelivery {
  const { before, present } = plan;
  // A local copy keeps deciding in an outage, but cannot learn of new webhooks.
  if (!before || !present.installed || !present.routing || plan.callsCopy) return { isPossible: false, advice: '' };

  // New webhooks would end `postern suspend`. Any merge would then do that while the function is still down.
  if (isSuspended(present.installed))
    return { isPossible: false, advice: '. It stays suspended until a sync reaches the function' };

  const waiting = changesThatNeedProbe(plan, before, present.installed, present.routing);
  if (waiting.length === 0) return { isPossible: true, advice: '' };
  return {
    isPossible: false,
    advice: `. To deliver other changes now, first revert what needs a probe: ${waiting.join('; ')}`,
  };
}

const NEW_CREDENTIALS: Readonly<Record<CredentialsMode['kind'], string>> = {
  derived: 'the new token',
  joined: 'the new `credentials` of the cluster',
};

/** Describes each change of a plan that must not be delivered before a probe has passed. */
function changesThatNeedProbe(
  { request, secrets, changes, served, document, keepsWebhooks }: Plan,
  before: Cluster,
  installed: Installed,
  routing: FleetRouting,
): readonly string[] {
  // For an export, `installed` is from the files, which have a placeholder for the token.
  const token = hasAccess(request.delivery) ? secrets.token : tokenPlaceholder(request.credentials);
  const isSameToken =
    installed.tokens.every((inUse) => inUse === token) && before.tokens.includes(document.tokens.at(-1) ?? '');

  const newestPins = (document.routings ?? []).filter((pin) => pin.routing === served.routing);
  // With Secrets, as in `routing.facts`.
  const needed = providedScope(newestPins, true);

  return [
    ...(isSameToken ? [] : [NEW_CREDENTIALS[request.credentials.kind]]),
    ...(keepsWebhooks || holdsScope(routing.facts, needed) ? [] : ['the policies that need new facts']),
    ...changes.settings.filter(({ needsProbe }) => needsProbe).map(({ text }) => text),
  ];
}

/** Follows the reason why the probe failed. */
export const DELIVERED_IN_OUTAGE = 'its address and token are unchanged, so the changes were delivered without a probe';

/** What a sync does although its probe has failed. Failing open, removing a policy and rolling one back need no function. */

import { type ObjectReference, referenceOf } from '#authoring/cluster';
import { viewOf } from '#engine/policy';
import { holdsScope } from '#runtime/facts';
import { tokenPlaceholder } from '../export/folder.ts';
import { providedScope } from '../facts/send.ts';
import type { Fleet } from '../fleet.ts';
import { actionsOf } from '../objects/objects.ts';
import { failingOpen, isSuspended } from '../objects/suspend.ts';
import type { Plan } from '../plan/plan.ts';
import type { ProbeCause, Probed } from '../proof/probe.ts';
import { applyNative, pruneNative } from './native-order.ts';

/** Returns what it did. */
export async function loosen(fleet: Fleet, plan: Plan, { deniedBy }: ProbeCause): Promise<readonly string[]> {
  const client = fleet.cluster(plan.connection.context);
  const { native } = plan.changes;
  const opened = failingOpen(plan.connection, plan.present.installed?.configurations ?? [], plan.present.routing);
  await client.apply(opened);
  // The copy of an older postern can deny the probe.
  const isInTheWay = native.apply.some((one) => referenceOf(one).name === deniedBy);
  const apply = isInTheWay || plan.published.channel.restored ? native.apply : [];
  const prune = unneededNative(plan, native.prune);
  await applyNative(fleet, client, apply);
  await pruneNative(fleet, client, prune);
  return [...(opened.length > 0 ? ['fail: closed to open'] : []), ...actionsOf({ apply, prune, foreign: [] })];
}

/** Those of the copies to prune that the function does not have to take over. */
export function unneededNative({ published }: Plan, prune: readonly ObjectReference[]): readonly ObjectReference[] {
  if (published.channel.restored) return prune;
  const { validating } = viewOf(published.wanted.compiled, published.wanted);
  const kept = validating.flatMap(({ name, bindings }) => bindings.flatMap((binding) => [name, binding.name]));
  return prune.filter(
    ({ kind, name }) =>
      kind.startsWith('ValidatingAdmissionPolicy') && !kept.some((one) => name === one || name.startsWith(`${one}.`)),
  );
}

/**
 * Whether new webhooks can replace the present ones while the function does not answer: they call the same address with the same token,
 * need no other facts, and refuse no more kinds of request. So an exception, a revert or a fix arrives in an outage too.
 */
export function needsNoProbe({
  request,
  before,
  secrets,
  observed,
  changes,
  present,
  served,
  document,
  keepsWebhooks,
}: Plan): boolean {
  const { installed, routing } = present;
  // A local copy keeps deciding in an outage, but cannot learn of new webhooks.
  if (!before || !installed || !routing || isSuspended(installed) || request.settings.localCopy) return false;
  const token = observed.hasAccess ? secrets.token : tokenPlaceholder(request.settings);
  const isSameToken =
    installed.tokens.every((one) => one === token) && before.tokens.includes(document.tokens.at(-1) ?? '');
  const needed = providedScope(
    (document.routings ?? []).filter((one) => one.routing === served.routing),
    true,
  );
  return (
    isSameToken &&
    (keepsWebhooks || holdsScope(routing.facts, needed)) &&
    !changes.settings.some(({ needsProbe }) => needsProbe)
  );
}

/** Whether a probe through the present webhooks fails too. A function that does not know the token is not down. */
export function showsOutage(probed: Probed): boolean {
  return probed.kind === 'failed' && probed.code !== 'not-found';
}

/** Follows the reason why the probe failed. */
export const DELIVERED_IN_OUTAGE = 'its address and token are unchanged, so the changes were delivered without a probe';

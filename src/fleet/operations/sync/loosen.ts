/** What a sync does although its probe has failed. Failing open, removing a policy and rolling one back need no function. */
import { type ObjectReference, referenceOf } from '#authoring/cluster';
import type { WebhookConfiguration } from '#compiler/webhook';
import { viewOf } from '#engine/policy';
import type { JsonObject } from '#engine/values';
import { unlessLost } from '../archive/archive.ts';
import type { ConnectionPlan } from '../connect/plan.ts';
import type { Fleet } from '../fleet.ts';
import { asObject, failsClosed, withEntries } from '../objects/installed.ts';
import { type ObjectChanges, replacing } from '../objects/objects.ts';
import type { ProbeCause } from '../proof/probe.ts';
import { actionsOf } from './describe.ts';
import { applyNative, pruneNative } from './native-order.ts';

/** Returns what it did. */
export async function loosen(
  fleet: Fleet,
  plan: ConnectionPlan,
  native: ObjectChanges,
  { deniedBy }: ProbeCause,
): Promise<readonly string[]> {
  const client = fleet.cluster(plan.connection.context);
  const { configurations = [], routings = [] } = plan.observed?.installed ?? {};
  const opened = await failingOpen(fleet, plan, configurations, routings[0]);
  await client.apply(opened);
  // The copy of an older postern can deny the probe.
  const isInTheWay = native.apply.some((one) => referenceOf(one).name === deniedBy);
  const apply = isInTheWay || plan.request.channel?.restored ? native.apply : [];
  const prune = await unneededNative(fleet, plan, native.prune);
  await applyNative(fleet, client, apply);
  await pruneNative(fleet, client, prune);
  return [...(opened.length > 0 ? ['fail: closed to open'] : []), ...actionsOf({ apply, prune, foreign: [] })];
}

/** The `present` configurations, of the `routing`, with nothing changed but the fail mode. Empty unless the plan asks for that. */
export async function failingOpen(
  { archive }: Fleet,
  { connection }: ConnectionPlan,
  present: readonly WebhookConfiguration[],
  routing = '',
): Promise<readonly JsonObject[]> {
  if (connection.failClosed || !failsClosed(present)) return [];
  // The entry of a prefilter fails closed in either mode.
  if (connection.prefilter && routing !== '' && !(await unlessLost(archive.routing(routing)))?.failClosed) return [];
  return present.map((one) => replacing(asObject(one), withEntries(one, { failurePolicy: 'Ignore' })));
}

/** Those of the copies to prune that the function does not have to take over. */
export async function unneededNative(
  { archive }: Fleet,
  { request, served }: ConnectionPlan,
  prune: readonly ObjectReference[],
): Promise<readonly ObjectReference[]> {
  if (request.channel?.restored) return prune;
  const { validating } = viewOf(await archive.policies(served.digest), served);
  const kept = validating.flatMap(({ name, bindings }) => bindings.flatMap((binding) => [name, binding.name]));
  return prune.filter(
    ({ kind, name }) =>
      kind.startsWith('ValidatingAdmissionPolicy') && !kept.some((one) => name === one || name.startsWith(`${one}.`)),
  );
}

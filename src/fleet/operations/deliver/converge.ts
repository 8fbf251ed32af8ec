/**
 * The loop that brings a cluster to its channel: observe, render, compare, and take the next step. It is the only place
 * that makes a plan. A step that needs another one, such as after a fallback to snapshots, returns `Again`.
 */

import type { Channel } from '#runtime/bundle';
import { renderTarget } from '../diff/sides.ts';
import { readCluster } from '../documents/clusters.ts';
import type { Fleet } from '../fleet.ts';
import { compare, type Plan } from '../plan/plan.ts';
import { readPublished } from '../plan/published.ts';
import type { ClusterRequest } from '../render/input.ts';
import { type Again, type Delivery, done, type Outcome, observeAgain, renderAgain, type Step } from './delivery.ts';

/**
 * A delivery takes at most 8 rounds: one after the channel has moved, two for each of three new looks at the cluster,
 * and one for a reserve. More would be a bug.
 */
const MAX_ROUNDS = 12;

/**
 * Plans a cluster, and writes nothing. `channel` is the one that the cluster should follow, and need not be stored yet.
 * Throws `InputError` if a guard refuses.
 */
export function planCluster(
  fleet: Fleet,
  delivery: Delivery<unknown>,
  request: ClusterRequest,
  channel: Channel,
): Promise<Plan> {
  const start = observeAgain(request, channel, async (plan) => done(plan));
  return converge(fleet, delivery, start);
}

/**
 * Carries out a plan. `channel` is the cluster's channel as the store has it now, which the plan may only have foreseen.
 * Throws `InputError`.
 */
export async function deliverPlan<Result>(
  fleet: Fleet,
  delivery: Delivery<Result>,
  plan: Plan,
  channel: Channel,
): Promise<Result> {
  const deliver: Step<Result> = (current) => delivery.deliver(fleet, current);
  const start = channel === plan.published.channel ? deliver(plan) : followMove(fleet, plan, channel, deliver);
  return converge(fleet, delivery, await start);
}

async function converge<Result>(fleet: Fleet, delivery: Delivery<unknown>, start: Outcome<Result>): Promise<Result> {
  let outcome = start;
  for (let round = 1; outcome.kind === 'again'; round++) {
    if (round > MAX_ROUNDS) throw new Error(`the plan of ${outcome.request.name} does not settle`);
    outcome = await runRound(fleet, delivery, outcome);
  }
  return outcome.result;
}

async function runRound<Result>(
  fleet: Fleet,
  delivery: Delivery<unknown>,
  again: Again<Result>,
): Promise<Outcome<Result>> {
  // Observe.
  const { request, channel, next } = again;
  const observed =
    again.basis ?? (await delivery.observe(fleet, request, await readCluster(fleet.store, request.name), channel));

  // Render, and read what the rendering names. That can show something which the rendering depends on.
  const target = renderTarget(observed.input);
  const basis = observed.isComplete ? observed : await delivery.inspect(fleet, observed, target);
  if (basis.input !== observed.input) return { ...again, basis };

  // Compare, and take the next step.
  const plan = compare(basis, target);
  if (!observed.isComplete) await delivery.check?.(fleet, plan);
  return next(plan);
}

/**
 * Updates a plan after its channel was written. The cluster is read again only if the routing turns out to be another
 * one, for example because the planned channel had no copy of its last revision in the history.
 */
async function followMove<Result>(
  fleet: Fleet,
  planned: Plan,
  channel: Channel,
  next: Step<Result>,
): Promise<Outcome<Result>> {
  const { request, input, observed, served } = planned;
  const published = await readPublished(
    fleet,
    request,
    input.published.documents,
    channel,
    observed.installed?.routings,
  );
  return renderAgain(planned, { ...input, published, now: fleet.now() }, async (plan) =>
    plan.served.routing === served.routing ? next(plan) : observeAgain(request, channel, next),
  );
}

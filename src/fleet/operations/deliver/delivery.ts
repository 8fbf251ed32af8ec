/**
 * What the loop in converge.ts needs of a way of delivery. to-cluster.ts applies the objects, to-folder.ts writes them
 * for Flux or Argo CD, and by-hand.ts prepares the file of `connect`.
 */

import type { DeniedWritesError } from '#cluster-client';
import type { Channel, Cluster } from '#runtime/bundle';
import type { ClusterTarget } from '../diff/sides.ts';
import type { Fleet } from '../fleet.ts';
import type { Plan, PlanBasis } from '../plan/plan.ts';
import type { ClusterRequest, RenderInput } from '../render/input.ts';

/** Each method throws `InputError` if a guard refuses, or if the cluster cannot be read or changed. */
export interface Delivery<Result> {
  /** Reads what `render` needs. `before` is the cluster's stored document, and `channel` the one that it should follow. */
  observe(fleet: Fleet, request: ClusterRequest, before: Cluster | undefined, channel: Channel): Promise<PlanBasis>;
  /** Reads what only a rendering names. If the result has another `input`, the loop renders again. */
  inspect(fleet: Fleet, basis: PlanBasis, target: ClusterTarget): Promise<PlanBasis>;
  /** Runs the guards that need the plan's changes. */
  check?(fleet: Fleet, plan: Plan): Promise<void>;
  /** Takes the first step that writes. */
  deliver(fleet: Fleet, plan: Plan): Promise<Outcome<Result>>;
}

/** What a delivery does with a plan. It never makes another plan itself, but asks the loop for one. */
export type Step<Result> = (plan: Plan) => Promise<Outcome<Result>>;

export type Outcome<Result> = { readonly kind: 'done'; readonly result: Result } | Again<Result>;

/** Asks the loop for a new plan, and to give it to the step `next`. */
export interface Again<Result> {
  readonly kind: 'again';
  readonly request: ClusterRequest;
  readonly channel: Channel;
  /** What was read before and still holds. Without it, the loop observes the cluster. */
  readonly basis?: PlanBasis;
  readonly next: Step<Result>;
}

/** What a sync did for a cluster. */
export interface DeliveryResult {
  readonly plan: Plan;
  readonly actions: readonly string[];
  /** The revision that a probe has proved. */
  readonly enforcing?: number;
  readonly failure?: string;
  /** The `failure` is an outage of the function, and the changes were delivered in spite of it. */
  readonly delivered?: true;
  /** The objects that the cluster had denied before the `failure`. */
  readonly denied?: DeniedWritesError | undefined;
}

export function done<Result>(result: Result): Outcome<Result> {
  return { kind: 'done', result };
}

/** Asks for a plan from a new look at the cluster and the store. */
export function observeAgain<Result>(request: ClusterRequest, channel: Channel, next: Step<Result>): Again<Result> {
  return { kind: 'again', request, channel, next };
}

/** Asks for a plan that is rendered from another input, and compared with what `plan` has read. */
export function renderAgain<Result>(
  { present, advice, isComplete }: Plan,
  input: RenderInput,
  next: Step<Result>,
): Again<Result> {
  const { request, published } = input;
  return { kind: 'again', request, channel: published.channel, basis: { input, present, advice, isComplete }, next };
}

/**
 * Finds *inversions*: pairs of mutations whose order matters (dependencies.ts), and whose webhooks are called against
 * the order of the policies' names.
 *
 * It only inspects entries, and sort-entries.ts is what orders them. routing.ts uses the result to set `keepsOrder`,
 * covers.ts to test a later revision, and the plan of a sync to warn.
 */
import type { CompiledPolicies } from '#engine/policy';
import { boundIn, type EntrySettings, type PolicyWithBinding } from '../entries.ts';
import { bindingsByCall, type NamedEntry } from './calls.ts';
import { mustPrecede, selectsByLabelOf, selectsNamespaceByLabelOf } from './dependencies.ts';

/** The part of a routing that these functions need. */
interface RoutingOutline extends EntrySettings {
  readonly entries: readonly NamedEntry[];
}

/** Two mutations in different entries, of which `first` must run before `second`. */
export interface Dependency {
  readonly first: PolicyWithBinding;
  readonly second: PolicyWithBinding;
  /** The entry of `second` is called first. */
  readonly isInverted: boolean;
}

interface MutationInCall {
  readonly bound: PolicyWithBinding;
  /** The index of its call. */
  readonly position: number;
}

/** Lists the pairs of mutations in different calls whose order matters, whether they run in that order or not. */
export function dependenciesIn(routing: RoutingOutline, compiled: CompiledPolicies): readonly Dependency[] {
  const mutations = mutationsInCallOrder(routing, compiled);
  const { activeExceptions = [] } = compiled;
  return mutations.flatMap((first) =>
    mutations
      .filter(
        (second) => first.position !== second.position && mustPrecede(first.bound, second.bound, activeExceptions),
      )
      .map((second) => ({ first: first.bound, second: second.bound, isInverted: second.position < first.position })),
  );
}

/** Lists the dependencies whose second mutation is called before the first. */
export function inversionsIn(routing: RoutingOutline, compiled: CompiledPolicies): readonly Dependency[] {
  return dependenciesIn(routing, compiled).filter(({ isInverted }) => isInverted);
}

/** Lists the mutations that run at the wrong time: against the order of names, or too late for their selectors. */
export function misplacedIn(routing: RoutingOutline, compiled: CompiledPolicies): readonly PolicyWithBinding[] {
  return [...inversionsIn(routing, compiled).map(({ second }) => second), ...lateSelectorsIn(routing, compiled)];
}

/**
 * Lists the mutations whose selector is matched after another call has written its label, although no dependency
 * puts them after that call.
 *
 * The API server matches the selectors of native policies before any of them runs, but that of a webhook only
 * when its turn comes. This must accept the orders that `placeAmong` in sort-entries.ts chooses.
 */
function lateSelectorsIn(routing: RoutingOutline, compiled: CompiledPolicies): readonly PolicyWithBinding[] {
  const mutations = mutationsInCallOrder(routing, compiled);
  const { activeExceptions = [] } = compiled;
  const precedes = (first: PolicyWithBinding, second: PolicyWithBinding): boolean =>
    mustPrecede(first, second, activeExceptions) || selectsByLabelOf(first, second);

  return mutations.flatMap((writer) => {
    const later = mutations.filter(({ position }) => position > writer.position);
    const selecting = later.filter(({ bound }) => selectsByLabelOf(bound, writer.bound));
    if (selecting.length === 0) return [];

    // The calls that must follow the writer's, directly or through others.
    const following = new Set([writer.position]);
    for (const next of later)
      if (mutations.some(({ bound, position }) => following.has(position) && precedes(bound, next.bound)))
        following.add(next.position);
    return selecting.filter(({ position }) => !following.has(position)).map(({ bound }) => bound);
  });
}

/** A mutation of Namespaces whose selector is matched after `writer` can have changed its label. */
export interface LateNamespaceSelector {
  readonly selecting: PolicyWithBinding;
  readonly writer: PolicyWithBinding;
}

/**
 * Lists the mutations of Namespaces that an earlier call can hide a Namespace from, or show one to. That remains where
 * a mutation must follow the writer, or where each of two writes the label of the other's selector.
 */
export function lateNamespaceSelectorsIn(
  routing: RoutingOutline,
  compiled: CompiledPolicies,
): readonly LateNamespaceSelector[] {
  const mutations = mutationsInCallOrder(routing, compiled);
  return mutations.flatMap((later) =>
    mutations
      .filter(({ bound, position }) => position < later.position && selectsNamespaceByLabelOf(later.bound, bound))
      .map(({ bound }) => ({ selecting: later.bound, writer: bound })),
  );
}

/** Lists the mutations with the index of their call, in that order. It is empty if there is only one call. */
function mutationsInCallOrder(routing: RoutingOutline, compiled: CompiledPolicies): readonly MutationInCall[] {
  const calls = bindingsByCall(routing.entries, compiled);
  if (calls.length < 2) return [];

  return calls.flatMap((names, position) =>
    boundIn(compiled, 'mutate', routing)
      .filter(({ binding }) => names.has(binding.name))
      .map((bound) => ({ bound, position })),
  );
}

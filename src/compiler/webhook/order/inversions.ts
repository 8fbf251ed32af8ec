/** Finds the mutations that entries run against the order of their names, where that matters. */
import type { CompiledPolicies } from '#engine/policy';
import { type Bound, boundIn, type EntrySettings } from '../entries.ts';
import { bindingsByCall, type NamedEntry } from './calls.ts';
import { mustPrecede, selectsByLabelOf } from './dependencies.ts';

interface Entries extends EntrySettings {
  readonly entries: readonly NamedEntry[];
}

/** Two mutations in different entries, of which `first` must run before `second`. */
export interface Dependency {
  readonly first: Bound;
  readonly second: Bound;
  /** The entry of `second` is called first. */
  readonly isInverted: boolean;
}

interface Placed {
  readonly bound: Bound;
  /** The index of its call. */
  readonly position: number;
}

export function dependenciesIn(routing: Entries, compiled: CompiledPolicies): readonly Dependency[] {
  const placed = placedIn(routing, compiled);
  const { activeExceptions = [] } = compiled;
  return placed.flatMap((first) =>
    placed
      .filter(
        (second) => first.position !== second.position && mustPrecede(first.bound, second.bound, activeExceptions),
      )
      .map((second) => ({ first: first.bound, second: second.bound, isInverted: second.position < first.position })),
  );
}

export function inversionsIn(routing: Entries, compiled: CompiledPolicies): readonly Dependency[] {
  return dependenciesIn(routing, compiled).filter(({ isInverted }) => isInverted);
}

/**
 * Lists the mutations that run at the wrong time: against the order of names, or too late for their object selectors.
 */
export function misplacedIn(routing: Entries, compiled: CompiledPolicies): readonly Bound[] {
  return [...inversionsIn(routing, compiled).map(({ second }) => second), ...lateSelectorsIn(routing, compiled)];
}

/**
 * Lists the mutations whose object selector is matched after another call has written its label, although no dependency
 * puts them after that call.
 */
function lateSelectorsIn(routing: Entries, compiled: CompiledPolicies): readonly Bound[] {
  const placed = placedIn(routing, compiled);
  const { activeExceptions = [] } = compiled;
  const precedes = (first: Bound, second: Bound): boolean =>
    mustPrecede(first, second, activeExceptions) || selectsByLabelOf(first, second);

  return placed.flatMap((writer) => {
    const later = placed.filter(({ position }) => position > writer.position);
    const selecting = later.filter(({ bound }) => selectsByLabelOf(bound, writer.bound));
    if (selecting.length === 0) return [];

    // The calls that must follow the writer's, directly or through others.
    const following = new Set([writer.position]);
    for (const next of later)
      if (placed.some(({ bound, position }) => following.has(position) && precedes(bound, next.bound)))
        following.add(next.position);
    return selecting.filter(({ position }) => !following.has(position)).map(({ bound }) => bound);
  });
}

/** Lists the mutations with the index of their call, in that order. It is empty if there is only one call. */
function placedIn(routing: Entries, compiled: CompiledPolicies): readonly Placed[] {
  const calls = bindingsByCall(routing.entries, compiled);
  if (calls.length < 2) return [];

  return calls.flatMap((names, position) =>
    boundIn(compiled, 'mutate', routing)
      .filter(({ binding }) => names.has(binding.name))
      .map((bound) => ({ bound, position })),
  );
}

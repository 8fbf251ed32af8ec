/** Finds the mutations that entries run against the order of their names, where that matters. */
import type { CompiledPolicies } from '#engine/policy';
import { policiesOfEntry } from '#engine/webhook';
import { type Bound, boundIn, type EntrySettings } from '../entries.ts';
import type { RoutingEntry } from '../routing-entry.ts';
import { mustPrecede } from './dependencies.ts';

interface Entries extends EntrySettings {
  readonly entries: readonly Pick<RoutingEntry, 'phase' | 'name'>[];
}

/** Two mutations in different entries, of which `first` must run before `second`. */
export interface Dependency {
  readonly first: Bound;
  readonly second: Bound;
  /** The entry of `second` is called first. */
  readonly isInverted: boolean;
}

export function dependenciesIn(routing: Entries, compiled: CompiledPolicies): readonly Dependency[] {
  const entries = routing.entries.filter(({ phase }) => phase === 'mutate');
  if (entries.length < 2) return [];

  const placed = entries.flatMap(({ name }, position) => {
    const bindings = policiesOfEntry(compiled, 'mutate', name).mutating.flatMap((policy) => policy.bindings);
    const names = new Set(bindings.map((binding) => binding.name));
    return boundIn(compiled, 'mutate', routing)
      .filter(({ binding }) => names.has(binding.name))
      .map((bound) => ({ bound, position }));
  });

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

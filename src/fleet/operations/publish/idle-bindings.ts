/** Finds the bindings whose `postern/clusters` selects none of a fleet's clusters. */

import type { Labels } from '#engine/kubernetes';
import { allPolicies, type CompiledBinding, type CompiledPolicies, viewOf } from '#engine/policy';

/** Returns the bindings that apply to none of the clusters with these labels. */
export function findIdleBindings(compiled: CompiledPolicies, labelSets: readonly Labels[]): readonly CompiledBinding[] {
  const used = bindingNamesFor(compiled, labelSets);
  return listBindings(compiled).filter(({ name }) => !used.has(name));
}

/** Returns the names of the bindings that apply to at least one of the clusters with these labels. */
export function bindingNamesFor(compiled: CompiledPolicies, labelSets: readonly Labels[]): ReadonlySet<string> {
  const views = labelSets.map((labels) => viewOf(compiled, { labels }));
  return new Set(views.flatMap(listBindings).map(({ name }) => name));
}

/** Returns the bindings of all validating and mutating policies. */
export function listBindings(compiled: CompiledPolicies): readonly CompiledBinding[] {
  return allPolicies(compiled).flatMap(({ bindings }) => bindings);
}

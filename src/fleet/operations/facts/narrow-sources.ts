/**
 * Finds out whether new policies need more of a failing source than the snapshot has kept of it.
 *
 * A source that fails keeps its last state, which was narrowed to what earlier policies read. A new policy that reads
 * more of it, such as another annotation, would conclude that this is absent. So such a policy waits until the source
 * works again. Policies that read other sources do not wait.
 */
import { type CompiledPolicies, type Viewpoint, viewOf } from '#engine/policy';
import {
  type FactsScope,
  holdsScope,
  lookupSource,
  NAMESPACES_SOURCE,
  paramSource,
  type SourceState,
} from '#runtime/facts';
import { policyScopesOf } from '../bundles/narrow-scope.ts';

/**
 * Whether one of the `wanted` policies reads more of a source than its last state has kept. This is asked both in
 * planning (render/stages.ts) and, with the snapshot read anew, in delivering (deliver/provide-facts.ts).
 */
export function exceedsLastState(
  sources: readonly SourceState[],
  wanted: Viewpoint & { readonly compiled: CompiledPolicies },
): boolean {
  return sources.some(({ name, narrowing }) => {
    // Without a narrowing of its own, a source holds what the snapshot's scope says.
    if (!narrowing) return false;

    const needs = policyScopesOf(viewOf(wanted.compiled, wanted)).map(({ scope }) => scopeOfSource(scope, name));
    // Compare what was kept with what is needed. Only the narrowing of the parts that `needed` has counts.
    return needs.some((needed) => !holdsScope({ ...needed, narrowing }, needed));
  });
}

/** Cuts a scope down to the namespaces, params and look-ups that one source provides. */
function scopeOfSource(scope: FactsScope, source: string): FactsScope {
  return {
    ...scope,
    namespaces: scope.namespaces && source === NAMESPACES_SOURCE,
    params: scope.params.filter((param) => paramSource(param) === source),
    lookups: (scope.lookups ?? []).filter((lookup) => lookupSource(lookup) === source),
  };
}

/** Warns of a snapshot that holds all Pods. Pods change all the time, and each change causes an upload. */

import type { Diagnostic } from '#engine/diagnostics';
import type { CompiledPolicies } from '#engine/policy';
import { type FactsScope, partOfLookup } from '#runtime/facts';
import { narrowScopeOf } from '../bundles/narrow-scope.ts';

const PODS = 'v1/pods';

/**
 * Warns if a cluster's snapshot holds all Pods. `scope` is that of all its routings, and `view` has the policies that
 * it gets.
 */
export function podLookupWarning(scope: FactsScope, view: CompiledPolicies): readonly Diagnostic[] {
  const coversAllPods = ({ lookups = [] }: Pick<FactsScope, 'lookups'>): boolean =>
    lookups.some(
      (lookup) => partOfLookup(lookup) === PODS && lookup.namespace === undefined && lookup.name === undefined,
    );
  if (!coversAllPods(scope) || scope.narrowing?.[PODS]) return [];

  const isForOlderRevision = !coversAllPods(narrowScopeOf(view)) || narrowScopeOf(view).narrowing?.[PODS];
  const names = [...view.validating, ...view.mutating].filter(coversAllPods).map(({ name }) => `\`${name}\``);
  return [
    {
      severity: 'warning',
      code: 'all-pods',
      message: `the snapshot holds all Pods for a look-up of ${isForOlderRevision ? 'an earlier revision' : names.join(', ')}, so each new Pod uploads it again, at a cost (docs/operate/function.md#cost)`,
      help: isForOlderRevision
        ? 'once you need no rollback to it, run `postern sync --forget-previous`, and again when the cluster has its new webhooks'
        : "give each look-up of Pods literal labels, as in `resource.List('v1', 'pods', request.namespace, {'tier': 'db'})`",
    },
  ];
}

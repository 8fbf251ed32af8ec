/** Warns of a snapshot that holds all Pods. Pods change all the time, and each change causes an upload. */

import type { Diagnostic } from '#engine/diagnostics';
import { allPolicies, type CompiledPolicies } from '#engine/policy';
import { type FactsScope, partOfLookup } from '#runtime/facts';
import { narrowScopeOf } from '../bundles/narrow-scope.ts';

/** The key of Pods in a narrowing, as `partOfLookup` forms it. */
const PODS = 'v1/pods';

/**
 * Warns if a cluster's snapshot holds all Pods. `scope` is that of all its routings, and `view` has the policies that
 * it gets.
 */
export function podLookupWarning(scope: FactsScope, view: CompiledPolicies): readonly Diagnostic[] {
  if (!holdsAllPods(scope)) return [];

  // The routings also cover the previous revision, so the cause can be a look-up that the user has already narrowed.
  const isForOlderRevision = !holdsAllPods(narrowScopeOf(view));
  const names = allPolicies(view)
    .filter(looksUpPodsAnywhere)
    .map(({ name }) => `\`${name}\``);
  return [
    {
      severity: 'warning',
      code: 'all-pods',
      message: `the snapshot holds all Pods for a look-up of ${isForOlderRevision ? 'an earlier revision' : names.join(', ')}, so each new Pod uploads it again, at a cost (docs/operate/function.md#cost)`,
      help: isForOlderRevision
        ? 'once you need no rollback to it, run this command with `--forget-previous`, and again when the cluster has its new webhooks'
        : "give each look-up of Pods literal labels, as in `resource.List('v1', 'pods', request.namespace, {'tier': 'db'})`",
    },
  ];
}

/** Whether a scope has the Pods of all namespaces, and no label selectors that narrow them. */
function holdsAllPods(scope: FactsScope): boolean {
  return looksUpPodsAnywhere(scope) && !scope.narrowing?.[PODS];
}

/** Whether a scope or a policy has a look-up of Pods that is limited to no fixed namespace or name. */
function looksUpPodsAnywhere({ lookups = [] }: Pick<FactsScope, 'lookups'>): boolean {
  return lookups.some(
    (lookup) => partOfLookup(lookup) === PODS && lookup.namespace === undefined && lookup.name === undefined,
  );
}

/** Finds the policies that refuse compliant requests once a cluster's snapshot of facts is old. */
import { closingView, type Routing } from '#compiler/webhook';
import type { CompiledPolicies } from '#engine/policy';
import { policiesOfEntry } from '#engine/webhook';
import { type FactsScope, isEmptyScope, scopeOf } from '#runtime/facts';

/**
 * Names the policies that deny or patch, need facts, and are in an entry that fails closed. A selector that the
 * webhooks match needs none. `provided` narrows a policy's facts to those that come from the snapshot.
 */
export function refusingForOldFacts(
  { entries }: Routing,
  view: CompiledPolicies,
  provided: (needed: FactsScope) => FactsScope = (needed) => needed,
): readonly string[] {
  const needsFacts = (single: CompiledPolicies): boolean => !isEmptyScope(provided(scopeOf(single)));

  const policies = entries
    .filter(({ webhook }) => webhook.failurePolicy === 'Fail')
    .flatMap(({ phase, name }) => {
      const closing = closingView(policiesOfEntry(view, phase, name));
      return [
        ...closing.validating.filter((policy) => needsFacts({ ...closing, validating: [policy] })),
        ...closing.mutating.filter((policy) => needsFacts({ ...closing, mutating: [policy] })),
      ];
    });
  return [...new Set(policies.map(({ name }) => name))];
}

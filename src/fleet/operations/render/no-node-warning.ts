/**
 * Warns of a deadlock in a cluster that fails closed. Without nodes, neither a local copy of the function nor the
 * sender runs. They need a ready node, and a node needs its network plugin, whose Pod can be refused without them.
 */
import { storedRules } from '#authoring/check';
import { someOf } from '#authoring/output';
import { couldMatch } from '#authoring/simulate';
import { closingView } from '#compiler/webhook';
import type { Diagnostic } from '#engine/diagnostics';
import type { CompiledPolicies } from '#engine/policy';
import { isEmptyScope, scopeOf } from '#runtime/facts';
import type { FactsSource } from '../installation/installation.ts';

/**
 * Names the policies that can cause the deadlock. With a local copy, that is each one that denies or patches Pods.
 * Otherwise it is those that need a snapshot of facts for that.
 */
export function noNodeWarning(
  { hasCopy, facts }: { readonly hasCopy: boolean; readonly facts: FactsSource },
  view: CompiledPolicies,
): readonly Diagnostic[] {
  if (hasCopy)
    return warningFor(
      closingPolicies(view, matchesPods),
      (policies) =>
        `without a node the local copy does not run, so Pods that need it are refused by ${policies}. If that hits the network plugin, no node gets ready, and the copy cannot start`,
    );
  if (facts !== 'snapshot') return [];

  return warningFor(
    closingPolicies(view, (single) => matchesPods(single) && !isEmptyScope(scopeOf(single))),
    // The five minutes are `FACTS_MAX_AGE_SECONDS` of `#snapshots`.
    (policies) =>
      `after five minutes without a node, Pods are refused for old facts by ${policies}. If that hits the network plugin, no node gets ready, and the sender cannot start`,
  );
}

function warningFor(names: readonly string[], message: (policies: string) => string): readonly Diagnostic[] {
  if (names.length === 0) return [];

  const help =
    'make sure that `excludedNamespaces` has the namespaces of the network plugin and of whatever else a new node needs';
  return [{ severity: 'warning', code: 'no-node', message: message(someOf(names, 'policies')), help }];
}

/** Names the policies that can fail closed and pass a test. Each is tested in a view that has no other. */
function closingPolicies(wholeView: CompiledPolicies, test: (single: CompiledPolicies) => boolean): readonly string[] {
  const view = closingView(wholeView);
  return [
    ...view.validating.filter((policy) => test({ ...view, validating: [policy], mutating: [] })),
    ...view.mutating.filter((policy) => test({ ...view, validating: [], mutating: [policy] })),
  ].map(({ name }) => name);
}

function matchesPods(view: CompiledPolicies): boolean {
  return couldMatch(storedRules(view), '', 'pods');
}

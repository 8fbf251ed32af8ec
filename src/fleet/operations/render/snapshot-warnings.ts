/** What the plan warns of for a cluster with snapshots. */
import { storedRules } from '#authoring/check';
import { someOf } from '#authoring/output';
import { couldMatch } from '#authoring/simulate';
import { closingView } from '#compiler/webhook';
import type { Diagnostic } from '#engine/diagnostics';
import type { CompiledPolicies } from '#engine/policy';
import { isEmptyScope, scopeOf } from '#runtime/facts';
import type { Observation } from '../observe/observation.ts';
import { usageText } from '../observe/snapshot.ts';

/** Warns if the stored snapshot is near one of its size limits. */
export function usageWarning({ snapshot }: Observation): readonly Diagnostic[] {
  const usage = snapshot?.kind === 'stored' ? snapshot.usage : undefined;
  return usage ? [{ severity: 'warning', code: 'snapshot-size', message: usageText(usage) }] : [];
}

/**
 * Warns of policies that need facts to admit Pods, in a cluster that fails closed. They can deadlock it: without nodes
 * no sender runs, so the facts grow old. The sender needs a ready node, and a node needs its network plugin, whose Pod
 * such a policy then refuses.
 */
export function noNodeWarning(wholeView: CompiledPolicies): readonly Diagnostic[] {
  const view = closingView(wholeView);
  // Each policy is tested in a view that has no other.
  const names = [
    ...view.validating.filter((policy) => needsFactsForPods({ ...view, validating: [policy], mutating: [] })),
    ...view.mutating.filter((policy) => needsFactsForPods({ ...view, validating: [], mutating: [policy] })),
  ].map(({ name }) => name);
  if (names.length === 0) return [];

  return [
    {
      severity: 'warning',
      code: 'no-node',
      // The five minutes are `FACTS_MAX_AGE_SECONDS` of `#snapshots`.
      message: `after five minutes without a node, Pods are refused for old facts by ${someOf(names, 'policies')}. If that hits the network plugin, no node gets ready, and the sender cannot start`,
      help: 'make sure that `excludedNamespaces` has the namespaces of the network plugin and of whatever else a new node needs',
    },
  ];
}

function needsFactsForPods(view: CompiledPolicies): boolean {
  return couldMatch(storedRules(view), '', 'pods') && !isEmptyScope(scopeOf(view));
}

/** Answers "what is denied most, and where?". */
import { groupsOf } from '#engine/values';
import { type ObjectViolation, type ShownAction, showAction } from '#fleet/report';

export type TotalsKey = 'policy' | 'namespace' | 'cluster';

export interface Total {
  /** Empty for the namespace of cluster-scoped objects. */
  readonly name: string;
  readonly denied: number;
  /** Warned about or audited. */
  readonly warned: number;
  readonly excepted: number;
  /** The policy failed with an error, or lacked a fact. */
  readonly failed: number;
}

/** Sums up violations by policy, namespace or cluster. The most denials come first, however many warnings others have. */
export function totalsBy(violations: readonly ObjectViolation[], key: TotalsKey): readonly Total[] {
  const totals = groupsOf(violations, (violation) => violation[key] ?? '').map((group) => ({
    name: group[0][key] ?? '',
    denied: countActions(group, ['Deny']),
    warned: countActions(group, ['Warn', 'Audit']),
    excepted: countActions(group, ['Excepted']),
    failed: countActions(group, ['Error', 'Undecided']),
  }));
  return totals.sort(
    (a, b) =>
      b.denied - a.denied ||
      b.failed - a.failed ||
      b.warned - a.warned ||
      a.name.localeCompare(b.name, 'en', { numeric: true }),
  );
}

function countActions(violations: readonly ObjectViolation[], actions: readonly ShownAction[]): number {
  return violations
    .filter((violation) => actions.includes(showAction(violation)))
    .reduce((sum, { count }) => sum + count, 0);
}

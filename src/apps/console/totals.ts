/** Answers "what is denied most, and where?". */
import { groupsOf } from '#engine/values';
import { countByAction, type ObjectViolation, type ShownAction, showAction } from '#fleet/report';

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
  /** Set if the records do not show which violations share a request. The figures then count violations. */
  readonly countsViolations?: true;
}

const COLUMNS = ['denied', 'warned', 'excepted', 'failed'] as const;
const COLUMN_OF: Readonly<Record<ShownAction, (typeof COLUMNS)[number]>> = {
  Deny: 'denied',
  Warn: 'warned',
  Audit: 'warned',
  Excepted: 'excepted',
  Error: 'failed',
  Undecided: 'failed',
};

/** Counts requests by policy, namespace or cluster. The most denials come first, however many warnings others have. */
export function totalsBy(violations: readonly ObjectViolation[], key: TotalsKey): readonly Total[] {
  const totals = groupsOf(violations, (violation) => violation[key] ?? '').map((group): Total => {
    const { actions, ...unit } = countByAction(group, COLUMNS, (violation) => COLUMN_OF[showAction(violation)]);
    return { name: group[0][key] ?? '', ...actions, ...unit };
  });
  return totals.sort(
    (a, b) =>
      b.denied - a.denied ||
      b.failed - a.failed ||
      b.warned - a.warned ||
      a.name.localeCompare(b.name, 'en', { numeric: true }),
  );
}

/** The rows of the view Policies: what each policy does, and in which clusters. */
import { minuteInUtc } from '#authoring/output/table.ts';
import { groupsOf } from '#engine/values';
import type { MatrixCell, MatrixRow } from '#fleet/operations';
import { totalResults, violationsIn } from '#fleet/report';
import type { Audits } from './matrix.ts';

/** Something that is true of a policy in some clusters, such as that it has an exception. */
interface PolicyNote {
  readonly text: string;
  readonly clusters: readonly string[];
}

export interface FleetPolicySummary {
  readonly policy: string;
  /** The clusters that have a binding of the policy. */
  readonly clusters: readonly string[];
  /** The action of the most clusters comes first. */
  readonly actions: readonly { readonly action: MatrixCell['action']; readonly clusters: readonly string[] }[];
  readonly notes: readonly PolicyNote[];
  /**
   * Its violations by stored objects in the whole fleet, as `postern report` counts them. Absent if none of its
   * clusters has an audit: 0 would say they are clean.
   */
  readonly violations: number | undefined;
  /** The clusters whose audit has judged the policy as it is now. The others can have more violators, or fewer. */
  readonly audited: readonly string[];
  /** Whether the audit of one of those clusters lacks objects. */
  readonly isPartial: boolean;
  /** Its violations that an exception allows. */
  readonly excepted: number;
  /** Whether no validating policy has its name, so nothing can violate it. */
  readonly onlyMutates: boolean;
}

/** Summarizes each policy of the clusters. The one with the most violations comes first; then they go by name. */
export function summarizePolicies(
  rows: readonly MatrixRow[],
  audits: Audits | undefined,
): readonly FleetPolicySummary[] {
  const cells = rows.flatMap(({ name, cells }) => cells.map((cell) => ({ ...cell, cluster: name })));

  const summaries = groupsOf(cells, ({ policy }) => policy).map((policyCells): FleetPolicySummary => {
    const [{ policy }] = policyCells;
    const clusters = clustersOf(policyCells);
    const actions = groupsOf(policyCells, ({ action }) => action)
      .map((group) => ({ action: group[0].action, clusters: clustersOf(group) }))
      .sort((a, b) => b.clusters.length - a.clusters.length);

    const clusterNotes = [describeState, describeExceptions].flatMap((describe) =>
      policyCells.flatMap((cell) => describe(cell).map((text) => ({ cluster: cell.cluster, text }))),
    );
    const notes = groupsOf(clusterNotes, ({ text }) => text).map((group) => ({
      text: group[0].text,
      clusters: clustersOf(group),
    }));

    const onlyMutates = policyCells.every(({ isMutating }) => isMutating);
    const results = totalResults(audits?.byPolicy.filter(({ name }) => name === policy) ?? []);
    const hasAudit = audits?.clusters.some((audit) => audit.results && clusters.includes(audit.cluster));
    const violations = hasAudit ? violationsIn(results) : undefined;
    const recent = (audits?.clusters ?? []).filter(
      ({ cluster, state }) =>
        ['current', 'partial'].includes(state) && policyCells.some((cell) => cell.cluster === cluster && !cell.pending),
    );
    const audited = recent.map(({ cluster }) => cluster);
    const isPartial = recent.some(({ state }) => state === 'partial');
    return {
      policy,
      clusters,
      actions,
      notes,
      violations,
      audited,
      isPartial,
      excepted: results.excepted,
      onlyMutates,
    };
  });
  return summaries.sort((a, b) => (b.violations ?? 0) - (a.violations ?? 0) || a.policy.localeCompare(b.policy, 'en'));
}

/** The clusters of which no probe shows that they enforce their policies. */
export function unprovenClusters(rows: readonly MatrixRow[]): readonly MatrixRow[] {
  return rows.filter(
    ({ revision, state, cells }) => cells.length > 0 && (revision === undefined || state === 'failing'),
  );
}

function clustersOf(cells: readonly { readonly cluster: string }[]): readonly string[] {
  return [...new Set(cells.map(({ cluster }) => cluster))];
}

const PENDING: Readonly<Record<NonNullable<MatrixCell['pending']>, string>> = {
  deny: 'Denies after the next update',
  warn: 'Warns after the next update',
  audit: 'Only audits after the next update',
  mutate: 'Mutates after the next update',
  none: 'Ends with the next update',
};

function describeState({ action, pending, native }: MatrixCell): readonly string[] {
  return [
    ...(pending ? [pending === action ? 'The latest change is not enforced yet' : PENDING[pending]] : []),
    ...(native ? ['The API server also runs it natively'] : []),
  ];
}

function describeExceptions({ exceptions }: MatrixCell): readonly string[] {
  return exceptions.map(
    ({ name, owner, expires }) => `Exception ${name} (owner ${owner}, until ${minuteInUtc(expires)})`,
  );
}

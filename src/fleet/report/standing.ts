/** Sums up the audits of clusters: the standing violations, which are those of objects that exist. */
import { groupsOf, order, orNew } from '#engine/values';
import type { Audit, AuditFinding, AuditGap, AuditState, ClusterAudit } from '#fleet/operations';
import { type ImpactRow, impactRows } from './impact.ts';

/** What the annotations of a policy say. Each field is empty without its annotation. */
export interface PolicyInfo {
  readonly severity: string;
  readonly category: string;
  readonly helpUrl?: string | undefined;
  /** `cis-1.12 5.2.1`. */
  readonly controls: readonly string[];
  /** The controls by check. One that stands here belongs only to the checks that have it, and any other to all. */
  readonly checkControls?: ReadonlyMap<string, readonly string[]>;
}

/** An empty list keeps all. */
export interface ReportFilter {
  readonly namespaces: readonly string[];
  readonly owners: readonly string[];
}

/** One finding is one check that fails for one workload in one cluster. */
export type Results = Record<AuditFinding['result'], number>;

export interface ResultCount {
  /** Empty for findings without an owner, a policy or a severity. */
  readonly name: string;
  readonly results: Readonly<Results>;
}

export interface StandingCluster extends Partial<Pick<Audit, 'time' | 'revision' | 'objects'>> {
  readonly cluster: string;
  readonly state: AuditState;
  readonly problem?: string;
  readonly gaps: readonly AuditGap[];
  /** Absent without an audit: nothing is known then, which is not the same as no violation. */
  readonly results?: Readonly<Results>;
}

export interface TrendDay {
  /** The day in UTC. */
  readonly day: string;
  /** Denied, warned and audited ones. */
  readonly violations: number;
  /** How many clusters have an audit on that day, and in how many of them the scan was cut short. */
  readonly clusters: number;
  readonly partial: number;
}

export interface Standing {
  readonly clusters: readonly StandingCluster[];
  /** The most findings first. */
  readonly byOwner: readonly ResultCount[];
  readonly byPolicy: readonly (ResultCount & Partial<PolicyInfo>)[];
  readonly byCheck: readonly ResultCount[];
  readonly bySeverity: readonly ResultCount[];
  /** A finding counts for each control of its policy. */
  readonly byControl: readonly ResultCount[];
  readonly trend: readonly TrendDay[];
  /** What the shadow would change, and the clusters that have not audited it whole. Absent without a shadow. */
  readonly shadow?: {
    readonly workloads: readonly ImpactRow[];
    readonly unknown: readonly string[];
    /** Those whose sender does not count bindings that only audit. Absent if there is none. */
    readonly omitsAudits?: readonly string[];
  };
}

/** One row for a finding, with all clusters that have it. */
export interface StandingRow extends AuditFinding {
  readonly owner: string;
  readonly clusters: readonly string[];
}

/** The audit of a cluster after a filter. */
export interface FilteredAudit extends ClusterAudit {
  readonly findings: readonly AuditFinding[];
  /** Returns a namespace's owner. Empty if it has none. */
  ownerOf(namespace: string): string;
  isKept(namespace: string): boolean;
}

export function selected(found: ClusterAudit, filter: ReportFilter): FilteredAudit {
  const owners = new Map(found.audit?.owners);
  const ownerOf = (namespace: string): string => owners.get(namespace) ?? '';
  const isKept = (namespace: string): boolean =>
    (filter.namespaces.length === 0 || filter.namespaces.includes(namespace)) &&
    (filter.owners.length === 0 || filter.owners.includes(ownerOf(namespace)));
  const findings = (found.audit?.findings ?? []).filter(({ namespace }) => isKept(namespace));
  return { ...found, findings, ownerOf, isKept };
}

/** `from` is the first day of the trend. */
export function standingOf(
  all: readonly FilteredAudit[],
  infos: ReadonlyMap<string, PolicyInfo>,
  from: string,
  to?: string,
): Standing {
  const [owners, checks] = [new Map<string, Results>(), new Map<string, Map<string, Results>>()];
  const clusters = all.map(({ cluster, state, problem, audit, findings, ownerOf }): StandingCluster => {
    const head = { cluster, state, ...(problem !== undefined && { problem }) };
    if (!audit) return { ...head, gaps: [] };
    const results = noResults();
    // One pass without allocations: a fleet has hundreds of thousands.
    for (const { namespace, policy, check, result } of findings) {
      results[result]++;
      orNew(owners, ownerOf(namespace), noResults)[result]++;
      orNew(orNew(checks, policy, noChecks), check, noResults)[result]++;
    }
    return { ...head, time: audit.time, revision: audit.revision, objects: audit.objects, gaps: audit.gaps, results };
  });
  const ofChecks = [...checks].flatMap(([policy, some]) =>
    [...some].map(([check, results]) => ({ policy, check, results })),
  );
  const by = (namesOf: (one: (typeof ofChecks)[number]) => readonly string[]): readonly ResultCount[] =>
    summed(ofChecks.flatMap((one) => namesOf(one).map((name) => ({ name, results: one.results }))));
  return {
    clusters,
    byOwner: summed([...owners].map(([name, results]) => ({ name, results }))),
    byPolicy: by(({ policy }) => [policy]).map((count) => {
      const { checkControls: _, ...info } = infos.get(count.name) ?? {};
      return { ...count, ...info };
    }),
    byCheck: by(({ policy, check }) => [check === '' ? policy : `${policy}/${check}`]),
    bySeverity: by(({ policy }) => [infos.get(policy)?.severity ?? '']),
    byControl: by(({ policy, check }) => controlsOf(infos.get(policy), check)),
    trend: trendOf(all, from, to),
    ...shadowOf(all),
  };
}

function controlsOf(info: PolicyInfo | undefined, check: string): readonly string[] {
  const { controls = [], checkControls = new Map<string, readonly string[]>() } = info ?? {};
  const ofSome = [...checkControls.values()].flat();
  return controls.filter((control) => !ofSome.includes(control) || checkControls.get(check)?.includes(control));
}

/** Merges the clusters' equal findings into rows, in the order of the workloads. */
export function standingRows(all: readonly FilteredAudit[]): readonly StandingRow[] {
  const rows = new Map<string, StandingRow & { readonly clusters: string[] }>();
  for (const { cluster, findings, ownerOf } of all) {
    for (const finding of findings) {
      const { namespace, name, kind, policy, check, result, message } = finding;
      const owner = ownerOf(namespace);
      const key = [namespace, name, kind, policy, check, result, owner, message].join('\0');
      orNew(rows, key, () => ({ ...finding, owner, clusters: [] })).clusters.push(cluster);
    }
  }
  return [...rows].sort(([a], [b]) => order(a, b)).map(([, row]) => row);
}

/** Adds up the results of clusters or of policies. */
export function totalResults(parts: readonly { readonly results?: Readonly<Results> }[]): Results {
  const total = noResults();
  for (const { results = noResults() } of parts)
    for (const result of Object.keys(total) as (keyof Results)[]) total[result] += results[result];
  return total;
}

/** The number of violations that count in the trend. */
export function violationsIn({ denied, warned, audited }: Readonly<Results>): number {
  return denied + warned + audited;
}

function noResults(): Results {
  return { denied: 0, warned: 0, audited: 0, excepted: 0, undecided: 0 };
}

function noChecks(): Map<string, Results> {
  return new Map();
}

function summed(counts: readonly ResultCount[]): readonly ResultCount[] {
  const sums = groupsOf(counts, ({ name }) => name).map((group) => ({
    name: group[0].name,
    results: totalResults(group),
  }));
  return sums.sort((a, b) => violationsIn(b.results) - violationsIn(a.results) || order(a.name, b.name));
}

function trendOf(all: readonly FilteredAudit[], from: string, to: string | undefined): readonly TrendDay[] {
  const days = all.flatMap(({ audit, isKept }) => {
    const kept = audit?.history.namespaces.map(isKept) ?? [];
    return (audit?.history.days ?? [])
      .filter(({ day }) => day >= from && (to === undefined || day <= to))
      .map(({ day, isComplete, counts }) => ({
        day,
        isComplete,
        violations: counts.reduce((sum, count, index) => sum + (kept[index] ? count : 0), 0),
      }));
  });
  return groupsOf(days, ({ day }) => day)
    .map((group) => ({
      day: group[0].day,
      violations: group.reduce((sum, { violations }) => sum + violations, 0),
      clusters: group.length,
      partial: group.filter(({ isComplete }) => !isComplete).length,
    }))
    .sort((a, b) => order(a.day, b.day));
}

function shadowOf(all: readonly FilteredAudit[]): Pick<Standing, 'shadow'> {
  const shadowed = all.filter(({ audit, lacksShadow }) => lacksShadow || audit?.shadow);
  if (shadowed.length === 0) return {};
  const changed = shadowed.map(({ cluster, audit, ownerOf, isKept }) => ({
    cluster,
    changes: (audit?.shadow?.changes ?? [])
      .filter(({ namespace }) => isKept(namespace))
      .map((change) => ({ ...change, owner: ownerOf(change.namespace) })),
  }));
  const unknown = shadowed.filter(({ state, lacksShadow }) => lacksShadow || state !== 'current');
  const omitsAudits = shadowed
    .filter(({ audit }) => audit?.shadow && !audit.shadow.countsAudits)
    .map(({ cluster }) => cluster);
  return {
    shadow: {
      workloads: impactRows(changed),
      unknown: unknown.map(({ cluster }) => cluster),
      ...(omitsAudits.length > 0 && { omitsAudits }),
    },
  };
}

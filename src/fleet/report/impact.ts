/** The changes of many clusters as rows: one workload in many clusters is one row. */

import { someOf } from '#authoring/output/some-of.ts';
import { groupsOf, order, plural } from '#engine/values';
import type { AuditGap, ChangeEffect, ClusterImpact } from '#fleet/operations';

export interface ImpactRow {
  readonly effect: ChangeEffect | 'audits';
  readonly kind: string;
  /** Empty for a cluster-scoped object. */
  readonly namespace: string;
  readonly name: string;
  /** Several if clusters label the namespace differently; none without the label. */
  readonly owners: readonly string[];
  readonly clusters: readonly string[];
  readonly reasons: readonly string[];
}

/** The words for each effect, in the order of the report. */
export const EFFECT_WORDS: Readonly<Record<ImpactRow['effect'], string>> = {
  denies: 'denies',
  undecided: 'cannot decide',
  redenies: 'has a new reason to deny',
  admits: 'stops denying',
  patches: 'changes the patch of',
  warns: 'warns about',
  audits: 'audits violations by',
};

const EFFECT_ORDER = Object.keys(EFFECT_WORDS);

export function impactRows(clusters: readonly Pick<ClusterImpact, 'cluster' | 'changes'>[]): readonly ImpactRow[] {
  const all = clusters.flatMap(({ cluster, changes }) =>
    changes.map((change) => ({ cluster, ...change, effect: change.onlyAudits ? ('audits' as const) : change.effect })),
  );
  const rows = groupsOf(all, ({ effect, kind, namespace, name }) =>
    JSON.stringify([effect, kind, namespace, name]),
  ).map((group): ImpactRow => {
    const { effect, kind, namespace, name } = group[0];
    return {
      effect,
      kind,
      namespace,
      name,
      owners: distinct(group.map(({ owner }) => owner).filter((owner) => owner !== '')),
      clusters: distinct(group.map(({ cluster }) => cluster)),
      reasons: distinct(group.flatMap(({ reasons }) => reasons)),
    };
  });
  const placeOf = ({ owners, namespace, name, kind }: ImpactRow): string => [owners, namespace, name, kind].join('\0');
  return rows.sort(
    (a, b) => EFFECT_ORDER.indexOf(a.effect) - EFFECT_ORDER.indexOf(b.effect) || order(placeOf(a), placeOf(b)),
  );
}

/** One for each effect that occurs: `denies 14 workloads of 3 teams in 9 clusters`. */
export function impactSentences(rows: readonly ImpactRow[]): readonly string[] {
  return groupsOf(rows, ({ effect }) => effect).map((group) => {
    const teams = new Set(group.flatMap(({ owners }) => owners)).size;
    const clusters = new Set(group.flatMap((row) => row.clusters)).size;
    const ofTeams = teams > 0 ? ` of ${plural(teams, 'team')}` : '';
    return `${EFFECT_WORDS[group[0].effect]} ${plural(group.length, 'workload')}${ofTeams} in ${plural(clusters, 'cluster')}`;
  });
}

/** Returns a summary's remark on clusters whose audits leave out the bindings that only audit. Empty if there is none. */
export function omittedAuditsTexts(clusters: readonly string[]): readonly string[] {
  if (clusters.length === 0) return [];
  return [`leaves out bindings that only audit in ${someOf(clusters, 'clusters')}, whose sender is older`];
}

/** `<what>: <reason>` for the gaps of one cluster. A missing role refuses many resources at once, so those share a text. */
export function gapTexts(gaps: readonly AuditGap[]): readonly string[] {
  const isRefused = ({ code, what }: AuditGap): boolean => code === 'forbidden' && what !== 'facts';
  const refused = gaps.filter(isRefused).map(({ what }) => what);
  return [
    ...(refused.length > 0 ? [`${refused.join(', ')}: listing is forbidden`] : []),
    ...gaps
      .filter((gap) => !isRefused(gap))
      .map(({ what, reason }) => (what === 'the cluster' ? reason : `${what}: ${reason}`)),
  ];
}

function distinct(texts: readonly string[]): readonly string[] {
  return [...new Set(texts)].sort(order);
}

/** The standing violations as rows of text, which the terminal and the page both show. */

import { someOf } from '#authoring/output/some-of.ts';
import { age } from '#authoring/output/table.ts';
import { groupsOf, plural } from '#engine/values';
import { gapTexts, impactSentences, omittedAuditsTexts } from './impact.ts';
import { type ResultCount, type Results, type Standing, totalResults, violationsIn } from './standing.ts';

export interface Table {
  readonly head: readonly string[];
  readonly rows: readonly (readonly string[])[];
}

const COLUMNS: readonly (keyof Results)[] = ['denied', 'warned', 'audited', 'excepted', 'undecided'];

/** Whether a cluster that should have a whole and recent audit has none. */
export function lacksAudits({ clusters }: Standing): boolean {
  return clusters.some(({ state }) => state !== 'current' && state !== 'off');
}

/** The number of violations, and how many clusters have a complete, recent audit. Without that, 0 could look like a clean fleet. */
export function standingHeadline({ clusters }: Standing): string {
  const total = totalResults(clusters);
  const current = clusters.filter(({ state }) => state === 'current').length;
  if (clusters.every(({ results }) => !results))
    return 'violations by existing objects are not known: no cluster has an audit';

  const counts = [
    `${plural(violationsIn(total), 'violation')} by existing objects`,
    ...(total.undecided > 0 ? [`${total.undecided} undecided`] : []),
  ];
  return `${counts.join(', ')}; a complete, recent audit exists for ${current} of ${plural(clusters.length, 'cluster')}`;
}

/** The tables that have rows. `now` is in milliseconds since the epoch. */
export function standingTables(standing: Standing, now: number): readonly Table[] {
  const { clusters, byOwner, byPolicy, byCheck, bySeverity, byControl, trend } = standing;
  const numbers = (results: Results | undefined): readonly string[] =>
    COLUMNS.map((one) => String(results?.[one] ?? '-'));
  const counted = (title: string, counts: readonly ResultCount[]): Table => ({
    head: [title, ...COLUMNS],
    rows: counts.map(({ name, results }) => [name || '(none)', ...numbers(results)]),
  });
  const hasChecks = byCheck.some(({ name }) => name.includes('/'));
  const tables = [
    counted('owner', byOwner),
    counted('policy', byPolicy),
    counted('check', hasChecks ? byCheck : []),
    counted('severity', bySeverity),
    counted('control', byControl),
    {
      head: ['day', 'violations', 'clusters', 'in part'],
      rows: trend.map(({ day, violations, clusters, partial }) => [
        day,
        ...[violations, clusters, partial].map(String),
      ]),
    },
    {
      head: ['cluster', 'audit', 'age', 'objects', ...COLUMNS],
      rows: clusters.map(({ cluster, state, time, objects, results }) => [
        cluster,
        state,
        age(time, now),
        String(objects ?? '-'),
        ...numbers(results),
      ]),
    },
  ];
  return tables.filter(({ rows }) => rows.length > 0);
}

/** One line for each thing that the counts lack. */
export function standingNotes({ clusters }: Pick<Standing, 'clusters'>): readonly string[] {
  const notes = clusters.flatMap(({ cluster, state, problem, gaps }) =>
    [
      ...(state === 'off' && !problem
        ? ['not audited; `sender: true` or `audit: true` in postern.yaml turns that on']
        : []),
      ...(problem === undefined ? [] : [problem]),
      ...gapTexts(gaps),
    ].map((text) => ({ cluster, text })),
  );
  return groupsOf(notes, ({ text }) => text).map((group) => {
    const names = group.map(({ cluster }) => cluster);
    return `${someOf(names, 'clusters')}: ${group[0].text}`;
  });
}

export function shadowHeadline({ workloads, unknown, omitsAudits = [] }: NonNullable<Standing['shadow']>): string {
  const parts = [
    ...impactSentences(workloads),
    ...(unknown.length > 0 ? [`is not fully audited in ${someOf(unknown, 'clusters')}`] : []),
  ];
  const found = parts.join('; ') || 'changes no stored object in the audited clusters';
  return `the shadow ${[found, ...omittedAuditsTexts(omitsAudits)].join('; ')}`;
}

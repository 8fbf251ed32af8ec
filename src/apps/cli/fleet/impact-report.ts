/** What a sync changes for stored objects: for a terminal, a pull request or a program. */

import { workloadText } from '#authoring/check';
import { markdownCell, oneLine, someOf } from '#authoring/output';
import { cutUtf8, groupsOf, plural } from '#engine/values';
import { type ClusterImpact, rolesCommand } from '#fleet/operations';
import { EFFECT_WORDS, gapTexts, type ImpactRow, impactRows, impactSentences, omittedAuditsTexts } from '#fleet/report';
import { impactPatchRows } from './impact-patches.ts';

export interface Impact {
  /** The result in one sentence. If the impact on a cluster is unknown, the sentence names that cluster. */
  readonly summary: string;
  /** Every object that the change can concern was read and decided. */
  readonly complete: boolean;
  readonly workloads: readonly ImpactRow[];
  readonly clusters: readonly Omit<ClusterImpact, 'changes'>[];
}

/** The most messages in one row of Markdown. Each cluster can have another message for the same workload. */
const MOST_REASONS = 3;
/** The same for the fields of a patch. */
const MOST_FIELDS = 20;
const MOST_GAPS = 10;
const MAX_GAP_BYTES = 500;

export function impactOf(clusters: readonly ClusterImpact[]): Impact {
  const workloads = impactRows(clusters);
  const unknown = clusters.filter(({ gaps }) => gaps.length > 0).map(({ cluster }) => cluster);
  const unjudged = [...new Set(clusters.flatMap((one) => one.unjudged ?? []).map(({ policy }) => policy))];
  const parts = [
    ...impactSentences(workloads),
    ...(unknown.length > 0 ? [`not fully known in ${someOf(unknown, 'clusters')}`] : []),
    ...(unjudged.length > 0 ? [`does not judge some requests of ${someOf(unjudged, 'policies')}`] : []),
  ];
  const found = parts.join('; ') || `changes no stored object in ${plural(clusters.length, 'cluster')}`;
  const omitting = clusters.filter(({ omitsAudits }) => omitsAudits).map(({ cluster }) => cluster);
  return {
    summary: [found, ...omittedAuditsTexts(omitting)].join('; '),
    complete: unknown.length === 0 && workloads.every(({ effect }) => effect !== 'undecided'),
    workloads,
    clusters: clusters.map(({ changes: _, ...cluster }) => cluster),
  };
}

/** A row of the report: one workload, or all that have the same change of a patch. */
interface ShownRow extends Omit<ImpactRow, 'kind' | 'namespace' | 'name'> {
  readonly workloads: string;
}

function shownRow({ kind, namespace, name, ...row }: ImpactRow): ShownRow {
  return { ...row, workloads: workloadText({ kind, namespace, name }) };
}

/** Lists the rows in the order of `EFFECT_WORDS`. A workload with another effect can also be among the patched ones. */
function shownRows({ workloads, clusters }: Impact): readonly ShownRow[] {
  const patched = impactPatchRows(workloads, clusters).map((row): ShownRow => ({ ...row, effect: 'patches' }));
  return Object.keys(EFFECT_WORDS).flatMap((effect) =>
    effect === 'patches' ? patched : workloads.filter((row) => row.effect === effect).map(shownRow),
  );
}

export function impactText(impact: Impact): string {
  const { summary, clusters } = impact;
  const lines = [
    `impact: ${summary}`,
    ...rowLines(shownRows(impact)),
    ...gapLines(clusters).map((line) => `not checked in ${line}`),
    ...unjudgedLines(clusters),
    ...auditLines(clusters),
    ...withoutValuesLines(impact),
    ...fixesFor(clusters),
  ];
  return lines.map((line) => `${oneLine(line)}\n`).join('');
}

/** Each workload with its reasons, below the name of its effect. */
export function impactLines(workloads: readonly ImpactRow[]): readonly string[] {
  return rowLines(workloads.map(shownRow));
}

function rowLines(rows: readonly ShownRow[]): readonly string[] {
  return groupsOf(rows, ({ effect }) => effect).flatMap((group) => [
    `${EFFECT_WORDS[group[0].effect]}:`,
    ...group.flatMap((row) => [
      `  ${row.workloads}${row.owners.length > 0 ? ` of ${someOf(row.owners, 'teams')}` : ''} in ${someOf(row.clusters, 'clusters')}`,
      ...row.reasons.map((reason) => `    ${reason}`),
    ]),
  ]);
}

/** Formats an impact as Markdown, with the rows that fit into `room` characters and a count of the others. */
export function impactMarkdown(impact: Impact, room: number): string {
  const { summary, clusters } = impact;
  const gaps = gapLines(clusters);
  const notes = [
    ...gaps.slice(0, MOST_GAPS).map((line) => `not checked in ${markdownCell(cutUtf8(line, MAX_GAP_BYTES))}`),
    ...(gaps.length > MOST_GAPS ? [`and ${gaps.length - MOST_GAPS} more parts that were not checked`] : []),
    ...unjudgedLines(clusters)
      .slice(0, MOST_GAPS)
      .map((line) => markdownCell(cutUtf8(line, MAX_GAP_BYTES))),
    ...auditLines(clusters),
    ...withoutValuesLines(impact),
    ...fixesFor(clusters),
  ];
  const rows = shownRows(impact);
  const head = `### Impact: ${markdownCell(summary)}\n\n${notes.map((line) => `- ${line}\n`).join('')}`;
  if (rows.length === 0) return `${head}\n`;
  const rest = (count: number): string => `\nAnd ${count} more: \`--output json\` has all.\n`;
  let text = `${head}\n| the change | workload | owner | clusters | why |\n|---|---|---|---|---|\n`;
  for (const [index, shown] of rows.entries()) {
    const row = markdownRow(shown);
    if (text.length + row.length + rest(rows.length).length >= room) return `${text}${rest(rows.length - index)}\n`;
    text += row;
  }
  return `${text}\n`;
}

function markdownRow({ effect, workloads, owners, clusters, reasons }: ShownRow): string {
  const most = effect === 'patches' ? MOST_FIELDS : MOST_REASONS;
  const more = reasons.length > most ? [`and ${reasons.length - most} more`] : [];
  const why = [...reasons.slice(0, most), ...more].map(markdownCell).join('<br>');
  const cells = [EFFECT_WORDS[effect], workloads, someOf(owners, 'teams'), someOf(clusters, 'clusters')];
  return `| ${cells.map(markdownCell).join(' | ')} | ${why} |\n`;
}

/** `<clusters>: <what>: <reason>`. A gap that many clusters have stands once. */
function gapLines(clusters: Impact['clusters']): readonly string[] {
  const all = clusters.flatMap(({ cluster, gaps }) => gapTexts(gaps).map((text) => ({ cluster, text })));
  return groupsOf(all, ({ text }) => text).map((group) => {
    const names = [...new Set(group.map(({ cluster }) => cluster))];
    return `${someOf(names, 'clusters')}: ${group[0].text}`;
  });
}

function unjudgedLines(clusters: Impact['clusters']): readonly string[] {
  const all = clusters.flatMap(({ unjudged = [] }) => unjudged);
  return [...new Set(all.map(({ policy, requests }) => `not judged: ${policy}: ${requests.join(', ')}`))];
}

/** Says which clusters were not read now, and how old the oldest of their audits is. */
function auditLines(clusters: Impact['clusters']): readonly string[] {
  const [oldest] = clusters.flatMap(({ auditedAt }) => auditedAt ?? []).sort();
  if (oldest === undefined) return [];
  const names = clusters.filter(({ auditedAt }) => auditedAt).map(({ cluster }) => cluster);
  const what = clusters.some(({ source }) => source === 'inventory') ? 'inventory' : 'audit';
  return [
    `${someOf(names, 'clusters')}: from a stored ${what}, so objects that are newer than ${oldest.slice(0, 16)}Z can be missing`,
  ];
}

/** Says in which clusters the changed patches have only their paths. */
function withoutValuesLines({ workloads, clusters }: Impact): readonly string[] {
  const patched = new Set(workloads.flatMap((row) => (row.effect === 'patches' ? row.clusters : [])));
  const names = clusters
    .filter(({ cluster, source }) => source === 'sender' && patched.has(cluster))
    .map(({ cluster }) => cluster);
  if (names.length === 0) return [];
  return [
    `${someOf(names, 'clusters')}: an audit stores no values, so the patches show only their paths. \`inventory: true\` gives the values`,
  ];
}

function fixesFor(clusters: Impact['clusters']): readonly string[] {
  const lacksRights = clusters.some(
    ({ source, gaps }) => source === 'cluster' && gaps.some(({ code }) => code === 'forbidden'),
  );
  return lacksRights ? [`${rolesCommand('plan')} prints the permissions that this change needs`] : [];
}

/** What a sync changes for stored objects: for a terminal, a pull request or a program. */

import { workloadText } from '#authoring/check';
import { markdownCell, oneLine, someOf } from '#authoring/output';
import { cutUtf8, groupsOf, plural } from '#engine/values';
import { type ClusterImpact, rolesCommand } from '#fleet/operations';
import { EFFECT_WORDS, gapTexts, type ImpactRow, impactRows, impactSentences, omittedAuditsTexts } from '#fleet/report';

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

export function impactText({ summary, workloads, clusters }: Impact): string {
  const lines = [
    `impact: ${summary}`,
    ...impactLines(workloads),
    ...gapLines(clusters).map((line) => `not checked in ${line}`),
    ...unjudgedLines(clusters),
    ...auditLines(clusters),
    ...fixesFor(clusters),
  ];
  return lines.map((line) => `${oneLine(line)}\n`).join('');
}

/** Each workload with its reasons, below the name of its effect. */
export function impactLines(workloads: readonly ImpactRow[]): readonly string[] {
  return groupsOf(workloads, ({ effect }) => effect).flatMap((group) => [
    `${EFFECT_WORDS[group[0].effect]}:`,
    ...group.flatMap((row) => [
      `  ${workloadText(row)}${row.owners.length > 0 ? ` of ${row.owners.join(', ')}` : ''} in ${someOf(row.clusters, 'clusters')}`,
      ...row.reasons.map((reason) => `    ${reason}`),
    ]),
  ]);
}

/** Formats an impact as Markdown, with the rows that fit into `room` characters and a count of the others. */
export function impactMarkdown({ summary, workloads, clusters }: Impact, room: number): string {
  const gaps = gapLines(clusters);
  const notes = [
    ...gaps.slice(0, MOST_GAPS).map((line) => `not checked in ${markdownCell(cutUtf8(line, MAX_GAP_BYTES))}`),
    ...(gaps.length > MOST_GAPS ? [`and ${gaps.length - MOST_GAPS} more parts that were not checked`] : []),
    ...unjudgedLines(clusters)
      .slice(0, MOST_GAPS)
      .map((line) => markdownCell(cutUtf8(line, MAX_GAP_BYTES))),
    ...auditLines(clusters),
    ...fixesFor(clusters),
  ];
  const head = `### Impact: ${markdownCell(summary)}\n\n${notes.map((line) => `- ${line}\n`).join('')}`;
  if (workloads.length === 0) return `${head}\n`;
  const rest = (count: number): string => `\nAnd ${count} more: \`--output json\` has all.\n`;
  let text = `${head}\n| the change | workload | owner | clusters | why |\n|---|---|---|---|---|\n`;
  for (const [index, workload] of workloads.entries()) {
    const row = markdownRow(workload);
    if (text.length + row.length + rest(workloads.length).length >= room)
      return `${text}${rest(workloads.length - index)}\n`;
    text += row;
  }
  return `${text}\n`;
}

function markdownRow(row: ImpactRow): string {
  const { effect, owners, clusters, reasons } = row;
  const more = reasons.length > MOST_REASONS ? [`and ${reasons.length - MOST_REASONS} more`] : [];
  const why = [...reasons.slice(0, MOST_REASONS), ...more].map(markdownCell).join('<br>');
  const cells = [EFFECT_WORDS[effect], workloadText(row), someOf(owners, 'teams'), someOf(clusters, 'clusters')];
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

function fixesFor(clusters: Impact['clusters']): readonly string[] {
  const lacksRights = clusters.some(
    ({ source, gaps }) => source === 'cluster' && gaps.some(({ code }) => code === 'forbidden'),
  );
  return lacksRights ? [`${rolesCommand('plan')} prints the permissions that this change needs`] : [];
}

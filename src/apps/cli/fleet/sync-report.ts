/** The plan or the result of a sync: for a terminal, a pull request or a program. */

import { join } from 'node:path';
import { allNamesHint, type Io, markdownCell, oneLine, paint, plain, someOf, wrap } from '#authoring/output';
import { plural } from '#engine/values';
import { describeEndings, END_SUSPENSION, type SyncResult } from '#fleet/operations';
import { type Impact, impactMarkdown, impactText } from './impact-report.ts';
import { candidateLines, moveLines } from './run-move.ts';
import { describeClusterChanges, type Row, rowsOf } from './sync-rows.ts';
import { listWarnings } from './sync-warnings.ts';

/** The longest comment that GitHub takes for a pull request, in characters. */
const MAX_COMMENT = 65_536;
/** The first rows of the impact are shown even after a plan that is longer than that. */
const LEAST_ROOM = 10_000;

/**
 * Formats a sync's result and its impact. In Markdown the impact comes first, because a reviewer must not miss it. In a
 * terminal it comes last, for the same reason.
 */
export function syncReport(result: SyncResult, format: string, isDryRun: boolean, io: Io, impact?: Impact): string {
  if (format === 'json') return `${JSON.stringify({ ...jsonOf(result, isDryRun), impact }, null, 2)}\n`;
  const plan = planText(result, format, isDryRun, io);
  if (!impact) return plan;
  if (format !== 'markdown') return `${plan}${impactText(impact)}`;
  return `${impactMarkdown(impact, Math.max(MAX_COMMENT - plan.length, LEAST_ROOM))}${plan}`;
}

function planText(result: SyncResult, format: string, isDryRun: boolean, io: Io): string {
  const { moves, withheld, clusters, out = '', removed = [] } = result;
  const failed = clusters.filter(({ failure }) => failure !== undefined).length;
  const changed = clusters.filter(
    (one) => describeClusterChanges(one).length > 0 && (!one.failure || one.delivered),
  ).length;
  const unproved = clusters.filter(({ delivered }) => delivered).length;
  const ofProbe = unproved > 0 ? ` (${unproved} delivered without a probe)` : '';
  const waiting = clusters.filter((one) => one.waiting !== undefined && one.failure === undefined).length;
  const staged = waiting > 0 ? `, ${waiting} waiting for the next sync` : '';
  const counts = `${plural(clusters.length, 'cluster')}: ${changed} ${isDryRun ? 'to change' : 'changed'}, ${failed} failed${ofProbe}${staged}`;
  const sum = removed.length > 0 ? `${counts}, ${removed.length} ${isDryRun ? 'to remove' : 'removed'}` : counts;
  const head = [
    ...moves.flatMap((move) => candidateLines(move, isDryRun)),
    ...(isDryRun ? [`plan for ${[sum, ...highlightsOf(result)].join('; ')}`] : []),
    ...moves.flatMap((move) => moveLines(move, isDryRun)),
    ...(withheld === undefined ? [] : [`not published: ${withheld}`]),
    ...removed.map((name) => `${name} was removed from the project: remove ${join(out, name)}, with all its policies`),
  ].map(oneLine);

  const rows = rowsOf(result, isDryRun);
  const ending = describeEndings(result.exceptions, io.now()).map((text) => `exception ${text}`);
  const warnings = [...listWarnings(result), ...ending];

  const lines =
    format === 'markdown'
      ? [
          `### postern sync${isDryRun ? ': plan' : ''}\n`,
          // Indented, so that it is a code block whatever it holds.
          ...head.map((line) => `    ${line}`),
          '\n| cluster | result | changes |\n|---|---|---|',
          ...rows.map(markdownRow),
          '',
          ...warnings.map((line) => `- ${markdownCell(line)}\n`),
        ]
      : [
          ...head,
          ...textRows(rows, io),
          ...warnings.map((line) => `${paint(io, 'yellow', 'warning:')} ${oneLine(line)}`),
        ];
  const hint = allNamesHint(
    [...moves.flatMap((move) => move.changesByPolicy), ...rows.flatMap((row) => row.lines), ...warnings],
    'postern sync --dry-run -o json',
  );
  const lastLine = [
    sum,
    ...(withheld === undefined
      ? []
      : [isDryRun ? 'the policies would not be published' : 'the policies were not published']),
    ...(isDryRun ? ['dry run: nothing was changed'] : []),
  ].join('; ');
  return `${[...lines, ...hint, lastLine].join('\n')}\n`;
}

/** What a reviewer of a plan must not miss. */
function highlightsOf({ clusters }: SyncResult): readonly string[] {
  const highlight = (what: string, has: (one: SyncResult['clusters'][number]) => boolean): readonly string[] => {
    const names = clusters.filter(has).map(({ name }) => name);
    return names.length > 0 ? [`${what} in ${someOf(names, 'clusters')}`] : [];
  };
  return [
    ...highlight('the end of the suspension', ({ actions }) => actions.includes(END_SUSPENSION)),
    ...highlight('more Deny bindings', ({ denials }) => (denials?.gained ?? 0) > 0),
    ...highlight('fewer Deny bindings', ({ denials }) => (denials?.lost ?? 0) > 0),
  ];
}

function markdownRow({ title, names, state, lines }: Row): string {
  const who = names.length > 0 ? `${title}: ${names.join(', ')}` : title;
  return `| ${who} | ${markdownCell(state?.text ?? 'in each')} | ${lines.map(markdownCell).join('<br>')} |`;
}

function textRows(rows: readonly Row[], io: Io): readonly string[] {
  const width = Math.max(...rows.map(({ title, state }) => (state ? title.length : 0)));
  return rows.flatMap(({ title, names, state, lines }) => [
    state ? `${title.padEnd(width)}  ${paint(io, state.colour, oneLine(state.text))}` : `in ${title}:`,
    ...(names.length > 0 ? wrap(`(${names.join(', ')})`) : []).map((line) => `  ${line}`),
    ...lines.map((line) => `  ${oneLine(line)}`),
  ]);
}

function jsonOf({ moves, clusters, adopt: _, transitions: __, ...rest }: SyncResult, dryRun: boolean): object {
  return {
    dryRun,
    channels: moves.map(({ intent, channel: { revision, digest, candidate }, changes, isUnchanged }) => ({
      name: intent.channel,
      moved: !isUnchanged,
      revision,
      digest,
      candidate,
      changes,
    })),
    clusters: clusters.map((one) => ({ ...one, diagnostics: one.diagnostics.map(plain) })),
    ...rest,
  };
}

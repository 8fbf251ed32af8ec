/** The plan or the result of a sync: for a terminal, a pull request or a program. */

import { join } from 'node:path';
import { allNamesHint, type Io, markdownCell, oneLine, paint, plain, someOf, wrap } from '#authoring/output';
import { plural } from '#engine/values';
import { describeEndings, END_SUSPENSION, type SyncResult } from '#fleet/operations';
import { type Impact, impactMarkdown, impactText } from './impact-report.ts';
import { candidateLines, moveLines } from './move-lines.ts';
import { describeClusterChanges, type Row, rowsOf, type SyncedCluster } from './sync-rows.ts';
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
  if (format === 'json') return `${JSON.stringify({ ...syncAsJson(result, isDryRun), impact }, null, 2)}\n`;
  const plan = planText(result, format, isDryRun, io);
  if (!impact) return plan;
  if (format !== 'markdown') return `${plan}${impactText(impact)}`;
  return `${impactMarkdown(impact, Math.max(MAX_COMMENT - plan.length, LEAST_ROOM))}${plan}`;
}

function planText(result: SyncResult, format: string, isDryRun: boolean, io: Io): string {
  const { moves, withheld, out = '', removed = [] } = result;
  const sum = formatCounts(result, isDryRun);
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

/** Sums a sync up, as in "3 clusters: 1 changed, 1 failed (1 delivered without a probe)". */
function formatCounts({ clusters, removed = [] }: SyncResult, isDryRun: boolean): string {
  const count = (isCounted: (cluster: SyncedCluster) => boolean): number => clusters.filter(isCounted).length;
  const changed = count((one) => describeClusterChanges(one).length > 0 && (!one.failure || one.delivered === true));
  const failed = count(({ failure }) => failure !== undefined);
  const deliveredWithoutProbe = count(({ delivered }) => delivered === true);
  const waiting = count((one) => one.waiting !== undefined && one.failure === undefined);

  const counts = [
    `${changed} ${isDryRun ? 'to change' : 'changed'}`,
    `${failed} failed${deliveredWithoutProbe > 0 ? ` (${deliveredWithoutProbe} delivered without a probe)` : ''}`,
    ...(waiting > 0 ? [`${waiting} waiting for the next sync`] : []),
    ...(removed.length > 0 ? [`${removed.length} ${isDryRun ? 'to remove' : 'removed'}`] : []),
  ];
  return `${plural(clusters.length, 'cluster')}: ${counts.join(', ')}`;
}

/** What a reviewer of a plan must not miss. */
function highlightsOf({ clusters }: SyncResult): readonly string[] {
  const highlight = (what: string, has: (one: SyncedCluster) => boolean): readonly string[] => {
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

/** Formats rows for a terminal. */
export function textRows(rows: readonly Row[], io: Io): readonly string[] {
  const width = Math.max(...rows.map(({ title, state }) => (state ? title.length : 0)));
  return rows.flatMap(({ title, names, state, lines }) => [
    state ? `${title.padEnd(width)}  ${paint(io, state.colour, oneLine(state.text))}` : `in ${title}:`,
    ...(names.length > 0 ? wrap(`(${names.join(', ')})`) : []).map((line) => `  ${line}`),
    ...lines.map((line) => `  ${oneLine(line)}`),
  ]);
}

/** Lists the fields of `sync -o json` (docs/reference/json.md), so that no inner one becomes public. */
function syncAsJson(result: SyncResult, dryRun: boolean): object {
  const { withheld, undeclared, exceptions, signedByOtherKey, warnings, out, removed } = result;
  const channels = result.moves.map(({ intent, channel: { revision, digest, candidate }, changes, isUnchanged }) => ({
    name: intent.channel,
    moved: !isUnchanged,
    revision,
    digest,
    candidate,
    changes,
  }));
  const clusters = clustersAsJson(result.clusters);
  return { dryRun, channels, clusters, withheld, undeclared, exceptions, signedByOtherKey, warnings, out, removed };
}

/** Lists the fields of each cluster in the JSON of `sync`, `promote` and `rollback`. */
export function clustersAsJson(clusters: readonly SyncedCluster[]): readonly object[] {
  return clusters.map((cluster) => {
    const { name, actions, outage, waiting, enforcing, failure, delivered } = cluster;
    const { gains, loses, updates, updatedDenials, denials, switches } = cluster;
    const diagnostics = cluster.diagnostics.map(plain);
    return {
      name,
      actions,
      outage,
      diagnostics,
      waiting,
      enforcing,
      failure,
      delivered,
      gains,
      loses,
      updates,
      updatedDenials,
      denials,
      switches,
    };
  });
}

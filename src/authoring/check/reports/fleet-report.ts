/**
 * Collects and prints the results of `postern check --all`, which checks many clusters. In JSON, each row gets a field
 * `cluster`. The formats of other tools have the cluster's name before that of the object.
 */

import { type Io, someOf, table } from '#authoring/output';
import { groupsOf, plural } from '#engine/values';
import { failuresText, type InCluster } from '../fleet-check.ts';
import type { JudgePolicies } from '../judge/judge.ts';
import { judgeAll } from '../judge/judge-all.ts';
import {
  isSkipped,
  type ObjectResult,
  type ResultStatus,
  reportCopy,
  resultStatus,
  separateExcepted,
  skipped,
} from '../results.ts';
import type { Targets } from '../targets.ts';
import { isFormat, json, jsonRow, printSeriousSkips, REPORTS } from './reports.ts';
import { findingsText, skippedText } from './text-report.ts';

export interface ClusterResults {
  readonly results: readonly ObjectResult[];
  readonly statuses: ReadonlySet<ResultStatus>;
  /** The number of objects that were judged. */
  readonly count: number;
}

/** The output formats of `check` that can hold several clusters. */
export const FLEET_FORMATS: readonly string[] = ['text', 'json', 'junit', 'sarif', 'github', 'codequality'];

/** The columns of the text's table. They count the kept results, which lack the allowed ones (`checkCluster`). */
const COUNTED = ['denied', 'undecided', 'warned', 'audited', 'unchecked'] as const;

/** Judges the objects of one cluster. For text, it keeps none that is allowed. Rejects with `InputError`. */
export async function checkCluster(
  targets: Targets,
  policies: JudgePolicies,
  format: string,
  io: Io,
): Promise<ClusterResults> {
  const results: ObjectResult[] = [];
  const statuses = new Set<ResultStatus>();
  let count = 0;
  for await (const batch of judgeAll(targets, policies, io)) {
    for (const result of batch) {
      statuses.add(resultStatus(result));
      if (!isSkipped(result)) count++;
      if (format !== 'text' || result.result !== 'allowed') results.push(reportCopy(result, policies));
    }
  }
  return { results, statuses, count };
}

/** Writes the report in one of `FLEET_FORMATS`. */
export function printFleetCheck(all: readonly InCluster<ClusterResults>[], format: string, io: Io): void {
  if (!isFormat(format)) {
    io.out(fleetText(all, io));
    return;
  }

  const rows = all.flatMap((outcome) => {
    const results =
      'failure' in outcome ? [skipped('unchecked', outcome.failure, undefined, 'the cluster')] : outcome.found.results;
    return results.map((result) => ({ cluster: outcome.cluster, result }));
  });

  const named = rows.map(({ cluster, result }) => ({ ...result, name: `${cluster}: ${result.name}` }));
  if (format === 'json') io.out(json(rows.map(({ cluster, result }) => ({ cluster, ...jsonRow(result) }))));
  else io.out(REPORTS[format](named, new Date(io.now()).toISOString()));
  printSeriousSkips(named, io);
}

/**
 * Formats the findings of all clusters, a table of counts, and a summary. An object with the same findings in several
 * clusters is printed once, with their names.
 */
function fleetText(all: readonly InCluster<ClusterResults>[], io: Io): string {
  const found = all.flatMap((outcome) =>
    'failure' in outcome
      ? []
      : outcome.found.results.map((result) => ({ cluster: outcome.cluster, result: separateExcepted(result) })),
  );
  const formatResult = (result: ObjectResult): string =>
    isSkipped(result) ? skippedText([result], io) : findingsText(result, io);
  const objects = groupsOf(found, ({ result }) => formatResult(result)).map((group) => {
    const clusters = group.map(({ cluster }) => cluster);
    return formatResult({ ...group[0].result, name: `${group[0].result.name}  in ${someOf(clusters, 'clusters')}` });
  });

  const head = ['CLUSTER', 'OBJECTS', ...COUNTED.map((status) => status.toUpperCase())];
  return `${objects.join('')}\n${table([head, ...all.map(countsOf)])}\n${failuresText(all)}${fleetSummary(all)}\n`;
}

/** Formats the last line: `3 clusters: 1 with denied objects, 1 not checked`. */
function fleetSummary(all: readonly InCluster<ClusterResults>[]): string {
  const failed = all.filter((outcome) => 'failure' in outcome).length;
  const denying = all.filter((outcome) => 'found' in outcome && outcome.found.statuses.has('denied')).length;
  const partial = all.filter((outcome) => 'found' in outcome && outcome.found.statuses.has('unchecked')).length;

  const parts = [`${denying} with denied objects`];
  if (partial > 0) parts.push(`${partial} checked in part`);
  if (failed > 0) parts.push(`${failed} not checked`);
  return `${plural(all.length, 'cluster')}: ${parts.join(', ')}`;
}

function countsOf(outcome: InCluster<ClusterResults>): readonly string[] {
  if ('failure' in outcome) return [outcome.cluster, '-', ...COUNTED.map(() => '-')];
  const { results, count } = outcome.found;
  const statuses = results.map(separateExcepted).map(resultStatus);
  const counts = COUNTED.map((status) => statuses.filter((other) => other === status).length);
  return [outcome.cluster, ...[count, ...counts].map(String)];
}

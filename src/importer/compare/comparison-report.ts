/** Prints the result of `postern check --compare`, and gives its exit code. */

import { failuresText, type InCluster } from '#authoring/check';
import { type ExitCode, type Io, oneLine, paint } from '#authoring/output';
import { plural } from '#engine/values';
import { originalTitle } from '../originals/original.ts';
import type { ResultDifference, RuleComparison } from './tally.ts';

export interface ReportOptions {
  readonly isJson: boolean;
  /** Text lists each object that differs, and not only the first few. */
  readonly isVerbose: boolean;
}

type Comparisons = readonly InCluster<readonly RuleComparison[]>[];

const COLOURS = { equal: 'green', differs: 'red', 'not compared': 'yellow' } as const;
const MAX_LISTED = 10;

/**
 * Prints the comparisons, and returns the exit code: 0 if all rules are equal, 1 if one differs, and otherwise 3,
 * because a rule or a cluster was not compared.
 */
export function printComparisons(clusters: Comparisons, { isJson, isVerbose }: ReportOptions, io: Io): ExitCode {
  if (isJson) {
    const all = clusters.map((outcome) =>
      'found' in outcome ? { cluster: outcome.cluster, rules: outcome.found } : outcome,
    );
    io.out(`${JSON.stringify({ clusters: all }, null, 2)}\n`);
  } else {
    for (const outcome of clusters)
      if ('found' in outcome) io.out(clusterText(outcome.cluster, outcome.found, isVerbose, io));
    io.out(failuresText(clusters));
  }

  const results = clusters.flatMap((outcome) =>
    'found' in outcome ? outcome.found.map(({ result }) => result) : 'not compared',
  );
  if (results.includes('differs')) return 1;
  return results.length > 0 && results.every((result) => result === 'equal') ? 0 : 3;
}

function clusterText(cluster: string, rules: readonly RuleComparison[], isVerbose: boolean, io: Io): string {
  const withResult = (wanted: RuleComparison['result']) => rules.filter(({ result }) => result === wanted);
  const [equal, notCompared, differing] = [withResult('equal'), withResult('not compared'), withResult('differs')];

  // What needs attention comes last, where a terminal shows it.
  const lines = [...equal, ...notCompared, ...differing].flatMap((rule) => [
    `${paint(io, COLOURS[rule.result], rule.result.padEnd(12))}  ${oneLine(originalTitle(rule))}${agreement(rule)}`,
    ...detailsOf(rule, isVerbose).map((line) => `  ${oneLine(line)}`),
  ]);
  const sum = `${plural(rules.length, 'rule')}: ${equal.length} equal, ${differing.length} different, ${notCompared.length} not compared`;
  return `${[...lines, ...untestedLines(equal), `${oneLine(cluster)}: ${sum}`].join('\n')}\n`;
}

/** An engine that enforces a rule keeps its violators out of the cluster, so this is the usual case. */
function untestedLines(equal: readonly RuleComparison[]): readonly string[] {
  const { length } = equal.filter(({ isMutating, violators }) => !isMutating && violators === 0);
  if (length === 0) return [];
  return [
    `${length} of the equal rules met no violator, so whether postern denies what they deny is not checked: test them with one`,
  ];
}

function agreement({ equal, violators, isMutating }: RuleComparison): string {
  if (equal === 0) return '';
  return ` (same for ${plural(equal, 'object')}${isMutating ? '' : `, ${violators} violating`})`;
}

function detailsOf({ differences, causes, isMutating }: RuleComparison, isVerbose: boolean): readonly string[] {
  const listed = isVerbose ? differences : differences.slice(0, MAX_LISTED);
  const more = differences.length - listed.length;

  const differenceText = ({ object, foundBy, message }: ResultDifference): string =>
    `${objectText(object)}: ${isMutating ? 'postern would still change it' : `only ${foundBy} finds a violation`}: ${message}`;
  return [
    ...listed.map(differenceText),
    ...(more > 0 ? [`and ${more} more; to list all, add --verbose`] : []),
    ...causes.map(({ cause, count, objects: [first] }) =>
      first ? `${objectText(first)}${count > 1 ? ` and ${count - 1} more` : ''}: ${cause}` : cause,
    ),
  ];
}

function objectText({ kind, namespace, name }: ResultDifference['object']): string {
  return `${kind} ${namespace ? `${namespace}/` : ''}${name}`;
}

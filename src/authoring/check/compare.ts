/** The operation of `postern diff`: which objects two sets of policies judge differently. */

import { type ExitCode, type Io, markdownCell, oneLine, paint, patchLines, someOf, wrap } from '#authoring/output';
import { plural } from '#engine/values';
import { assumptionNote } from './judge/assumed-namespace.ts';
import { type JudgePolicies, setupFor } from './judge/judge.ts';
import { judgeBoth } from './judge/judge-both.ts';
import type { PatchChange } from './judge/patch-changes.ts';
import { patchLineOf, patchRows } from './reports/patch-rows.ts';
import { json, skippedRow } from './reports/reports.ts';
import { nameWithPlace, skippedCount, skippedText } from './reports/text-report.ts';
import {
  exitCodeFor,
  formatFinding,
  isFailure,
  isSkipped,
  type Judged,
  type ResultStatus,
  reportCopy,
  resultStatus,
  type SkippedInput,
  skipped,
} from './results.ts';
import type { Targets } from './targets.ts';

/** The results of one object by the old and by the new policies. */
interface ChangedAnswer {
  readonly was: Judged;
  readonly now: Judged;
  readonly patchChanges: readonly PatchChange[];
}

export interface SetComparison {
  readonly changes: readonly ChangedAnswer[];
  /** The number of objects that both sets judged. */
  readonly count: number;
  readonly skips: readonly SkippedInput[];
  /** The exit code of `check` (see `exitCodeFor`), except that 1 means that some object's answer has changed. */
  readonly exitCode: ExitCode;
}

/** Judges each object with both sets of policies, and returns those whose answers differ. Rejects with `InputError`. */
export async function comparePolicySets(
  targets: Targets,
  before: JudgePolicies,
  after: JudgePolicies,
  io: Io,
): Promise<SetComparison> {
  const judge = judgeBoth(await setupFor(targets, before), await setupFor(targets, after), io.err);

  const changes: ChangedAnswer[] = [];
  const skips: SkippedInput[] = [];
  let count = 0;
  const assumptions = assumptionNote(io);

  for await (const subject of targets.subjects()) {
    io.progress(`compared ${count} objects`);
    const { was, now, patchChanges } = await judge(subject);
    if (isSkipped(now)) skips.push(now);
    else if (isSkipped(was)) skips.push(was);
    else {
      count++;
      assumptions.add(was.assumedNamespace ? was : now);
      if (answerLines(was).join('\n') !== answerLines(now).join('\n'))
        changes.push({
          was: reportable(was, before),
          now: reportable(now, after),
          patchChanges: patchChanges(),
        });
      else if (resultStatus(now) === 'unchecked') skips.push(asUnchecked(now));
    }
  }
  assumptions.end();

  // A change counts as `denied` here only to get the exit code 1.
  const statuses = new Set<ResultStatus>(skips.map(({ severity }) => severity));
  if (count > 0) statuses.add(changes.length > 0 ? 'denied' : 'allowed');
  return { changes, count, skips, exitCode: exitCodeFor(statuses) };
}

/** Two answers that lack the same fact look equal, although the sets can differ once it is known. */
function asUnchecked({ name, subject, findings }: Judged): SkippedInput {
  return skipped('unchecked', findings.filter(isFailure).map(formatFinding).join('; '), subject.place, name);
}

/** Hides the values of patches if the report must not quote a cluster's objects. `patchChanges` has those that it may. */
function reportable(judged: Judged, policies: JudgePolicies): Judged {
  const copy = policies.withoutDetails ? reportCopy(judged, policies) : judged;
  return isSkipped(copy) ? judged : copy;
}

function verdictLines({ result, findings }: Judged): readonly string[] {
  return [result, ...findings.map((finding) => `${finding.action}: ${formatFinding(finding)}`)];
}

/**
 * Formats what a set of policies says to an object: the verdict, the findings, its patch, and then the patches of its
 * dependents, such as a workload's Pods. Two answers count as different if these lines do.
 */
function answerLines(judged: Judged): readonly string[] {
  const { patch, dependentPatches = [] } = judged;
  const linesOf = (operations: Judged['patch'] = []): readonly string[] =>
    patchLines(operations, { colours: false }, Number.POSITIVE_INFINITY);

  return [
    ...verdictLines(judged),
    ...linesOf(patch),
    ...dependentPatches.flatMap((patched) => linesOf(patched.patch).map((line) => `${patched.dependent}: ${line}`)),
  ];
}

/** An object with the lines of its two answers. */
interface Sides {
  readonly object: Judged;
  readonly before: readonly string[];
  readonly after: readonly string[];
}

/**
 * Lists the objects whose verdict or findings change. Their patches are left to `patchGroups`, unless the values are not
 * comparable, as when a mutation denies the object, and nothing else would show the change.
 */
function changedVerdicts({ changes }: SetComparison): readonly Sides[] {
  return changes.flatMap(({ was, now, patchChanges }) => {
    const [before, after] = [verdictLines(was), verdictLines(now)];
    if (before.join('\n') !== after.join('\n')) return [{ object: now, before, after }];
    return patchChanges.length > 0 ? [] : [{ object: now, before: answerLines(was), after: answerLines(now) }];
  });
}

/** Lists the changed patches. Objects with the same change share a title. */
function patchGroups(
  { changes }: SetComparison,
  nameOf: (judged: Judged) => string,
): readonly { readonly title: string; readonly lines: readonly string[] }[] {
  return patchRows(changes, ({ patchChanges }) => patchChanges.map(patchLineOf)).map(({ items, lines }) => {
    const names = items.map(({ now }) => nameOf(now));
    return { title: `${names.length > 1 ? `${names.length} objects: ` : ''}${someOf(names, 'objects')}`, lines };
  });
}

function summary({ changes: { length }, count, skips }: SetComparison): string {
  return `${length} of ${plural(count, 'object')} ${length === 1 ? 'changes' : 'change'}${skippedCount(skips)}`;
}

/**
 * The formatters of a comparison, by the value of `--output`. Users' scripts read the JSON, so its fields must keep
 * their names.
 */
export const COMPARISON_REPORTS: Readonly<
  Record<'text' | 'markdown' | 'json', (comparison: SetComparison, io: Pick<Io, 'colours'>) => string>
> = {
  text(comparison, io) {
    const formatSide = (sign: string, colour: 'red' | 'green', lines: readonly string[]): string =>
      lines
        .flatMap((text) => wrap(oneLine(text), 96))
        .map((line) => `${paint(io, colour, `${sign} ${line}`)}\n`)
        .join('');
    const verdicts = changedVerdicts(comparison).map(
      ({ object, before, after }) =>
        `${nameWithPlace(object)}\n${formatSide('-', 'red', before)}${formatSide('+', 'green', after)}`,
    );
    const patches = patchGroups(comparison, nameWithPlace).map(
      ({ title, lines }) =>
        `${title}\n${lines.map((line) => `${paint(io, 'yellow', `~ ${oneLine(line)}`)}\n`).join('')}`,
    );
    return `${[...verdicts, ...patches].join('')}${skippedText(comparison.skips, io)}${summary(comparison)}\n`;
  },
  markdown(comparison) {
    const changes = changedVerdicts(comparison).map(({ object, before, after }) => [[object.name], before, after]);
    const patches = patchGroups(comparison, ({ name }) => name).map(({ title, lines }) => [[title], lines]);
    const skips = comparison.skips.map((skip) => [[nameWithPlace(skip)], [skip.reason]]);

    const changesTable = markdownTable(['object', 'before', 'after'], changes);
    const patchesTable = markdownTable(['patched differently', 'before → after'], patches);
    const skipsTable = markdownTable(['skipped', 'reason'], skips);
    return `**${summary(comparison)}**\n${changesTable}${patchesTable}${skipsTable}`;
  },
  json: ({ changes, count, skips }) =>
    json({
      objects: count,
      changes: changes.map(({ was, now, patchChanges }) => ({
        object: now.name,
        before: answerLines(was),
        after: answerLines(now),
        ...(patchChanges.length > 0 && { patchChanges }),
      })),
      skipped: skips.map(skippedRow),
    }),
};

/** Formats a table in Markdown, or returns an empty string if there are no rows. Each cell is a list of lines. */
function markdownTable(head: readonly string[], rows: readonly (readonly (readonly string[])[])[]): string {
  const body = rows.map((row) => `| ${row.map((lines) => lines.map(markdownCell).join('<br>')).join(' | ')} |\n`);
  return rows.length === 0 ? '' : `\n| ${head.join(' | ')} |\n|${'---|'.repeat(head.length)}\n${body.join('')}`;
}

/** The operation of `postern diff`: which objects two sets of policies judge differently. */

import { type ExitCode, type Io, markdownCell, oneLine, paint, patchLines, wrap } from '#authoring/output';
import { boundRules } from '#authoring/simulate';
import { resourceCovers } from '#engine/kubernetes';
import { plural } from '#engine/values';
import { isSecret } from '#runtime/facts';
import { assumptionNote } from './judge/assumed-namespace.ts';
import { type JudgePolicies, setupFor } from './judge/judge.ts';
import { judgeBoth } from './judge/judge-both.ts';
import { json, skippedRow } from './reports/reports.ts';
import { nameWithPlace, skippedCount, skippedText } from './reports/text-report.ts';
import {
  exitCodeFor,
  formatFinding,
  isFailure,
  isSkipped,
  type Judged,
  type ObjectToJudge,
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
    const { was, now } = await judge(subject);
    if (isSkipped(now)) skips.push(now);
    else if (isSkipped(was)) skips.push(was);
    else {
      count++;
      assumptions.add(was.assumedNamespace ? was : now);
      if (answerLines(was).join('\n') !== answerLines(now).join('\n'))
        changes.push({ was: reportable(was, subject, before), now: reportable(now, subject, after) });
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

/**
 * Hides values of patches if the report must not quote a cluster's objects: all in the patches of dependents, and those
 * in the object's own patch if they can come from a Secret.
 */
function reportable(judged: Judged, subject: ObjectToJudge | SkippedInput, policies: JudgePolicies): Judged {
  if (!policies.withoutDetails) return judged;

  const hidden = reportCopy(judged, policies);
  if (isSkipped(hidden) || isSkipped(subject)) return judged;
  return canCopySecret(subject, policies) ? hidden : { ...judged, dependentPatches: hidden.dependentPatches ?? [] };
}

/**
 * Whether an object's patch can have a value of a Secret: the object is one, or a mutation for its resource has one as
 * its param. That then holds for the whole patch, because a later mutation can copy the value to another field.
 * Look-ups do not count, since they cannot read Secrets.
 */
function canCopySecret({ object, resource }: ObjectToJudge, { compiled }: JudgePolicies): boolean {
  const mutating = compiled.mutating.filter(({ paramKind }) => paramKind && isSecret(paramKind));
  // API groups are not compared, because a rule can match an object through an equivalent resource of another group.
  const resources = boundRules({ mutating }).flatMap((rule) => rule.resources ?? []);
  return isSecret(object) || resources.some((entry) => resource === undefined || resourceCovers(entry, resource, ''));
}

/**
 * Formats what a set of policies says to an object: the verdict, the findings, its patch, and then the patches of its
 * dependents, such as a workload's Pods. Two answers count as different if these lines do.
 */
function answerLines({ result, findings, patch, dependentPatches = [] }: Judged): readonly string[] {
  const linesOf = (operations: Judged['patch'] = []): readonly string[] =>
    patchLines(operations, { colours: false }, Number.POSITIVE_INFINITY);

  return [
    result,
    ...findings.map((finding) => `${finding.action}: ${formatFinding(finding)}`),
    ...linesOf(patch),
    ...dependentPatches.flatMap((patched) => linesOf(patched.patch).map((line) => `${patched.dependent}: ${line}`)),
  ];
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
    const formatSide = (sign: string, colour: 'red' | 'green', judged: Judged): string =>
      answerLines(judged)
        .flatMap((text) => wrap(oneLine(text), 96))
        .map((line) => `${paint(io, colour, `${sign} ${line}`)}\n`)
        .join('');
    const changes = comparison.changes.map(
      ({ was, now }) => `${nameWithPlace(now)}\n${formatSide('-', 'red', was)}${formatSide('+', 'green', now)}`,
    );
    return `${changes.join('')}${skippedText(comparison.skips, io)}${summary(comparison)}\n`;
  },
  markdown(comparison) {
    const changes = comparison.changes.map(({ was, now }) => [[now.name], answerLines(was), answerLines(now)]);
    const skips = comparison.skips.map((skip) => [[nameWithPlace(skip)], [skip.reason]]);

    const changesTable = markdownTable(['object', 'before', 'after'], changes);
    const skipsTable = markdownTable(['skipped', 'reason'], skips);
    return `**${summary(comparison)}**\n${changesTable}${skipsTable}`;
  },
  json: ({ changes, count, skips }) =>
    json({
      objects: count,
      changes: changes.map(({ was, now }) => ({ object: now.name, before: answerLines(was), after: answerLines(now) })),
      skipped: skips.map(skippedRow),
    }),
};

/** Formats a table in Markdown, or returns an empty string if there are no rows. Each cell is a list of lines. */
function markdownTable(head: readonly string[], rows: readonly (readonly (readonly string[])[])[]): string {
  const body = rows.map((row) => `| ${row.map((lines) => lines.map(markdownCell).join('<br>')).join(' | ')} |\n`);
  return rows.length === 0 ? '' : `\n| ${head.join(' | ')} |\n|${'---|'.repeat(head.length)}\n${body.join('')}`;
}

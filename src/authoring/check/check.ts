/**
 * The plain `postern check`: predicts what the policies say to each object, prints a report, and returns the exit code.
 * `--explain`, `--outage`, `--all` and `-o yaml` have operations of their own.
 *
 * A *skip* is the result for something that could not be judged, such as a chart that was not rendered (results.ts).
 */

import { annotation, type ExitCode, type Io } from '#authoring/output';
import { assumptionNote } from './judge/assumed-namespace.ts';
import type { JudgePolicies } from './judge/judge.ts';
import { judgeAll } from './judge/judge-all.ts';
import { createErrorNote } from './reports/error-note.ts';
import { inputAdvice } from './reports/input-advice.ts';
import { policyClasses } from './reports/policy-classes.ts';
import { isFormat, printSeriousSkips, REPORTS } from './reports/reports.ts';
import { notesText, type Reporter, textReporter } from './reports/text-report.ts';
import {
  exitCodeFor,
  failsCheck,
  foundNothing,
  isSkipped,
  type ObjectResult,
  type ResultStatus,
  reportCopy,
  resultStatus,
  type SkippedInput,
} from './results.ts';
import type { Targets } from './targets.ts';

/** Judges all objects, and writes the report in a format of `REPORTS`, or else as text. Rejects with `InputError`. */
export async function checkObjects(
  targets: Targets,
  policies: JudgePolicies,
  format: string,
  io: Io,
): Promise<ExitCode> {
  const reporter = reporterFor(format, policies, io);
  const statuses = new Set<ResultStatus>();
  const failingSkips: SkippedInput[] = [];
  const assumptions = assumptionNote(io);
  const errors = createErrorNote(policies, io);

  for await (const results of judgeAll(targets, policies, io)) {
    for (const result of results) statuses.add(resultStatus(result));
    // Clone them: V8 may hold a string as a slice of its file's text, which would keep that text in memory.
    failingSkips.push(...structuredClone(results.filter(isSkipped).filter(failsCheck)));
    results.forEach(assumptions.add);
    results.forEach(errors.add);
    reporter.add(results);
  }

  // In an application's CI job, a run that could not judge its files also says which input of the job to change.
  const needsAdvice = targets.isAppRepositoryCheck && (failingSkips.length > 0 || foundNothing(statuses));
  const advice = needsAdvice ? inputAdvice(failingSkips) : undefined;
  // Print the advice before the report, because GitHub shows only the first ten errors.
  if (advice && format === 'github') io.out(annotation({ level: 'error', title: 'postern', text: advice }));

  reporter.end();
  assumptions.end();
  errors.end();
  if (foundNothing(statuses)) io.err('postern: found no Kubernetes object to check\n');
  if (advice) io.err(`postern: ${advice}\n`);
  return exitCodeFor(statuses);
}

/** Text is printed as the results come. Any other format is one document, so its results are kept until the end. */
function reporterFor(format: string, policies: JudgePolicies, io: Io): Reporter {
  if (!isFormat(format)) return textReporter(io, { showsChanges: !policies.withoutDetails });
  const results: ObjectResult[] = [];
  return {
    add: (batch) => void results.push(...batch.map((result) => reportCopy(result, policies))),
    end() {
      io.out(REPORTS[format](results, new Date(io.now()).toISOString(), policyClasses(policies)));
      io.err(notesText(results, { colours: io.errorColours }));
      printSeriousSkips(results, io);
    },
  };
}

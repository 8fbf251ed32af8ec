/** Prints how to correct the expressions whose evaluation has failed. */
import { findErrorHints } from '#authoring/lint';
import { type Io, printDiagnostics } from '#authoring/output';
import type { EvaluationError } from '#authoring/simulate';
import type { JudgePolicies } from '../judge/judge.ts';
import { isSkipped, type ObjectResult } from '../results.ts';

/** `add` takes each result, and `end` prints each hint once, to standard error. A bundle has no files, and gets none. */
export function createErrorNote(
  { documents = [] }: JudgePolicies,
  io: Io,
): { add(result: ObjectResult): void; end(): void } {
  const errors = new Map<string, EvaluationError>();

  return {
    add(result) {
      if (isSkipped(result)) return;
      for (const error of result.errors ?? []) errors.set(`${error.policy} ${error.field}`, error);
    },
    end: () => printDiagnostics(findErrorHints(documents, [...errors.values()]), io),
  };
}

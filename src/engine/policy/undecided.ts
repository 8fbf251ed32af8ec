/** Being undecided is a state of one binding. A denial by another binding wins if it holds whatever the undecided one would do. */
import { OutOfTime, OutOfWork } from '#engine/values';
import type { PolicySet } from './compiled/policy-set.ts';
import { UntrustedSource } from './facts/needs.ts';
import type { PolicyError } from './mutating/policy-errors.ts';
import type { Outcome, Skipped, Undecided } from './outcome.ts';

/** Thrown after a mutating binding that had begun to run was added to the skipped ones. */
export class Interrupted extends Error {}

/** The outcome if nothing was skipped; otherwise the request is undecided. */
export function unlessSkipped(outcome: Outcome, skipped: readonly Skipped[]): Outcome | Undecided {
  const [first] = skipped;
  if (!first) return outcome;
  const answer = undecided(first.cause, skipped);
  return outcome.verdict.allowed && !answer.cause ? { ...answer, partial: outcome } : answer;
}

/** A limit that the request exceeds comes before any other cause: such a request is denied. */
export function undecided(cause: Error, skipped: readonly Skipped[]): Undecided {
  const causes = [cause, ...skipped.map((one) => one.cause)];
  const limit = causes.find((one) => one instanceof OutOfWork && !(one instanceof OutOfTime));
  if (limit) return { kind: 'undecided', message: limit.message, cause: 'excessive' };
  const untrusted = causes.find((one) => one instanceof UntrustedSource);
  if (untrusted) return { kind: 'undecided', message: untrusted.message, cause: 'untrusted' };
  return { kind: 'undecided', message: cause.message, ...(skipped.length > 0 ? { skipped } : {}) };
}

/** For a pass that has ended at a `Fail` mutation (mutating/guard.ts). If time has run out, the guard has new time. */
export function missingPatch(cause: Error, skipped: readonly Skipped[]): Undecided {
  const isLate = skipped.some((one) => one.cause instanceof OutOfTime);
  return { ...undecided(cause, skipped), ...(!isLate && { missesPatch: true }) };
}

/** Whether an error of a mutating policy is independent of the skipped bindings: it is one of configuration, or came before them. */
export function isCertain(
  errors: readonly PolicyError[],
  skipped: readonly Skipped[],
  pass: number,
  { compiled }: PolicySet,
): boolean {
  const placeOf = ({ policy }: { readonly policy: string }): number =>
    compiled.mutating.findIndex(({ name }) => name === policy);
  const first = Math.min(...skipped.map(placeOf));
  return pass === 1 && errors.some((error) => error.reason === undefined || placeOf(error) < first);
}

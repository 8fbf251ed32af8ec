/**
 * What an audit keeps of a verdict: names and messages, and no part of the object. Stored audits have these types, so a
 * new field also needs its place in `runtime/report-schemas/audit.ts`.
 */

import {
  findingsAndExcepted,
  isSkipped,
  NOT_DECODED,
  type ObjectFinding,
  type ObjectResult,
  type StoredWorkload,
} from '#authoring/check';
import { keepingNote, notedExceptions } from '#engine/policy';
import { cutUtf8 } from '#engine/values';
import { type GAP_CODES, RESULTS } from '#runtime/report-schemas';

/** What one check of one policy says about a workload. */
export interface WorkloadObjection {
  /** Empty when no policy is the cause. */
  readonly policy: string;
  /** Empty if the policy has one check without a name. */
  readonly check: string;
  readonly result: (typeof RESULTS)[number];
  readonly message: string;
  /**
   * The check's result depends on who writes the object, which an audit does not know. `result` is then `undecided`,
   * because readers of format 11 refuse a new value.
   */
  readonly dependsOnWriter?: true;
}

export interface AuditFinding extends StoredWorkload, WorkloadObjection {}

/** Something that an audit could not read or judge, so that its findings may be incomplete. */
export interface AuditGap {
  readonly code: (typeof GAP_CODES)[number];
  /**
   * A resource, an API, `facts`, `the scan` or, in an impact, `the cluster`. Code tests for `facts`, and parses the
   * name of a resource, such as `widgets.example.com` (`sender/send-audit.ts`).
   */
  readonly what: string;
  readonly reason: string;
  /** Set if only the shadow needs what is missing. */
  readonly isOfShadow?: true;
}

/** The limit for a message. A `messageExpression` can give 5 KiB, which 20,000 findings would turn into 100 MB. */
const MAX_MESSAGE_BYTES = 500;

/** Converts a result's findings into objections. Errors that `failurePolicy: Ignore` lets pass are left out. */
export function objectionsOf(verdict: ObjectResult): readonly WorkloadObjection[] {
  // Variables are the only reason to skip a stored object. The skip's own text is not used: it would quote the object.
  if (isSkipped(verdict))
    return [{ policy: '', check: '', result: 'undecided', message: 'it has variables to substitute' }];
  return findingsAndExcepted(verdict)
    .filter(({ ignored }) => !ignored)
    .map(({ policy, check = '', action, message }) => {
      // An error without a policy means that the object itself could not be decoded.
      if (policy === '' && action === 'Error') return { policy, check, result: 'undecided', message: NOT_DECODED };
      // A message can quote an object, so the note of an exception does not count in a denial.
      const isExcepted = RESULT_OF[action] !== 'denied' && notedExceptions(message).length > 0;
      const result = isExcepted ? 'excepted' : RESULT_OF[action];
      const kept = keepingNote(message, (text) => cutUtf8(text, MAX_MESSAGE_BYTES));
      return { policy, check, result, message: kept, ...(action === 'DependsOnWriter' && { dependsOnWriter: true }) };
    });
}

const RESULT_OF = {
  Deny: 'denied',
  Error: 'denied',
  Undecided: 'undecided',
  DependsOnWriter: 'undecided',
  NotChecked: 'undecided',
  Warn: 'warned',
  Audit: 'audited',
  Excepted: 'excepted',
} as const;

const ACTION_OF = {
  denied: 'Deny',
  undecided: 'Undecided',
  warned: 'Warn',
  audited: 'Audit',
  excepted: 'Warn',
} as const;

/** Converts an objection back into a finding, for the output formats of `check`. */
export function asFinding(objection: WorkloadObjection): ObjectFinding {
  const { policy, check, message } = objection;
  return { policy, check, message, action: actionOf(objection), isAboutPods: false };
}

function actionOf({ result, message, dependsOnWriter }: WorkloadObjection): ObjectFinding['action'] {
  if (dependsOnWriter) return 'DependsOnWriter';

  // An Exception turns a denial into a warning with a note. An imported PolicyException gives neither.
  return result === 'excepted' && notedExceptions(message).length === 0 ? 'Excepted' : ACTION_OF[result];
}

/**
 * Matches the end of the note of an exception, as `exceptionNote` in `engine/policy/matching/exceptions.ts` words it. A
 * finding has that date only in its message.
 */
const UNTIL = / until ([\dTZ:.-]{20,24})\)/g;

/**
 * Returns the earliest time after the audit at which an exception ends that its findings rely on, in milliseconds since
 * the epoch. `Infinity` if there is none.
 */
export function firstEndOfExceptions(time: string, findings: readonly WorkloadObjection[]): number {
  const audited = Date.parse(time);
  return findings
    .filter(({ result }) => result === 'excepted')
    .flatMap(({ message }) => Array.from(message.matchAll(UNTIL), ([, until = '']) => Date.parse(until)))
    .reduce((first, end) => (end > audited ? Math.min(first, end) : first), Number.POSITIVE_INFINITY);
}

/**
 * Merges more objections into those of a workload. Only the strongest for each check is kept, because the workload's
 * Pods fail in the same way as it does.
 */
export function withObjections(
  known: readonly WorkloadObjection[],
  more: readonly WorkloadObjection[],
): readonly WorkloadObjection[] {
  const kept = [...known];
  for (const objection of more) {
    const index = kept.findIndex((other) => isSameCheck(objection, other));
    const other = kept[index];
    // Clone it: V8 may hold a message as a slice of the API server's response, which would keep that in memory.
    if (!other) kept.push(structuredClone(objection));
    else if (rankOf(objection) < rankOf(other)) kept[index] = structuredClone(objection);
  }
  return kept;
}

/**
 * Ranks an objection; lower is stronger. A verdict for a known writer, such as the controller of the Pods, says more
 * than one that depends on the writer.
 */
function rankOf({ result, dependsOnWriter }: WorkloadObjection): number {
  return dependsOnWriter ? RESULTS.length : RESULTS.indexOf(result);
}

export function isSameCheck(first: WorkloadObjection, other: WorkloadObjection): boolean {
  return first.policy === other.policy && first.check === other.check;
}

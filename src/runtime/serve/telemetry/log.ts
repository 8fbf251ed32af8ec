/**
 * Defines the records of the function's log, and formats each as one line of JSON. A record must hold no object of a
 * cluster and no secret.
 *
 * Users read these fields (docs/reference/interfaces.md), and `platform-metrics.ts` derives metrics from the events.
 */
import { type Decision, type ExceptedMutation, keepingNote } from '#engine/policy';
import type { PolicyPatch } from '#runtime/admission';
import type { Waited } from './waits.ts';

export type LogRecord =
  | ReviewLogRecord
  | PostponedRecord
  | CheckRecord
  | ShadowRecord
  | { readonly event: 'rejected-token'; readonly cluster: string; readonly count: number }
  /** Right tokens from outside the source ranges, and the last address. */
  | { readonly event: 'rejected-source'; readonly cluster: string; readonly count: number; readonly address: string }
  /** Failed reads of the store, and the last reason. */
  | { readonly event: 'store-failure'; readonly count: number; readonly message: string }
  /** The store has a snapshot that is dated before the one in use. */
  | { readonly event: 'refused-snapshot'; readonly cluster: string; readonly message: string }
  /** So many bundles and snapshots were decoded yet again, because they do not fit into memory. */
  | { readonly event: 'cache-misses'; readonly count: number }
  /** So many violations could not be written. */
  | { readonly event: 'lost-violations'; readonly cluster: string; readonly count: number; readonly message: string }
  /** So many records are missing here, because the reader of the log was too slow. */
  | { readonly event: 'lost-lines'; readonly count: number }
  | { readonly event: 'error'; readonly message: string };

/** What the log says of a review's request and its result. The decider fills it in (`review-subject.ts`). */
export interface ReviewSubject {
  readonly uid: string;
  readonly operation: string;
  /** `pods`, `deployments.apps/scale`. */
  readonly resource: string;
  readonly namespace?: string;
  readonly name?: string;
  /** The object's topmost known controller, as `Deployment/web`. Set only if a policy had something to say. */
  readonly workload?: string;
  readonly dryRun?: true;
  readonly allowed?: boolean;
  readonly status?: number;
  readonly reason?: string;
  /** Number of operations of the patch. */
  readonly operations?: number;
  /** The policies that made the patch. */
  readonly patches?: readonly PolicyPatch[];
  /** The mutating policies that an exception has left out. */
  readonly excepted?: readonly Pick<ExceptedMutation, 'policy' | 'exception' | 'expires'>[];
  readonly warnings?: number;
  /** Why policies denied, warned, failed an audit or could not be evaluated. */
  readonly decisions?: readonly Omit<Decision, 'detail'>[];
  /** Number of further decisions. */
  readonly moreDecisions?: number;
  /** Which bindings could not be decided, and why. */
  readonly undecided?: string;
  /** The etag of the snapshot whose facts were read. */
  readonly snapshot?: string;
  /** Why those facts may be out of date, if the response warns of that. */
  readonly lateFacts?: string;
  /** How often facts were fetched. */
  readonly rounds?: number;
}

/** The fields by which tracing tools find a line, with OpenTelemetry's names. */
export interface TraceIds {
  readonly trace_id?: string;
  /** The review's own span. Absent without an SDK. */
  readonly span_id?: string;
}

export interface ReviewLogRecord extends Partial<ReviewSubject>, TraceIds {
  readonly event: 'review';
  readonly cluster: string;
  readonly phase: string;
  readonly entry?: string;
  readonly result: string;
  /** The requester's name. Only with `POSTERN_LOG_USERS`. */
  readonly user?: string;
  readonly routing?: string;
  readonly revision?: number;
  readonly digest?: string;
  /** The code of the rejection, if the policies gave no verdict. `message` is its text. */
  readonly code?: number;
  readonly message?: string;
  /** The server was overloaded, so no policy was evaluated after a denial. */
  readonly overloaded?: true;
  /** The time from the request's arrival to its answer. */
  readonly seconds: number;
  /** The parts of `seconds` in which it waited. Absent if it did not. */
  readonly waited?: Waited;
  /** The share of such reviews that is logged, for a review below the log level. */
  readonly sampled?: number;
}

/** What tells a request from others, without its result. */
type LoggedRequest = Pick<ReviewSubject, 'uid' | 'operation' | 'resource' | 'namespace' | 'name'>;

/** A call that the API server must repeat. The repetition gets a record `review` with the same `uid`. */
interface PostponedRecord extends LoggedRequest, TraceIds {
  readonly event: 'postponed';
  readonly cluster: string;
  readonly phase: string;
  /** Its `snapshot` is the delay after which the API server calls again. */
  readonly waited?: Waited;
}

/** A review that the shadow of a channel decides otherwise. */
interface ShadowRecord extends LoggedRequest {
  readonly event: 'shadow';
  readonly cluster: string;
  readonly phase: string;
  /** The two results, as texts. */
  readonly active: string;
  readonly shadow: string;
}

/** A look at the store that found something new, or failed. */
interface CheckRecord {
  readonly event: 'check';
  readonly cluster: string;
  readonly result: string;
  readonly message?: string;
}

/** Picks the fields that identify a request. Without a subject, the required ones are empty. */
export function requestIn(subject: ReviewSubject | undefined): LoggedRequest {
  const { uid = '', operation = '', resource = '', namespace, name } = subject ?? {};
  return {
    uid,
    operation,
    resource,
    ...(namespace === undefined ? {} : { namespace }),
    ...(name === undefined ? {} : { name }),
  };
}

/** How many characters of a text are kept. A text that was cut has one more, the mark `…`. */
const MAX_TEXT = 1_000;

/**
 * Cuts a text to `MAX_TEXT` characters, and marks a cut with `…`. `without-username.ts` looks for that mark.
 *
 * It is not only for the log. `review-subject.ts` cuts names and messages with it, and those also go into the records
 * in the store (`review-records.ts`). So a higher limit makes those larger too.
 */
export function cutText(text: string): string {
  return text.length > MAX_TEXT ? `${text.slice(0, MAX_TEXT)}…` : text;
}

/**
 * Formats a record as one line of JSON, with `now` as its first field, `time`. Long texts are cut, but keep a note such
 * as "(allowed by exception …)" at their end.
 */
export function logLine(record: LogRecord, now: number): string {
  const timed = { time: new Date(now).toISOString(), ...record };

  // A replacer makes `stringify` several times slower, and a short line has nothing to cut.
  const line = JSON.stringify(timed);
  if (line.length <= MAX_TEXT) return line;
  return JSON.stringify(timed, (_key, value: unknown) =>
    typeof value === 'string' && value.length > MAX_TEXT ? keepingNote(value, cutText) : value,
  );
}

export function stackOf(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}

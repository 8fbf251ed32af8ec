/** Why a call of kubectl failed. This is the one place that reads kubectl's wording; callers branch on the code. */
import { InputError } from '#engine/diagnostics';
import { withoutSuffixes } from '#engine/webhook/caller.ts';

/**
 * - `denied`: a policy or a webhook refused the write, or a webhook could not be called.
 * - `forbidden`: the user lacks the right.
 * - `not-served`: the cluster has no such resource.
 * - `other`: anything else, such as an unknown context or a cluster that does not answer.
 */
export type ClusterErrorCode = 'denied' | 'forbidden' | 'not-served' | 'other';

export class ClusterError extends InputError {
  readonly code: ClusterErrorCode;
  constructor(code: ClusterErrorCode, message: string, cause?: unknown) {
    super(message);
    if (cause !== undefined) this.cause = cause;
    this.code = code;
  }
}

/** The API server has begun a response that is longer than the caller would hold. */
export class ResponseTooLong extends ClusterError {}

/** Whether an error is a `ClusterError` with one of these codes. */
export function hasCode(error: unknown, ...codes: readonly ClusterErrorCode[]): boolean {
  return error instanceof ClusterError && codes.includes(error.code);
}

/** The first match counts: the API server reports a denial by a policy as "forbidden" too. */
const WORDINGS: readonly (readonly [ClusterErrorCode, RegExp])[] = [
  ['denied', / denied (?:the )?request|failed calling webhook/],
  ['forbidden', /forbidden/i],
  // The last one is the API server's own answer, which kubectl gets if its cache of the discovery still has the kind.
  [
    'not-served',
    /doesn't have a resource type|no matches for kind|Unable to list .*could not find the requested resource/,
  ],
];

/** Matches two error messages of RBAC: the user lacks a right, or tries to grant a right that they do not have. */
export function isRefusedByRbac({ message }: Error): boolean {
  return /cannot \w+ resource|attempting to grant RBAC permissions/.test(message);
}

/** Lines that say nothing about the cause: warnings of the API server, and advice on field managers after a conflict. */
const NOISE = /^Warning: .*|^Please review the fields above[\s\S]*/gm;
/** What client-go logs for each retry, such as `E0101 12:00:00.000000 1 memcache.go:265] …`. */
const LOG_PREFIX = /^[EIW]\d{4} [\d:.]+ +\d+ \S+\] /;
/** An apply of many objects can fail once for each. */
const MOST_LINES = 6;

/** The group versions that discovery could not read, if that is why kubectl failed. */
export function unavailableApisIn(stderr: string): readonly string[] {
  const [, missing = ''] = /unable to retrieve the complete list of server APIs: (.*)/.exec(stderr) ?? [];
  return [...new Set(missing.match(/[\w.-]+\/v\w+(?=:)/g))];
}

/** The error for what kubectl printed. */
export function errorOfKubectl(stderr: string, context: string): ClusterError {
  const cause = causeInKubectl(stderr);
  const [code = 'other'] = WORDINGS.find(([, wording]) => wording.test(cause)) ?? [];

  // Where the API server has answered, the context works.
  const hasAnswered = code !== 'other' || /^(?:Error from server|The \w+ ".*" is invalid)/.test(cause);
  const what = hasAnswered ? 'failed in' : 'cannot use';
  return new ClusterError(code, `kubectl ${what} the context \`${context}\`: ${cause || 'it did not answer in time'}`);
}

/**
 * What kubectl printed, as one line. The cause is often not in its last line: a login plugin says that the session has expired, and kubectl
 * then adds only that the plugin failed.
 */
export function causeInKubectl(stderr: string): string {
  const lines = stderr
    .replace(NOISE, '')
    .split('\n')
    .map((line) => line.trim())
    .filter(Boolean);
  const own = lines.filter((line) => !LOG_PREFIX.test(line));
  const distinct = [...new Set(own.length > 0 ? own : lines.map((line) => line.replace(LOG_PREFIX, '')))];
  const kept =
    distinct.length > MOST_LINES ? [...distinct.slice(0, MOST_LINES - 1), '…', ...distinct.slice(-1)] : distinct;
  return kept.join(' ');
}

/** Errors of webhooks quote their URLs, which hold the cluster's token, and a suffix that is secret too. */
export function withoutTokens(text: string): string {
  return withoutSuffixes(text).replace(/(\/v1\/clusters\/[^/\s]+\/)[^/\s]+/g, '$1<token>');
}

/** Whether `kubectl get --raw` failed because the API server has no such path. */
export function isUnknownPath(error: unknown): boolean {
  return hasCode(error, 'other') && (error as Error).message.includes('(NotFound)');
}

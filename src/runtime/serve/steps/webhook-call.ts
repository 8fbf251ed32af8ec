/**
 * The input and the result of `review-steps.ts`. A review is one call of an API server about one request.
 * `http/review-route.ts` builds the `WebhookCall`, and turns the `ReviewResult` into the HTTP response.
 */
import type { Phase } from '#engine/policy';
import { type Caller, PROBE } from '#engine/webhook';
import type { Served } from '#runtime/bundle';
import type { ReviewAnswer } from '../decider/answer.ts';
import type { ReviewHttpRequest } from '../http/body.ts';
import type { Waits } from '../telemetry/waits.ts';

/** One call, as its URL and headers describe it. Its body is still unread, and the caller is not yet verified. */
export interface WebhookCall extends Caller {
  readonly cluster: string;
  readonly token: string;
  readonly phase: Phase;
  readonly request: ReviewHttpRequest;
  /** The caller's IP address; empty when it is unknown. */
  readonly source: string;
  /** When the request reached the platform, in milliseconds since the epoch. */
  readonly arrivedAt: number;
  /** When the response must be ready, in milliseconds since the epoch. */
  readonly deadline: number;
  /** Each step adds what it waits for, for the log. */
  readonly waits: Waits;
}

/** An answer, with the revision that gave it. */
export type ReviewResult = ReviewAnswer & { readonly served?: Served };

/**
 * Hands over work that may go on after the response. Await its result: that is the work itself on a platform where
 * nothing runs after a response, and returns at once elsewhere. The work must not reject.
 */
export type InBackground = (work: Promise<unknown>) => unknown;

/**
 * Whether a call is a probe: a dry run that postern sends through a webhook of its own, to learn which revision
 * answers. Its URL names a routing and the entry `probe`. In a URL without a routing, `probe` is a name like any other:
 * somebody may have given it to an entry by hand.
 */
export function isProbe({ routing, entry }: Caller): boolean {
  return routing !== undefined && entry === PROBE;
}

/** What goes into the steps of a review, and what comes out. */
import type { Phase } from '#engine/policy';
import { type Caller, PROBE } from '#engine/webhook';
import type { Served } from '#runtime/bundle';
import type { ReviewAnswer } from '../decide/answer-review.ts';
import type { ReviewHttpRequest } from '../http/body.ts';
import type { Waits } from '../telemetry/waits.ts';

/** One request to review, as its URL and headers describe it. */
export interface ReviewRequest extends Caller {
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
export interface ReviewResult extends ReviewAnswer {
  readonly served?: Served;
}

/** Takes work that may go on after the response. Where the platform cannot do that, the result waits for the work. */
export type InBackground = (work: Promise<unknown>) => unknown;

/**
 * Whether a call comes through the webhook for probes. Without a routing, `probe` is a name like any other: somebody
 * may have given it to an entry by hand.
 */
export function isProbe({ routing, entry }: Caller): boolean {
  return routing !== undefined && entry === PROBE;
}

/** The options of `createApp`. Those that users can set come from the environment, through `runtime/settings`. */
import type { BundleStore } from '#runtime/bundle';
import type { Decider } from './decider/decider.ts';
import type { Platform } from './platform.ts';
import type { LogRecord } from './telemetry/log.ts';
import type { ReviewTracer } from './telemetry/review-tracer.ts';

export interface AppOptions {
  /** Has the published policies, the clusters' documents and their snapshots. */
  readonly store: BundleStore;
  /** Runs the policies: in this thread (`decider/decider.ts`), or with worker threads (`node/pool.ts`). */
  readonly decider: Decider;
  readonly log: (record: LogRecord) => void;
  /** Makes a span of each review. Without it, a review's line still has the caller's trace id. */
  readonly tracer?: ReviewTracer;
  /**
   * The clock, in milliseconds since the epoch; `Date.now` by default. It can be set back, and on Workers it stands
   * still during CPU work.
   */
  readonly now?: () => number;
  /** Pauses a review that polls for a newer snapshot or for another request's read; by default with `setTimeout`. */
  readonly sleep?: (milliseconds: number) => Promise<unknown>;
  readonly platform?: Platform;
  /** Clusters that must have a bundle before `/readyz` answers 200. */
  readonly clusters?: readonly string[];
  /** Digests of the tokens that may read `/status` and `/metrics`. Without any, nobody may. */
  readonly statusTokens?: readonly string[];
  /** A cluster's state that is older than this is checked in the store before it answers; 15 by default. */
  readonly refreshSeconds?: number;
  /** The age of the last good check beyond which reviews get a 503 while the store fails. No limit by default. */
  readonly maxStaleSeconds?: number;
  /** Largest request body in bytes; 32 MiB by default, which holds every review of an API server. */
  readonly maxBodyBytes?: number;
  /** Writes to the store what policies denied, warned of or audited, and what could not be decided. Off by default. */
  readonly keepsViolations?: boolean;
  /** Puts the requester's name into the log line of a review. Off by default, because names are personal data. */
  readonly logsUsers?: boolean;
}

/** The default of `POSTERN_REFRESH_SECONDS`: how old the state of a cluster may be. */
export const REFRESH_SECONDS = 15;

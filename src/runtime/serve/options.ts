/** What the HTTP application is made from. */
import type { BundleStore } from '#runtime/bundle';
import type { Decider } from './decide/decider.ts';
import type { Platform } from './platform.ts';
import type { LogRecord } from './telemetry/log.ts';

export interface AppOptions {
  readonly store: BundleStore;
  readonly decider: Decider;
  readonly log: (record: LogRecord) => void;
  /** Milliseconds since the epoch. */
  readonly now?: () => number;
  /** Pauses a review that waits for a newer snapshot; by default with `setTimeout`. */
  readonly sleep?: (milliseconds: number) => Promise<unknown>;
  readonly platform?: Platform;
  /** Clusters that must have a bundle before `/readyz` answers 200. */
  readonly clusters?: readonly string[];
  /** Digests of the tokens that may read `/status` and `/metrics`. Without any, nobody may. */
  readonly statusTokens?: readonly string[];
  /** No request is answered from a state that was checked longer ago; 15 by default. */
  readonly refreshSeconds?: number;
  /** While the store fails, a bundle is used no longer than this after its last check; without limit by default. */
  readonly maxStaleSeconds?: number;
  /** Largest request body in bytes; 32 MiB by default, which holds every review of an API server. */
  readonly maxBodyBytes?: number;
  /** Writes to the store what policies denied, warned of or audited, and what could not be decided. Off by default. */
  readonly keepsViolations?: boolean;
}

/** The default of `POSTERN_REFRESH_SECONDS`: how old the state of a cluster may be. */
export const REFRESH_SECONDS = 15;

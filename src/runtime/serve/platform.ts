/**
 * What differs between the platforms that run the function. Each entry point in `functions/` passes one `Platform` to
 * `createApp`, and the application asks for these properties, not for the platform's name.
 *
 * Code that runs on all platforms must allow for these cases:
 *
 * - Lambda freezes an instance after its response, and may never run it again.
 * - On Workers, a request must not wait for a promise of another request: that may never settle once the other has
 *   ended. A request whose client goes away can stop without running its `finally` blocks.
 * - On Workers, the clock stands still during CPU work, and advances only with I/O.
 */
import type { Context } from 'hono';

export interface Platform {
  /**
   * Keeps work running after the response. Absent where the platform freezes the instance then, as Lambda does: such
   * work is done before the response, or not at all.
   */
  readonly waitUntil?: (work: Promise<unknown>, context: Context) => void;
  /** Whether a request may wait for another one's read. Never on Workers: it would hang once the other has ended. */
  readonly sharesReads?: boolean;
  /** Whether an instance takes one request at a time, so that a review which waits keeps other requests out. */
  readonly takesOneRequest?: boolean;
  /** When the request reached the platform, in milliseconds since the epoch. By default, when it reaches the app. */
  readonly arrivalTime?: (context: Context) => number | undefined;
  /** The caller's IP address as the platform saw it, for source ranges. */
  readonly sourceAddress?: (context: Context) => string | undefined;
  /** Makes the 200 with a verdict, where there is a cheaper way than `new Response`. */
  readonly verdictResponse?: (body: string, headers: Readonly<Record<string, string>>) => Response;
  readonly limits?: PlatformLimits;
}

export interface PlatformLimits {
  /** The memory budget for bundles, snapshots and request bodies (`decider/memory.ts`). */
  readonly memoryBytes?: number;
  /** Snapshots with more bytes of JSON are refused before they are unpacked. */
  readonly maxFactsBytes?: number;
  /** How many responses of registries one review may wait for at a time. */
  readonly maxConnections?: number;
  /** The default of `POSTERN_MAX_BODY_BYTES`. */
  readonly maxBodyBytes?: number;
  /** The most JSON objects and arrays in a request body. An empty one takes ten times its size in memory. */
  readonly maxJsonCollections?: number;
  /**
   * The most snapshots of other clusters that one review refreshes, and the most times that it reads its own again. It
   * is for a platform that limits the calls of a request.
   */
  readonly maxSnapshotReads?: number;
}

/** A long-lived Node process behind `@hono/node-server`. */
export const NODE_SERVER: Platform = {
  // The event loop finishes the work by itself.
  waitUntil: () => undefined,
  sharesReads: true,
  sourceAddress: ({ env }) => env?.incoming?.socket?.remoteAddress,
};

/**
 * The same server on Cloud Run, where an instance has no CPU between requests. Each connection comes from Google's
 * proxy, so the caller's address is not known.
 */
export const CLOUD_RUN: Platform = { sharesReads: true };

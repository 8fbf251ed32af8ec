/** The sender's snapshots. Each says how soon a change follows it, and which of its sources are old. */

import { timeSince } from '#engine/values';
import { type Fleet, GRACE_MS, type Sent, sendFacts, sendFactsOnce } from '#fleet/operations/for-sender.ts';
import { StoreError } from '#runtime/bundle';
import { createSendSnapshot, type Mirrors } from '#snapshots';
import { requireOwnCluster } from './identity.ts';
import { LEAST_PAUSE_MS } from './pauses.ts';
import { type ReaderWatch, watchReaders } from './readers.ts';

export interface SnapshotOptions {
  readonly context?: string | undefined;
  /** Present in a Pod. */
  readonly mirrors?: Mirrors | undefined;
  /** By default one that hears of no probe. */
  readonly readerWatch?: ReaderWatch | undefined;
}

/** Each call of the result sends a snapshot. It rejects like `sendFacts`, and with `OtherCluster`. */
export function snapshotSender(fleet: Fleet, name: string, options: SnapshotOptions = {}): () => Promise<Sent> {
  const { context, mirrors, readerWatch = watchReaders(fleet, name) } = options;
  const send = createSendSnapshot();
  let lastSendMs: number | undefined;
  let failingSince: number | undefined;

  return async () => {
    const started = fleet.now();
    const isPastGrace = failingSince !== undefined && timeSince(failingSince, started) >= GRACE_MS;

    try {
      const sent = await sendFacts(fleet, name, context, {
        check: (cluster, client) => requireOwnCluster(fleet, name, cluster, client),
        mirrors,
        isPastGrace: mirrors !== undefined || isPastGrace,
        // A change waits for the pause, and then for a send. Only mirrors show that no change was missed.
        delayMs: mirrors?.isWatching() && lastSendMs !== undefined ? LEAST_PAUSE_MS + 2 * lastSendMs : undefined,
        readers: readerWatch.readers,
        send,
      });

      // If the clock was set back meanwhile, the time is unknown. JSON has no `Infinity`, so readers would refuse the note.
      const tookMs = timeSince(started, fleet.now());
      lastSendMs = Number.isFinite(tookMs) ? tookMs : undefined;
      failingSince = sent.failures.length > 0 ? (failingSince ?? started) : undefined;
      return sent;
    } catch (error) {
      if (error instanceof StoreError) readerWatch.forget();
      else failingSince ??= started;
      throw error;
    }
  };
}

/** One snapshot, for `facts push`. It rejects like the sends of `snapshotSender`. */
export function pushSnapshot(fleet: Fleet, name: string, context?: string): Promise<Sent> {
  return sendFactsOnce(fleet, name, context, {
    check: (cluster, client) => requireOwnCluster(fleet, name, cluster, client),
  });
}

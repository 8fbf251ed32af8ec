/**
 * One turn of the snapshot loop. `sendFacts` lists and stores, as it does for commands. This file adds what only a
 * running sender knows from its earlier turns:
 *
 * - `delayMs`: how soon a change of the cluster reaches the store. A review that a fact denies waits about that long
 *   for a newer snapshot (`runtime/serve/steps/fresh-facts.ts`).
 * - `isPastGrace`: whether lists have failed for `GRACE_MS`. Until then, a failure that may pass stores nothing. After
 *   that, the snapshot is stored with those sources marked as old. With mirrors it is always set, because they wait
 *   by themselves.
 */

import { timeSince } from '#engine/values';
import {
  existingCluster,
  type Fleet,
  GRACE_MS,
  type SendOptions,
  type SentFacts,
  sendFacts,
  sendFactsOnce,
} from '#fleet/operations/for-sender.ts';
import { StoreError } from '#runtime/bundle';
import { createSendSnapshot, type Mirrors } from '#snapshots';
import { guardSnapshotKey, warnOfUnusableSnapshot } from './guard-snapshot.ts';
import { requireOwnCluster } from './identity.ts';
import { LEAST_PAUSE_MS } from './pauses.ts';
import { cachedReadLimit } from './read-limit.ts';

export interface SnapshotOptions {
  readonly context?: string | undefined;
  /** The in-memory copies of the cluster's lists, present in a Pod. Without them each send lists everything anew. */
  readonly mirrors?: Mirrors | undefined;
}

/**
 * Returns a function that sends one snapshot each time it is called. That function rejects like `sendFacts`, and with
 * `OtherCluster`.
 */
export function snapshotSender(fleet: Fleet, name: string, options: SnapshotOptions = {}): () => Promise<SentFacts> {
  const { context, mirrors } = options;
  const readLimit = cachedReadLimit(fleet);
  const send = createSendSnapshot();
  let lastSendMs: number | undefined;
  let failingSince: number | undefined;

  return async () => {
    const started = fleet.now();
    const isPastGrace = failingSince !== undefined && timeSince(failingSince, started) >= GRACE_MS;

    try {
      const sent = await sendFacts(fleet, name, context, {
        check: checkBeforeSend(fleet, name),
        mirrors,
        // A mirror waits out the grace period by itself before it reports an error.
        isPastGrace: mirrors !== undefined || isPastGrace,
        // The longest that a change takes to reach the store: the send under way, the pause, and its own send. It is
        // promised only while the mirrors watch, because only they show that no change was missed.
        delayMs: mirrors?.isWatching() && lastSendMs !== undefined ? LEAST_PAUSE_MS + 2 * lastSendMs : undefined,
        readLimit,
        send,
      });

      // If the clock was set back meanwhile, `tookMs` is `Infinity`. JSON cannot hold that as `delayMs`, and readers
      // would refuse the sender's note, so the duration then counts as unknown.
      const tookMs = timeSince(started, fleet.now());
      lastSendMs = Number.isFinite(tookMs) ? tookMs : undefined;
      failingSince = sent.failures.length > 0 ? (failingSince ?? started) : undefined;
      return sent;
    } catch (error) {
      // No list is to blame for a failure of the store.
      if (!(error instanceof StoreError)) failingSince ??= started;
      throw error;
    }
  };
}

/** Sends one snapshot, for `facts push`. It rejects like the sends of `snapshotSender`. */
export async function pushSnapshot(fleet: Fleet, name: string, context?: string): Promise<SentFacts> {
  const sent = await sendFactsOnce(fleet, name, context, { check: checkBeforeSend(fleet, name) });
  await warnOfUnusableSnapshot(fleet, name, await existingCluster(fleet.store, name), sent);
  return sent;
}

function checkBeforeSend(fleet: Fleet, name: string): NonNullable<SendOptions['check']> {
  return async (cluster, client) => {
    await requireOwnCluster(fleet, name, cluster, client);
    await guardSnapshotKey(fleet, name, cluster);
  };
}

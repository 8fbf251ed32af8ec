/** The sender's snapshots. Each says how far it can be trusted, and one that can no longer be renewed is withdrawn. */

import { gunzipSync } from 'node:zlib';
import { objectAt, parseJson, stringAt, timeSince } from '#engine/values';
import { existingCluster } from '#fleet/operations/documents/clusters.ts';
import { contextOf } from '#fleet/operations/documents/connection.ts';
import { putFacts, type Sent, sendFacts } from '#fleet/operations/facts/send.ts';
import type { Fleet } from '#fleet/operations/fleet.ts';
import { factsKey, StoreError, snapshotSigners } from '#runtime/bundle';
import { withSenderNote } from '#runtime/facts';
import { OtherCluster, requireOwnCluster } from './identity.ts';
import { LEAST_PAUSE_MS } from './pauses.ts';

/** Sends must fail for so long before the snapshot is withdrawn. That is two retries, so that one lost connection withdraws nothing. */
const WITHDRAW_AFTER_MS = 4_000;
/** The stored cause of a failure is cut to this many characters. The log has the whole text. */
export const MAX_CAUSE = 1_000;

export interface SnapshotOptions {
  readonly context?: string | undefined;
  /** Present when the facts come from mirrors: when the API server last confirmed all of them, in milliseconds since the epoch. */
  readonly confirmedAt?: (() => number) | undefined;
}

/** Each call of the result sends a snapshot. It rejects like `sendFacts`, and with `OtherCluster`. */
export function snapshotSender(fleet: Fleet, name: string, options: SnapshotOptions = {}): () => Promise<Sent> {
  const { context, confirmedAt } = options;
  let lastSendMs: number | undefined;
  let failingSince: number | undefined;
  let isWithdrawn = false;
  return async () => {
    const started = fleet.now();
    try {
      const sent = await sendFacts(fleet, name, context, {
        check: (cluster, client) => requireOwnCluster(fleet, name, cluster, client),
        confirmedAt,
        // A change waits for the pause, and then for a send. Only mirrors show that no change was missed.
        delayMs: confirmedAt && lastSendMs !== undefined ? LEAST_PAUSE_MS + 2 * lastSendMs : undefined,
      });
      [lastSendMs, failingSince, isWithdrawn] = [timeSince(started, fleet.now()), undefined, false];
      return sent;
    } catch (error) {
      // Without its store, a sender can only let the snapshot grow old.
      if (error instanceof OtherCluster || (error instanceof StoreError && error.code === 'unavailable')) throw error;
      failingSince ??= started;
      if (!isWithdrawn && timeSince(failingSince, fleet.now()) >= WITHDRAW_AFTER_MS)
        isWithdrawn = await withdraw(fleet, name, context, { since: failingSince, error: error as Error }).catch(
          () => false,
        );
      throw error;
    }
  };
}

/**
 * Stores the last snapshot again, with the reason why there is no newer one. The function then admits nothing by it. It is not deleted,
 * because it still knows violators that a webhook which fails open would otherwise admit. False when somebody else was first.
 */
async function withdraw(
  fleet: Fleet,
  name: string,
  context: string | undefined,
  { since, error }: { readonly since: number; readonly error: Error },
): Promise<boolean> {
  const cluster = await existingCluster(fleet.store, name);
  await requireOwnCluster(fleet, name, cluster, fleet.cluster(context ?? contextOf(fleet.project, name, cluster)));
  const got = await fleet.store.get(factsKey(name), { trusted: snapshotSigners(cluster) });
  if (got.kind !== 'object') return true;
  const document = objectAt(parseJson(gunzipSync(got.bytes).toString())) ?? {};
  // The mark of a snapshot that was too large admits nothing already, and a newer snapshot is that of a sender which works.
  if (document['isTooLarge'] || Date.parse(stringAt(document, 'time')) > since) return true;
  return putFacts(
    fleet.store,
    name,
    withSenderNote(document, { failure: error.message.slice(0, MAX_CAUSE) }),
    got.etag,
  );
}

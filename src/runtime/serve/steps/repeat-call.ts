/**
 * Lets the API server wait for a cluster's next snapshot, in place of the function. `fresh-facts.ts` calls this before
 * a review begins to wait.
 *
 * On Lambda a review that waits holds an instance, and the sender needs one to deliver the very snapshot that it waits
 * for. So the review is postponed: it gets 429 with `Retry-After`, and the API server repeats the call.
 *
 * A repetition looks like the first call, and can reach any instance. If each asked for another one, the timeout would
 * come, and a webhook that fails open would admit the request. So the first call stores a marker with its time, and a
 * call that finds one is not postponed.
 */

import { reject } from '#runtime/admission';
import { abortable, type BundleStore, digestOf, toBytes, waitKey } from '#runtime/bundle';
import { clusterOf } from '../clusters/state.ts';
import { after } from '../deadline.ts';
import type { ReviewAnswer } from '../decider/answer.ts';
import type { ReviewTask } from '../decider/decider.ts';
import type { Instance } from '../instance.ts';
import type { WebhookCall } from './webhook-call.ts';

/** A marker that is older than this may be overwritten: the API server waits no longer for a call. */
const MARKER_MS = 30_000;
/** The time limit for reading and writing a marker. On S3, both together take about 50 ms. */
const STORE_MS = 500;
/** The shortest pause that `Retry-After` can ask for. */
const SHORTEST_RETRY_MS = 1_000;

/** Milliseconds from the first call of a review. */
export interface SnapshotWait {
  /** By then the next snapshot should have come. */
  readonly neededMs: number;
  /** The review must not wait beyond this. */
  readonly longestMs: number;
}

/**
 * Decides who waits for the next snapshot. Resolves to a 429 that makes the API server call again, or to `until`, the
 * time up to which the review waits here. If the marker cannot be read or stored, it resolves to the present answer.
 */
export async function waitAtCaller(
  { store, clusters, platform, now }: Instance,
  review: WebhookCall,
  { task, answer }: { readonly task: ReviewTask; readonly answer: ReviewAnswer },
  { neededMs, longestMs }: SnapshotWait,
): Promise<ReviewAnswer | { readonly until: number }> {
  const waitHere = { until: review.arrivedAt + neededMs };

  // Only the sender of a cluster with its own keys goes through the function.
  const blocksSender = platform.takesOneRequest && clusterOf(clusters.peek(review.cluster))?.keys;
  const isRepeatable = answer.snapshotUse?.awaited?.isRepeatable && longestMs > SHORTEST_RETRY_MS;
  if (!blocksSender || !isRepeatable || !store.unverified) return waitHere;

  // Find or store the marker. A repetition has the same body, and so the same digest.
  const digest = await digestOf(toBytes(`${review.cluster} ${review.entry} ${task.text}`));
  const signal = after(STORE_MS);
  const marking = findOrStoreMarker(store.unverified, digest, review.arrivedAt, signal);
  const marker = await review.waits.during('store', () => abortable(marking, signal)).catch(() => undefined);

  // If the store fails, this may be a repetition with little time left. So do not wait, and answer as decided.
  if (!marker) return answer;
  if (!marker.isNew) return { until: marker.firstCallAt + neededMs };

  // `Retry-After` takes whole seconds. Half of a burst comes again a second later than the rest: all at once, beside a
  // call of the sender, could exceed Lambda's quota.
  const wantedSeconds = 1 + (Number.parseInt(digest.slice(-1), 16) % 2);
  const seconds = Math.min(wantedSeconds, Math.floor((review.arrivedAt + longestMs - now()) / 1000));
  if (seconds < 1) return waitHere;

  const rejection = reject(429, "this review waits for the cluster's next snapshot", seconds);
  return { kind: 'postponed', rejection, ...(answer.subject && { subject: answer.subject }) };
}

interface Marker {
  /** Milliseconds since the epoch. */
  readonly firstCallAt: number;
  /**
   * True if this call has stored the marker. Only then may it ask for a repetition: if another review has the key, none
   * could be recognised.
   */
  readonly isNew: boolean;
}

/**
 * Finds or stores the marker of a call, which is the text `<digest> <time>`. Many digests share one key, so a recent
 * marker can be another review's. It is then left alone. Rejects with `StoreError`.
 */
async function findOrStoreMarker(
  store: BundleStore,
  digest: string,
  arrivedAt: number,
  signal: AbortSignal,
): Promise<Marker> {
  const key = waitKey(digest);

  const found = await store.get(key, { signal, maxBytes: 1_000 });
  const [owner, time] = found.kind === 'object' ? new TextDecoder().decode(found.bytes).split(' ') : [];

  // Without a marker, `markedAt` is `NaN`, and the comparison is false.
  const markedAt = Number(time);
  const isRecent = Math.abs(arrivedAt - markedAt) < MARKER_MS;
  if (isRecent) {
    const isRepetition = owner === digest;
    return { firstCallAt: isRepetition ? Math.min(markedAt, arrivedAt) : arrivedAt, isNew: false };
  }

  const bytes = toBytes(`${digest} ${arrivedAt}`);
  const put = await (found.kind === 'object'
    ? store.putIfMatch(key, bytes, found.etag)
    : store.putIfAbsent(key, bytes));
  return { firstCallAt: arrivedAt, isNew: put.kind === 'stored' };
}

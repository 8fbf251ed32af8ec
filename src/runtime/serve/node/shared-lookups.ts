/**
 * Batches the live look-ups of concurrent reviews in the main thread of a Node server, for `pool.ts`. A look-up is a
 * policy's read of other objects, here from the cluster's API.
 *
 * A review must see all that was created before it, so nothing is cached, and no review joins a read that has begun. It
 * joins the batch for the next read. Look-ups of different values in one resource share a listing too.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Fact, ObjectNeed } from '#engine/policy';
import { stringifyJson } from '#engine/values';
import { type FactSource, LONG_LISTING_BYTES, listingKey, orAfter, tooSlow, unknownFact } from '#runtime/facts';
import type { ReviewTask } from '../decider/decider.ts';
import type { Fetchers } from '../decider/deferred-facts.ts';
import type { LiveSources } from '../decider/fact-sources.ts';

/** A listing begins when no review has joined it for `PAUSE_MS`, or at the latest after `MOST_PAUSES` such pauses. */
const PAUSE_MS = 50;
const MOST_PAUSES = 20;

/** The reviews that one read answers. */
interface Batch {
  /** The look-ups that these reviews wait for, by the key of each need. */
  readonly needs: Map<string, ObjectNeed>;
  reviews: number;
  /** The latest deadline of its reviews, in milliseconds since the epoch. */
  deadline: number;
}

/** The results of one read, by the key of each need. A list is JSON text, which goes to a thread faster. */
type SharedFacts = ReadonlyMap<string, Fact<string>>;

/** The reads of one listing, which go one after the other. */
interface Queue {
  /** The result of the newest read. */
  newestRead: Promise<SharedFacts>;
  /** The batch of the newest read, until that begins. */
  openBatch?: Batch | undefined;
  /** The bytes that all its reads have received. */
  received: number;
}

/** Opens the cluster's API for one read. `onData` gets the size of each part of a response. */
type OpenSource = (deadline: number, onData: (bytes: number) => void) => FactSource;

/** The fetcher for one review, whose `deadline` is in milliseconds since the epoch; `undefined` without live facts. */
export type SharedLookups = (task: ReviewTask, deadline: number) => Fetchers['objects'];

/** Creates the batching for one server. `sources` is absent if the server cannot ask clusters. */
export function sharedLookups(sources: LiveSources | undefined): SharedLookups {
  /** By cluster and `listingKey`. A queue is deleted when a read ends and no further batch waits. */
  const queues = new Map<string, Queue>();

  /** Adds a need to the batch that has not begun yet, or opens one behind the read under way. */
  const join = (key: string, need: ObjectNeed, deadline: number, open: OpenSource): Queue => {
    const queue: Queue = queues.get(key) ?? { newestRead: Promise.resolve(new Map()), received: 0 };
    queues.set(key, queue);
    if (!queue.openBatch) {
      queue.openBatch = { needs: new Map(), reviews: 0, deadline };
      queue.newestRead = readNext(queue, queue.openBatch, need.verb, open).finally(() => {
        if (!queue.openBatch) queues.delete(key);
      });
    }

    queue.openBatch.needs.set(need.key, need);
    queue.openBatch.reviews++;
    queue.openBatch.deadline = Math.max(queue.openBatch.deadline, deadline);
    return queue;
  };

  return ({ cluster, facts, probe }, deadline) => {
    const live = facts?.live;
    if (!sources || !live || probe) return undefined;
    const open: OpenSource = (end, onData) => sources(cluster, live, end, { onData });
    return (need) => factBefore(deadline, join(`${cluster} ${listingKey(need)}`, need, deadline, open), need);
  };
}

/** Waits for the queue's previous read, closes the batch, and reads its needs. Found lists become JSON texts. */
async function readNext(queue: Queue, batch: Batch, verb: ObjectNeed['verb'], open: OpenSource): Promise<SharedFacts> {
  // This line runs before `join` stores the new promise, so `newestRead` is still the previous read.
  await Promise.allSettled([queue.newestRead]);
  if (verb === 'list') await gather(batch);
  queue.openBatch = undefined;

  const source = open(batch.deadline, (bytes) => {
    queue.received += bytes;
  });
  const needs = [...batch.needs.values()];

  try {
    const { objects = [] } = await source.answer({
      kind: 'needs',
      namespaces: [],
      params: [],
      access: [],
      objects: needs,
    });
    return new Map(
      [...objects].map(([key, fact]) => [
        key,
        fact.kind === 'found' ? { kind: 'found', value: stringifyJson(fact.value) } : fact,
      ]),
    );
  } catch (error) {
    return new Map(needs.map(({ key }) => [key, unknownFact(error)]));
  }
}

/** Waits while further reviews keep joining the batch. */
async function gather(batch: Batch): Promise<void> {
  let reviewsBeforePause = 0;
  for (let pauses = 0; pauses < MOST_PAUSES && reviewsBeforePause < batch.reviews; pauses++) {
    reviewsBeforePause = batch.reviews;
    await sleep(PAUSE_MS);
  }
}

/**
 * Waits for a need's fact from the queue's newest read, so call it right after `join`. If the review's deadline comes
 * first, the fact is unknown. It then counts as too large, which denies, if the queue has received `LONG_LISTING_BYTES`
 * meanwhile.
 */
function factBefore(deadline: number, queue: Queue, need: ObjectNeed): Promise<Fact<string>> {
  const { newestRead, received } = queue;
  const message = `the API of the cluster has not answered the look-up of ${need.resource} in time`;
  const late = (): Fact<string> =>
    queue.received - received >= LONG_LISTING_BYTES ? unknownFact(tooSlow(need)) : { kind: 'unknown', message };
  const fact = newestRead.then((facts) => facts.get(need.key) ?? late());
  return orAfter(deadline - Date.now(), fact, late);
}

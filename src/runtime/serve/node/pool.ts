/**
 * The decider of the Node server. Most reviews need less work than a trip to another thread, so the main thread tries
 * each under a small budget. Worker threads get those that are large or exceed it, and help with a backlog. So a review
 * that computes for long delays neither the server nor other clusters.
 */

import { orAfter } from '#runtime/facts';
import { registryFetch } from '#runtime/http-client/registry-fetch.ts';
import type { Credentials } from '#runtime/images';
import { reject } from '#runtime/review';
import type { ReviewAnswer } from '../decide/answer-review.ts';
import { createDecider, type Decider, type ReviewTask } from '../decide/decider.ts';
import { FETCH_SHARE, withDeferredFacts } from '../decide/deferred-facts.ts';
import { idsOf, liveSources } from '../decide/fact-sources.ts';
import { clusterApi } from './cluster-api.ts';
import type { QueueTicket } from './fair-queue.ts';
import { readLimits, sizeFor } from './limits.ts';
import { overloadDetector } from './overload.ts';
import { sharedLookups } from './shared-lookups.ts';
import type { Thread } from './thread-client.ts';
import { createThreads, timeLeft, type Unfinished } from './threads.ts';
import { createTurns } from './turns.ts';

export interface PoolOptions {
  /** The built module of `thread.ts`. */
  readonly thread: URL;
  /** Number of worker threads; by default it follows the limits of the container. */
  readonly threads?: number | undefined;
  /** The private key for tokens of clusters, in PEM. Without it no cluster is asked for facts. */
  readonly unsealingKey?: string | undefined;
  /** Logins for registries. Only the main thread gets them. */
  readonly credentials?: Credentials;
  /** Replaces `overloadDetector` in tests. */
  readonly isOverloaded?: () => boolean;
}

export interface Pool extends Decider {
  close(): Promise<void>;
}

/** The steps that a review may take in the main thread: about 3 ms. */
const QUICK_STEPS = 300_000;
/** Parsing is not counted work, so a review with more characters goes to a thread first. */
const QUICK_LENGTH = 128 * 1024;
/** When no thread has answered in time, the main thread still tries a review of up to this length. */
const LAST_TRY_LENGTH = 2 * 1024 * 1024;
/** When more reviews than this wait for the main thread, the worker threads help. */
const BACKLOG = 32;
/**
 * Threads have a low priority. When one has not helped after this time, the cores are busy, and the main thread tries
 * too.
 */
const HEDGE_MS = 250;
const CHECK_MS = 30_000;

const UNFINISHED: Readonly<Record<Unfinished, ReviewAnswer>> = {
  late: { rejection: reject(504, 'the deadline of the request has passed') },
  shed: { rejection: reject(429, 'the server has more requests than it can decide', 1) },
};

/** Starts the threads. */
export function createPool(options: PoolOptions): Pool {
  const { threads: suggested, memoryBytes } = sizeFor(readLimits());
  const { thread: file, threads: size = suggested, unsealingKey, isOverloaded = overloadDetector() } = options;

  const keys = unsealingKey === undefined ? {} : { connectApi: clusterApi(unsealingKey), unsealingKey };
  const local = createDecider({
    ...keys,
    memoryBytes,
    credentials: options.credentials,
    sharesRequests: true,
    registryFetch,
  });

  const threads = createThreads(file, size, { unsealingKey, memoryBytes: memoryBytes / 2 / size });
  const lookups = sharedLookups(keys.connectApi && liveSources(keys.connectApi, Date.now));
  const turns = createTurns();

  /** The number of reviews that are in worker threads only because of a backlog. */
  let helping = 0;
  /**
   * By cluster: how many of its reviews are in threads because they exceeded the main thread's budget. With many,
   * further tries in the main thread would only delay other clusters.
   */
  const slow = new Map<string, number>();
  const slowOf = ({ cluster }: ReviewTask): number => slow.get(cluster) ?? 0;

  /** Sends a bundle or a snapshot to a thread, unless it has it. Threads get each only when they first need it. */
  const send = async (thread: Thread, method: 'loadBundle' | 'loadFacts', id = ''): Promise<void> => {
    const bytes = local.bytesOf(id);
    if (!bytes || thread.loaded.has(id)) return;
    await thread.call(method, [id, bytes]);
    thread.loaded.add(id);
  };

  const inThread = (task: ReviewTask, waiting: QueueTicket): Promise<ReviewAnswer | Unfinished> =>
    threads.run(waiting, async (thread, onWait) => {
      await send(thread, 'loadBundle', task.digest);
      for (const id of idsOf(task.facts)) await send(thread, 'loadFacts', id);
      // Do not stop at the first denial here, even in an overload. Where the work can run out, the order of the
      // policies decides the verdict, so it must be the usual one.
      const whole = { ...task, stopsAtDenial: false, budgetMs: timeLeft(waiting) };
      const answered = (await thread.call('decide', [whole], onWait)) as ReviewAnswer;
      if (answered.snapshotUse?.isEvicted) for (const id of idsOf(task.facts)) thread.loaded.delete(id);
      return answered;
    });

  const inMain = (task: ReviewTask, waiting: QueueTicket): Promise<ReviewAnswer | 'shed'> =>
    turns.run(waiting, () => local.decide({ maxSteps: QUICK_STEPS, ...task, budgetMs: timeLeft(waiting) }));

  /** Tries the main thread, and a worker if the budget runs out. A denial from the first try is never lost. */
  const mainFirst = async (task: ReviewTask, waiting: QueueTicket): Promise<ReviewAnswer | Unfinished> => {
    const quick = await inMain(task, waiting);
    if (quick === 'shed' || !quick.isCutShort) return quick;
    slow.set(task.cluster, slowOf(task) + 1);
    const whole = await inThread(task, waiting).finally(() => slow.set(task.cluster, slowOf(task) - 1));
    return isDenial(quick) && !isDenial(whole) ? quick : whole;
  };

  /** Tries a worker. If none answers in time, it tries the main thread, unless the review is too long for that. */
  const threadFirst = async (task: ReviewTask, waiting: QueueTicket): Promise<ReviewAnswer | Unfinished> => {
    const whole = await inThread(task, waiting);
    if (typeof whole !== 'string' || task.text.length > LAST_TRY_LENGTH) return whole;
    const quick = await inMain(task, waiting);
    return quick !== 'shed' && (!quick.isCutShort || isDenial(quick)) ? quick : whole;
  };

  /** Gives a review to a worker, and also to the main thread if the worker has not answered after `HEDGE_MS`. */
  const hedged = async (task: ReviewTask, waiting: QueueTicket): Promise<ReviewAnswer | Unfinished> => {
    helping += 1;
    const helped = inThread(task, waiting).finally(() => {
      helping -= 1;
    });
    const early = await orAfter<ReviewAnswer | Unfinished | 'late'>(HEDGE_MS, helped, () => 'late');
    return typeof early === 'string' ? mainFirst(task, waiting) : early;
  };

  /** Chooses where a review is tried first, by its size, its cluster's slow reviews, and the backlog. */
  const route = (task: ReviewTask, waiting: QueueTicket): Promise<ReviewAnswer | Unfinished> => {
    if (task.probe && task.text.length <= QUICK_LENGTH) return mainFirst(task, waiting);
    if (task.text.length > QUICK_LENGTH || slowOf(task) >= size) return threadFirst(task, waiting);
    if (turns.backlog() <= BACKLOG || helping >= 2 * size) return mainFirst(task, waiting);
    return hedged(task, waiting);
  };

  return {
    memoryBytes,
    loadBundle: local.loadBundle,
    loadFacts: local.loadFacts,
    onCacheMiss: local.onCacheMiss,

    async checkBundle(digest) {
      const unfinished = await threads.run(waitingFor('', CHECK_MS), async (thread) => {
        await send(thread, 'loadBundle', digest);
        await thread.call('checkBundle', [digest]);
      });
      if (unfinished) throw new Error(`no thread has checked the bundle ${digest} in time`);
    },

    retain(ids) {
      local.retain(ids);
      threads.retain(ids);
    },

    async decide(task) {
      const stopsAtDenial = isOverloaded();
      const waiting = waitingFor(task.cluster, task.budgetMs);
      const deadline = Date.now() + task.budgetMs * FETCH_SHARE;
      const fetchers = { images: local.images.source(deadline).fetch, objects: lookups(task, deadline) };

      const answered = await withDeferredFacts(task.text, fetchers, async (fetched) => {
        const routed = await route({ stopsAtDenial, fetched, ...task }, { ...waiting, since: performance.now() });
        return typeof routed === 'string' ? UNFINISHED[routed] : routed;
      });

      const { subject } = answered;
      return stopsAtDenial && subject ? { ...answered, subject: { overloaded: true, ...subject } } : answered;
    },

    close: threads.close,
  };
}

function waitingFor(cluster: string, budgetMs: number): QueueTicket {
  const since = performance.now();
  return { cluster, since, deadline: since + budgetMs };
}

/** Whether a policy denies. That holds whatever the policies would say that were cut short. */
function isDenial(answered: ReviewAnswer | Unfinished): boolean {
  return typeof answered !== 'string' && answered.subject?.allowed === false;
}

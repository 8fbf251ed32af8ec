/**
 * The decider of the Node server. Most reviews need less work than a trip to another thread, so the main thread tries
 * each under a small budget. Worker threads get those that are large or exceed it, and help with a backlog. So a review
 * that computes for long delays neither the server nor other clusters.
 */

import { reject } from '#runtime/admission';
import { registryFetch } from '#runtime/http-client/registry-fetch.ts';
import type { RegistryCredentials } from '#runtime/images';
import { errorAnswer, type ReviewAnswer } from '../decider/answer.ts';
import { createDecider, type Decider, type LocalDecider, type PoolTask, type ReviewTask } from '../decider/decider.ts';
import { type AnswerOrDeferral, FETCH_SHARE, withDeferredFacts } from '../decider/deferred-facts.ts';
import { liveSources, snapshotIdsOf } from '../decider/fact-sources.ts';
import { clusterApi } from './cluster-api.ts';
import type { QueueTicket } from './fair-queue.ts';
import { readLimits, sizeFor } from './limits.ts';
import { overloadDetector } from './overload.ts';
import { createPlacement, type TryReview } from './placement.ts';
import { sharedLookups } from './shared-lookups.ts';
import type { Thread } from './thread-client.ts';
import { createThreads, type Threads, timeLeft, type UnfinishedReason } from './threads.ts';
import { createTurns, type Turns } from './turns.ts';

export interface PoolOptions {
  /** The built module of `thread.ts`. */
  readonly thread: URL;
  /** Number of worker threads; by default it follows the limits of the container. */
  readonly threads?: number | undefined;
  /** The private key for tokens of clusters, in PEM. Without it no cluster is asked for facts. */
  readonly unsealingKey?: string | undefined;
  /** Logins for registries. Only the main thread gets them. */
  readonly credentials?: RegistryCredentials;
  /** Replaces `overloadDetector` in tests. */
  readonly isOverloaded?: () => boolean;
}

export interface Pool extends Decider {
  close(): Promise<void>;
}

/** What all reviews of a pool share. */
interface PoolParts {
  /** The decider of the main thread. Only it calls registries. */
  readonly local: LocalDecider;
  readonly lookups: ReturnType<typeof sharedLookups>;
  readonly place: TryReview;
  readonly isOverloaded: () => boolean;
}

/** The steps that a review may take in the main thread: about 3 ms. */
const QUICK_STEPS = 300_000;
/** How long the check of a bundle may take, with its wait for a free thread. */
const CHECK_MS = 30_000;

/** The answer to a review that no thread has decided, by the reason. */
const UNFINISHED: Readonly<Record<UnfinishedReason, ReviewAnswer>> = {
  late: errorAnswer(reject(504, 'the deadline of the request has passed')),
  shed: errorAnswer(reject(429, 'the server has more requests than it can decide', 1)),
};

/**
 * Starts the worker threads, and returns a decider that shares reviews between them and the main thread. The threads
 * run until `close`.
 *
 * Bundles and snapshots are loaded into the main thread only, and a worker gets each when it first needs it. The main
 * thread's decider has the budget `memoryBytes`. On top of that, the workers together get half of `memoryBytes`, in
 * equal shares. So the pool may use 1.5 times that budget.
 */
export function createPool(options: PoolOptions): Pool {
  const { threads: suggested, memoryBytes } = sizeFor(readLimits());
  const { thread: file, threads: size = suggested, unsealingKey, isOverloaded = overloadDetector() } = options;

  const connectApi = unsealingKey === undefined ? undefined : clusterApi(unsealingKey);
  const local = createDecider({
    ...(connectApi && { live: liveSources(connectApi, Date.now) }),
    ...(unsealingKey !== undefined && { unsealingKey }),
    memoryBytes,
    credentials: options.credentials,
    sharesRequests: true,
    registryFetch,
  });

  const threads = createThreads(file, size, { unsealingKey, memoryBytes: memoryBytes / 2 / size });
  const lookups = sharedLookups(connectApi && liveSources(connectApi, Date.now));
  const turns = createTurns();
  const place = createPlacement({
    inMain: (task, ticket) => decideInMain(local, turns, task, ticket),
    inThread: (task, ticket) => decideInThread(local, threads, task, ticket),
    backlog: turns.backlog,
    size,
  });

  const parts: PoolParts = { local, lookups, place, isOverloaded };
  return {
    memoryBytes,
    loadBundle: local.loadBundle,
    loadFacts: local.loadFacts,
    verifiesImages: local.verifiesImages,
    mayEnforce: local.mayEnforce,
    onCacheMiss: local.onCacheMiss,
    checkBundle: (digest) => checkInThread(local, threads, digest),
    retain(ids) {
      local.retain(ids);
      threads.retain(ids);
    },
    decide: (task) => decideInPool(parts, task),
    close: threads.close,
  };
}

/**
 * Answers one review or probe. Whichever thread decides it, the main thread fetches what it needs from registries and
 * by live look-ups, and the review is then placed and decided again with those answers.
 *
 * A review that no thread decides in time resolves to a rejection with status 429 or 504. In an overload, the main
 * thread stops at the first denial, and the answer has `isOverloaded`.
 */
async function decideInPool(
  { local, lookups, place, isOverloaded }: PoolParts,
  task: ReviewTask,
): Promise<ReviewAnswer> {
  const stopsAtDenial = isOverloaded();
  const ticket = ticketFor(task.cluster, task.budgetMs);
  const deadline = Date.now() + task.budgetMs * FETCH_SHARE;
  const fetchers = { images: local.images.source(deadline, task.images).fetch, objects: lookups(task, deadline) };

  const answer = await withDeferredFacts(task.text, fetchers, async (fetched) => {
    const placed = await place({ stopsAtDenial, fetched, ...task }, { ...ticket, since: performance.now() });
    return typeof placed === 'string' ? UNFINISHED[placed] : placed;
  });

  return stopsAtDenial && answer.findings ? { isOverloaded: true, ...answer } : answer;
}

/**
 * Decides a review in the main thread when its cluster has the turn, within `QUICK_STEPS` unless the task has its own
 * limit. Resolves to `shed` if the turn does not come in time.
 */
function decideInMain(
  local: LocalDecider,
  turns: Turns,
  task: PoolTask,
  ticket: QueueTicket,
): Promise<AnswerOrDeferral | 'shed'> {
  return turns.run(ticket, () => local.decideOrDefer({ maxSteps: QUICK_STEPS, ...task, budgetMs: timeLeft(ticket) }));
}

/**
 * Decides a review in the next free worker thread, after sending it the bundle and the snapshots that it lacks. If the
 * thread has evicted a snapshot, the answer says so, and the next review there sends the snapshots again.
 */
function decideInThread(
  local: LocalDecider,
  threads: Threads,
  task: PoolTask,
  ticket: QueueTicket,
): Promise<AnswerOrDeferral | UnfinishedReason> {
  return threads.run(ticket, async (thread, onWait) => {
    await sendToThread(local, thread, 'loadBundle', task.digest);
    for (const id of snapshotIdsOf(task.facts)) await sendToThread(local, thread, 'loadFacts', id);

    // Do not stop at the first denial here, even in an overload. Where the work can run out, the order of the
    // policies decides the verdict, so it must be the usual one.
    const threadTask = { ...task, stopsAtDenial: false, budgetMs: timeLeft(ticket) };
    const answer = (await thread.call('decideOrDefer', [threadTask], onWait)) as AnswerOrDeferral;
    if (answer.snapshotUse?.isEvicted) for (const id of snapshotIdsOf(task.facts)) thread.loaded.delete(id);
    return answer;
  });
}

/**
 * Loads all policies of a bundle in a worker thread, so that reviews in the main thread do not wait for that. Rejects
 * if a part of the bundle cannot run, or if no thread has finished within `CHECK_MS`.
 */
async function checkInThread(local: LocalDecider, threads: Threads, digest: string): Promise<void> {
  const unfinished = await threads.run(ticketFor('', CHECK_MS), async (thread) => {
    await sendToThread(local, thread, 'loadBundle', digest);
    await thread.call('checkBundle', [digest]);
  });
  if (unfinished) throw new Error(`no thread has checked the bundle ${digest} in time`);
}

/**
 * Sends a bundle or a snapshot from the main thread's cache to a worker, unless the worker has it. It also sends
 * nothing if the main thread has evicted it.
 */
async function sendToThread(
  local: LocalDecider,
  thread: Thread,
  method: 'loadBundle' | 'loadFacts',
  id = '',
): Promise<void> {
  const bytes = local.bytesOf(id);
  if (!bytes || thread.loaded.has(id)) return;
  await thread.call(method, [id, bytes]);
  thread.loaded.add(id);
}

/** Returns a ticket for a cluster's queue, with a deadline `budgetMs` from now by the clock of `performance.now`. */
function ticketFor(cluster: string, budgetMs: number): QueueTicket {
  const since = performance.now();
  return { cluster, since, deadline: since + budgetMs };
}

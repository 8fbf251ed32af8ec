/**
 * Chooses where the pool tries a review: in the main thread, in a worker thread, or in one after the other. Lengths are
 * characters of the request's body.
 *
 * The main thread is quickest, but allows a review only a few milliseconds of work, and marks one that needs more as
 * `isCutShort`. In place of an answer, a try can give a string: `shed` if it never got its turn, and `late` if its
 * thread did not answer in time. `pool.ts` makes HTTP errors of those.
 */
import { orAfter } from '#runtime/facts';
import type { PoolTask } from '../decider/decider.ts';
import type { AnswerOrDeferral } from '../decider/deferred-facts.ts';
import type { QueueTicket } from './fair-queue.ts';
import type { UnfinishedReason } from './threads.ts';

/** Decides a review, or says why that was not done in time. The ticket's times are those of `performance.now`. */
export type TryReview = (task: PoolTask, ticket: QueueTicket) => Promise<AnswerOrDeferral | UnfinishedReason>;

interface Places {
  /** Decides in the main thread under a small budget. If that runs out, the answer has `isCutShort`. */
  readonly inMain: (task: PoolTask, ticket: QueueTicket) => Promise<AnswerOrDeferral | 'shed'>;
  /** Decides in a worker thread, with the whole budget. */
  readonly inThread: TryReview;
  /** Returns the number of reviews that wait for the main thread. */
  readonly backlog: () => number;
  /** The number of worker threads. */
  readonly size: number;
}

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
/** The most reviews of a backlog that run in or wait for each worker thread. */
const HEDGED_PER_THREAD = 2;

/**
 * Returns the function that chooses where a review is tried first, by its length, its cluster's slow reviews and the
 * backlog, and that tries the other place if the first gives no whole answer.
 *
 * A review can be decided more than once, also in two threads at the same time, and only one answer is used. All tries
 * share the ticket's deadline.
 */
export function createPlacement({ inMain, inThread, backlog, size }: Places): TryReview {
  /** The number of reviews that are in worker threads only because of a backlog. */
  let hedgedReviews = 0;
  /**
   * By cluster: how many of its reviews are in threads because they exceeded the main thread's budget. With many,
   * further tries in the main thread would only delay other clusters.
   */
  const slowReviews = new Map<string, number>();
  const slowReviewsOf = ({ cluster }: PoolTask): number => slowReviews.get(cluster) ?? 0;

  /** Tries the main thread, and a worker if the budget runs out. A denial from the first try is never lost. */
  const mainFirst: TryReview = async (task, ticket) => {
    const mainAnswer = await inMain(task, ticket);
    if (mainAnswer === 'shed' || !mainAnswer.isCutShort) return mainAnswer;

    slowReviews.set(task.cluster, slowReviewsOf(task) + 1);
    try {
      const threadAnswer = await inThread(task, ticket);
      return isPolicyDenial(mainAnswer) && !isPolicyDenial(threadAnswer) ? mainAnswer : threadAnswer;
    } catch (error) {
      // An error in place of the denial would admit the request at a webhook that fails open.
      if (isPolicyDenial(mainAnswer)) return mainAnswer;
      throw error;
    } finally {
      slowReviews.set(task.cluster, slowReviewsOf(task) - 1);
    }
  };

  /**
   * Tries a worker. If none answers in time, it tries the main thread, unless the review is too long for that. There a
   * review may still start shortly after its deadline (`GRACE_MS` in turns.ts).
   */
  const threadFirst: TryReview = async (task, ticket) => {
    const threadAnswer = await inThread(task, ticket);
    if (typeof threadAnswer !== 'string' || task.text.length > LAST_TRY_LENGTH) return threadAnswer;

    const mainAnswer = await inMain(task, ticket);
    if (mainAnswer === 'shed') return threadAnswer;
    return !mainAnswer.isCutShort || isPolicyDenial(mainAnswer) ? mainAnswer : threadAnswer;
  };

  /** Gives a review to a worker, and also to the main thread if the worker has not answered after `HEDGE_MS`. */
  const hedged: TryReview = async (task, ticket) => {
    hedgedReviews += 1;
    const threadTry = inThread(task, ticket).finally(() => {
      hedgedReviews -= 1;
    });
    const early = await orAfter<AnswerOrDeferral | UnfinishedReason | 'late'>(HEDGE_MS, threadTry, () => 'late');
    // After `HEDGE_MS` the worker goes on, but its answer is not used.
    return typeof early === 'string' ? mainFirst(task, ticket) : early;
  };

  return (task, ticket) => {
    if (task.text.length > QUICK_LENGTH) return threadFirst(task, ticket);

    // A probe warms up the policies where it runs, and most reviews run in the main thread.
    if (task.probe) return mainFirst(task, ticket);
    if (slowReviewsOf(task) >= size) return threadFirst(task, ticket);

    const shouldThreadsHelp = backlog() > BACKLOG && hedgedReviews < HEDGED_PER_THREAD * size;
    return shouldThreadsHelp ? hedged(task, ticket) : mainFirst(task, ticket);
  };
}

/** Whether a policy denies. That holds whatever the policies would say that were cut short. */
function isPolicyDenial(answer: AnswerOrDeferral | UnfinishedReason): boolean {
  return typeof answer !== 'string' && answer.kind === 'denied';
}

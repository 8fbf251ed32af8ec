/**
 * Chooses where the pool tries a review: in the main thread, in a worker thread, or in one after the other. Lengths are
 * characters of the request's body.
 */
import { orAfter } from '#runtime/facts';
import type { ReviewAnswer } from '../decide/answer-review.ts';
import type { ReviewTask } from '../decide/decider.ts';
import type { QueueTicket } from './fair-queue.ts';
import type { Unfinished } from './threads.ts';

/** Decides a review, or says why that was not done in time. The ticket's times are those of `performance.now`. */
export type TryReview = (task: ReviewTask, waiting: QueueTicket) => Promise<ReviewAnswer | Unfinished>;

interface Places {
  /** Decides in the main thread under a small budget. If that runs out, the answer has `isCutShort`. */
  readonly inMain: (task: ReviewTask, waiting: QueueTicket) => Promise<ReviewAnswer | 'shed'>;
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

/**
 * Returns the function that chooses where a review is tried first, by its length, its cluster's slow reviews and the
 * backlog, and that tries the other place if the first gives no whole answer.
 *
 * A review can be decided more than once, also in two threads at the same time, and only one answer is used. All tries
 * share the ticket's deadline.
 */
export function createPlacement({ inMain, inThread, backlog, size }: Places): TryReview {
  /** The number of reviews that are in worker threads only because of a backlog. */
  let helping = 0;
  /**
   * By cluster: how many of its reviews are in threads because they exceeded the main thread's budget. With many,
   * further tries in the main thread would only delay other clusters.
   */
  const slow = new Map<string, number>();
  const slowOf = ({ cluster }: ReviewTask): number => slow.get(cluster) ?? 0;

  /** Tries the main thread, and a worker if the budget runs out. A denial from the first try is never lost. */
  const mainFirst: TryReview = async (task, waiting) => {
    const quick = await inMain(task, waiting);
    if (quick === 'shed' || !quick.isCutShort) return quick;

    slow.set(task.cluster, slowOf(task) + 1);
    try {
      const whole = await inThread(task, waiting);
      return isDenial(quick) && !isDenial(whole) ? quick : whole;
    } catch (error) {
      // An error in place of the denial would admit the request at a webhook that fails open.
      if (isDenial(quick)) return quick;
      throw error;
    } finally {
      slow.set(task.cluster, slowOf(task) - 1);
    }
  };

  /** Tries a worker. If none answers in time, it tries the main thread, unless the review is too long for that. */
  const threadFirst: TryReview = async (task, waiting) => {
    const whole = await inThread(task, waiting);
    if (typeof whole !== 'string' || task.text.length > LAST_TRY_LENGTH) return whole;

    const quick = await inMain(task, waiting);
    return quick !== 'shed' && (!quick.isCutShort || isDenial(quick)) ? quick : whole;
  };

  /** Gives a review to a worker, and also to the main thread if the worker has not answered after `HEDGE_MS`. */
  const hedged: TryReview = async (task, waiting) => {
    helping += 1;
    const helped = inThread(task, waiting).finally(() => {
      helping -= 1;
    });
    const early = await orAfter<ReviewAnswer | Unfinished | 'late'>(HEDGE_MS, helped, () => 'late');
    return typeof early === 'string' ? mainFirst(task, waiting) : early;
  };

  return (task, waiting) => {
    if (task.probe && task.text.length <= QUICK_LENGTH) return mainFirst(task, waiting);
    if (task.text.length > QUICK_LENGTH || slowOf(task) >= size) return threadFirst(task, waiting);
    if (backlog() <= BACKLOG || helping >= 2 * size) return mainFirst(task, waiting);
    return hedged(task, waiting);
  };
}

/** Whether a policy denies. That holds whatever the policies would say that were cut short. */
function isDenial(answered: ReviewAnswer | Unfinished): boolean {
  return typeof answered !== 'string' && answered.subject?.allowed === false;
}

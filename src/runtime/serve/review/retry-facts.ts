/** A snapshot follows its cluster by a second or two. A review that misses a fact in it waits for the next one. */

import type { Clusters } from '../clusters/clusters.ts';
import { FACTS_RETRY_MS } from '../clusters/refresh.ts';
import type { ReviewAnswer } from '../decide/answer-review.ts';
import type { Decider, ReviewTask } from '../decide/decider.ts';
import type { AppOptions } from '../options.ts';
import type { PlatformLimits } from '../platform.ts';

/** When no snapshot has come by then, no sender is running. */
const LONGEST_WAIT_MS = 4_000;
/** What is left of the deadline to decide again. */
const RESERVE_MS = 300;

const timer = (milliseconds: number): Promise<unknown> => new Promise((resolve) => setTimeout(resolve, milliseconds));

/** Decides a review, and again with each newer snapshot as long as a fact is missing and time is left. `maxReads` are spread over that time. */
export async function decideWithFreshFacts(
  decider: Decider,
  clusters: Clusters,
  task: ReviewTask,
  now: () => number,
  {
    maxSnapshotReads: maxReads = Number.POSITIVE_INFINITY,
    sleep = timer,
  }: Pick<AppOptions, 'sleep'> & PlatformLimits = {},
): Promise<ReviewAnswer> {
  const since = now();
  const deadline = since + task.budgetMs;
  let answered = await decider.decide(task);
  let id = task.facts?.id;
  const waitMs = Math.min(LONGEST_WAIT_MS, longestWaitMs(answered, task.budgetMs));
  const pauseMs = Math.max(FACTS_RETRY_MS, waitMs / maxReads);
  for (let reads = 0; answered.miss && reads < maxReads && reads * pauseMs <= LONGEST_WAIT_MS; reads++) {
    const waited = reads * pauseMs;
    const leftMs = (): number => longestWaitMs(answered, task.budgetMs) - Math.max(waited, now() - since);
    if (leftMs() <= 0) break;
    const isEvicted = answered.miss === 'evicted';
    const facts = await clusters.rereadFacts(task.cluster, leftMs(), isEvicted);
    if (facts && (isEvicted || facts.id !== id)) {
      id = facts.id;
      const again = await decider.decide({ ...task, facts, since, budgetMs: deadline - now() });
      // A verdict is not given up for a run that had too little time.
      if (!isVerdict(again) && isVerdict(answered)) break;
      answered = again;
    }
    const isComing =
      answered.miss === 'expected' ||
      (answered.miss === 'behind' && answered.subject?.allowed === false) ||
      (answered.miss === 'evicted' && !facts?.failure);
    if (!isComing || leftMs() <= 0) break;
    await sleep(Math.min(pauseMs, leftMs()));
  }
  return answered;
}

/**
 * From the arrival of the review. Waiting can turn a denial into an admission, as for an Ingress whose predecessor was deleted a moment
 * ago. But most denials stay, and a webhook that fails open admits the violator if the answer comes too late. So a denial leaves half of
 * the time for the network, and waits no longer than the sender needs for a change.
 */
function longestWaitMs(
  { miss, subject, snapshotDelayMs = Number.POSITIVE_INFINITY }: ReviewAnswer,
  budgetMs: number,
): number {
  if (subject?.allowed !== false || miss === 'evicted') return budgetMs - RESERVE_MS;
  // One more read must begin after the sender's delay. An object that is `expected` can be created after the review has come.
  return Math.min(budgetMs / 2, miss === 'behind' ? snapshotDelayMs + 2 * FACTS_RETRY_MS : Number.POSITIVE_INFINITY);
}

function isVerdict({ body, subject }: ReviewAnswer): boolean {
  return body !== undefined && subject?.undecided === undefined;
}

/**
 * The step of a review that calls the decider, and calls it again if a newer snapshot can change the answer.
 *
 * A snapshot is the copy of a cluster's facts that its sender, postern's Pod in the cluster, writes into the store. It
 * lags behind the cluster by a second or two. Two rules make up for that:
 *
 * 1. A review that reads the snapshot asks the store for a newer one, unless this instance did within the last second.
 * 2. A denial that rests on a fact waits for the next snapshot, and so does a request whose namespace the snapshot
 *    lacks. One `kubectl apply` may have labelled a namespace, and then created the Pod that this label allows.
 */
import type { SnapshotRead } from '../clusters/refresh.ts';
import { decisionBudgetMs } from '../deadline.ts';
import { deniesRequest, type ReviewAnswer } from '../decider/answer.ts';
import type { ReviewTask } from '../decider/decider.ts';
import type { FactsReference } from '../decider/fact-sources.ts';
import type { Instance } from '../instance.ts';
import { type SnapshotWait, waitAtCaller } from './repeat-call.ts';
import type { WebhookCall } from './webhook-call.ts';

/**
 * An admission relies on a read of the store up to this old. With the sender's pause of a second, a stricter label or
 * param then counts within three.
 */
export const RECHECK_MS = 1_000;
/** The same age for any other answer, and the usual pause between two reads of a review that waits. */
const POLL_MS = 200;
/** The longest wait for the next snapshot. A sender that works needs less, however long the webhook's timeout is. */
const LONGEST_WAIT_MS = 4_000;

/** An answer with the task that gave it. `task.facts` names the snapshot that was used. */
export interface Attempt {
  readonly task: ReviewTask;
  readonly answer: ReviewAnswer;
}

/**
 * Decides a review, and again with a newer snapshot where the two rules above ask for that. On Lambda the answer can
 * instead tell the API server to call again (see `repeat-call.ts`). `known` is the task's answer, if that is at hand.
 */
export async function decideWithFreshFacts(
  instance: Instance,
  review: WebhookCall,
  task: ReviewTask,
  known?: ReviewAnswer,
): Promise<Attempt> {
  const first = { task, answer: known ?? (await instance.decider.decide(task)) };
  review.waits.add(first.answer.waited);
  if (!first.answer.snapshotUse) return first;

  const current = await review.waits.during('store', () => recheck(instance, review, first));
  if (!awaitsSnapshot(review, current)) return current;

  // Do not wait if a slow store has already used up the time for that.
  const wanted = waitOf(review, current);
  if (instance.now() >= review.arrivedAt + wanted.longestMs) return current;

  // On Lambda, the result can be an answer to send at once, in place of a time to wait until.
  const wait = await waitAtCaller(instance, review, current, wanted);
  if (!('until' in wait)) return { ...current, answer: wait };

  return review.waits.during('snapshot', () => pollUntil(instance, review, current, wait.until));
}

/**
 * Rule 1: asks the store for a newer snapshot, and decides again if there is one.
 *
 * A request that would pass waits for the store until its deadline, as it would in a new instance. A denial waits for a
 * third of the time that is left, and so does any review while the store is known not to answer.
 */
function recheck(instance: Instance, review: WebhookCall, attempt: Attempt): Promise<Attempt> {
  const leftMs = review.deadline - instance.now();

  return decideAgain(instance, review, attempt, {
    maxAgeMs: attempt.answer.kind === 'allowed' ? RECHECK_MS : POLL_MS,
    budgetMs: leftMs / 3,
    ...(!deniesRequest(attempt.answer) && { patientMs: leftMs }),
  });
}

/** Whether to read the snapshot again: it was evicted, or it predates the review and a newer one could help. */
function awaitsSnapshot({ arrivedAt }: WebhookCall, { answer: { snapshotUse } }: Attempt): boolean {
  const { isEvicted = false, awaited } = snapshotUse ?? {};
  return isEvicted || (awaited !== undefined && awaited.completeUntil < arrivedAt);
}

/**
 * Returns how long a review waits for the next snapshot, counted from its arrival.
 *
 * Most denials stay, and a webhook that fails open admits the violator if the answer comes too late. So a review leaves
 * half of its time for the network, and waits no longer than the sender needs for a change.
 */
function waitOf({ arrivedAt, deadline }: WebhookCall, { answer }: Attempt): SnapshotWait {
  const { delayMs = Number.POSITIVE_INFINITY } = answer.snapshotUse?.awaited ?? {};
  const longestMs = Math.min(LONGEST_WAIT_MS, (deadline - arrivedAt) / 2);

  // One more read must begin after the sender's delay.
  return { longestMs, neededMs: Math.min(longestMs, delayMs + 2 * POLL_MS) };
}

/**
 * Rule 2: polls the store and decides again, until the answer awaits no newer snapshot or the time `until` has come.
 * The reads that the platform allows are spread over that time.
 */
async function pollUntil(instance: Instance, review: WebhookCall, first: Attempt, until: number): Promise<Attempt> {
  const { now, platform, sleep } = instance;
  const { maxSnapshotReads = Number.POSITIVE_INFINITY } = platform.limits ?? {};
  // Counted, so that the wait also ends when the clock stands still or is set back. `recheck` has made one read.
  const waitMs = Math.min(until - now(), LONGEST_WAIT_MS);
  const reads = Math.min(maxSnapshotReads - 1, Math.ceil(waitMs / POLL_MS));

  let attempt = first;
  for (let readsLeft = reads; readsLeft > 0 && now() < until && awaitsSnapshot(review, attempt); readsLeft--) {
    await sleep(Math.min((until - now()) / readsLeft, LONGEST_WAIT_MS / reads));

    const budgetMs = Math.max(until - now(), POLL_MS);
    attempt = await decideAgain(instance, review, attempt, { maxAgeMs: POLL_MS / 2, budgetMs });
  }
  return attempt;
}

/** Reads the snapshot unless that was done within `maxAgeMs`, and decides again if it is another one. */
async function decideAgain(
  { clusters, decider, now }: Instance,
  { cluster, arrivedAt, deadline, waits }: WebhookCall,
  last: Attempt,
  limits: Omit<SnapshotRead, 'isEvicted' | 'arrivedAt'>,
): Promise<Attempt> {
  const isEvicted = last.answer.snapshotUse?.isEvicted === true;
  const facts = await clusters.recentFacts(cluster, { arrivedAt, isEvicted, ...limits });
  if (!facts || (facts === last.task.facts && !isEvicted)) return last;

  const task = { ...last.task, facts, budgetMs: decisionBudgetMs(deadline, now()) };

  // The same snapshot gives the same answer. Keep the new task, whose facts say when the store was last read.
  if (isSameSnapshot(facts, last.task.facts) && !isEvicted) return { task, answer: last.answer };

  const answer = await decider.decide(task);
  waits.add(answer.waited);

  // Keep the last verdict if the new run had too little time, or an overloaded server has shed it.
  const isUnfinished = !isVerdict(answer) && (now() >= deadline || !answer.snapshotUse);
  return isUnfinished && isVerdict(last.answer) ? last : { task, answer };
}

function isSameSnapshot(facts: FactsReference, other: FactsReference | undefined): boolean {
  return facts.id === other?.id && facts.isTooLarge === other?.isTooLarge;
}

/** Whether an answer admits or denies, whatever the webhook's fail mode is. */
function isVerdict(answer: ReviewAnswer): boolean {
  return answer.kind === 'allowed' || deniesRequest(answer);
}

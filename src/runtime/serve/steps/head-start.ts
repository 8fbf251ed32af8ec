/**
 * Keeps a slow store from taking the time of registries and live facts.
 *
 * A review whose cluster is due for a check waits for the store, for almost all of its time if need be. Meanwhile it
 * is decided by the revision that the instance holds. Nearly always the check finds the same revision, and that answer
 * counts. Otherwise it is dropped, and the review is decided again.
 */
import type { ClusterState } from '../clusters/state.ts';
import type { ReviewAnswer } from '../decider/answer.ts';
import type { Decider, ReviewTask } from '../decider/decider.ts';

/** A decision that began before the store had answered. */
export interface HeadStart {
  readonly task: ReviewTask;
  readonly answer: Promise<ReviewAnswer>;
}

/** Whether a decision by this bundle can wait for a registry or for the cluster's API. No other needs a head start. */
export function callsOut(decider: Decider, state: ClusterState, digest: string): boolean {
  return state.facts?.live !== undefined || decider.verifiesImages?.(digest) === true;
}

/** Begins a decision whose answer may never be awaited. */
export function beginHeadStart(decider: Decider, task: ReviewTask): HeadStart {
  const answer = decider.decide(task);
  answer.catch(() => undefined);
  return { task, answer };
}

/**
 * Returns the answer of the head start, if `task` would give the same one. That is not so for an answer that has read
 * the snapshot: the check can have brought a newer one, or the reason why there is none.
 */
export async function answerOfHeadStart(headStart: HeadStart, task: ReviewTask): Promise<ReviewAnswer | undefined> {
  if (inputsOf(headStart.task) !== inputsOf(task)) return undefined;

  const answer = await headStart.answer;
  return answer.snapshotUse ? undefined : answer;
}

/** All that the store contributes to a task, except for what only concerns the snapshot, as a string to compare. */
function inputsOf({
  text: _text,
  budgetMs: _budgetMs,
  images: _images,
  routings,
  facts,
  ...inputs
}: ReviewTask): string {
  return JSON.stringify([inputs, facts !== undefined, facts?.live, facts?.live && routings]);
}

/**
 * Keeps a slow store from taking the time of registries and live facts.
 *
 * A review whose cluster is due for a check waits for the store, for almost all of its time if need be. Meanwhile it
 * is decided by the revision that the instance holds. Nearly always the check finds the same revision, and that answer
 * counts. Otherwise it is dropped, and the review is decided again.
 */
import { jsonEquals } from '#engine/jsonpatch';
import { unbounded } from '#engine/values';
import { type ClusterState, servedAt } from '../clusters/state.ts';
import { decisionBudgetMs } from '../deadline.ts';
import type { ReviewAnswer } from '../decider/answer.ts';
import type { Decider, ReviewTask } from '../decider/decider.ts';
import type { Instance } from '../instance.ts';
import type { Revision } from './find-revision.ts';
import type { StepParts } from './step-parts.ts';
import { isProbe, type WebhookCall } from './webhook-call.ts';

/** A decision that began before the store had answered. */
export interface HeadStart {
  readonly task: ReviewTask;
  readonly answer: Promise<ReviewAnswer>;
}

/** Returns the revision that the instance holds for this caller, if a decision by it gains from a head start. */
export async function revisionForHeadStart(
  { instance, authenticator }: StepParts,
  review: WebhookCall,
): Promise<Revision | undefined> {
  const { clusters, decider, now, refreshSeconds } = instance;
  const state = clusters.peek(review.cluster);
  const serving = state?.serving?.get(review.routing);
  if (!state || !serving || isProbe(review)) return undefined;

  const served = servedAt(serving, now(), refreshSeconds * 1000);
  const mayBegin = callsOut(decider, state, served.digest) && (await authenticator.isAcceptedBy(state, review));
  return mayBegin ? { kind: 'revision', state, served } : undefined;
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

/** Waits for a head start. Returns its answer if that counts, and `task` with the time that is left then. */
export async function afterHeadStart(
  { now }: Instance,
  { deadline }: WebhookCall,
  headStart: HeadStart,
  task: ReviewTask,
): Promise<{ readonly task: ReviewTask; readonly earlyAnswer: ReviewAnswer | undefined }> {
  const earlyAnswer = await answerOfHeadStart(headStart, task);
  return { task: { ...task, budgetMs: decisionBudgetMs(deadline, now()) }, earlyAnswer };
}

/**
 * Returns the answer of the head start, if `task` would give the same one. That is not so for an answer that has read
 * the snapshot: the check can have brought a newer one, or the reason why there is none.
 */
export async function answerOfHeadStart(headStart: HeadStart, task: ReviewTask): Promise<ReviewAnswer | undefined> {
  if (!jsonEquals(inputsOf(headStart.task), inputsOf(task), unbounded())) return undefined;

  const answer = await headStart.answer;
  return answer.snapshotUse ? undefined : answer;
}

/** All that the store contributes to a task, except for what only concerns the snapshot. */
function inputsOf({
  text: _text,
  budgetMs: _budgetMs,
  images: _images,
  routings,
  facts,
  ...inputs
}: ReviewTask): object {
  return { inputs, hasFacts: facts !== undefined, live: facts?.live, routings: facts?.live && routings };
}

/**
 * Keeps a slow store from taking the time of registries and live facts.
 *
 * A review whose cluster is due for a check waits for the store, for almost all of its time if need be. Meanwhile it
 * is decided by the revision that the instance holds. Nearly always the check finds the same revision, and that answer
 * counts. Otherwise it is dropped, and the review is decided again.
 */
import { type ClusterState, servedAt } from '../clusters/state.ts';
import { decisionBudgetMs } from '../deadline.ts';
import { errorAnswer, type ReviewAnswer } from '../decider/answer.ts';
import type { Decider, ReviewTask } from '../decider/decider.ts';
import { answerForError } from './caught-error.ts';
import { findRevision, type NoRevision, type Revision } from './find-revision.ts';
import { reachVerdict } from './reach-verdict.ts';
import { readReviewBody } from './review-body.ts';
import { taskWithBody } from './review-task.ts';
import { shedIfUnfinished } from './shed.ts';
import type { StepParts } from './step-parts.ts';
import { type InBackground, isProbe, type ReviewResult, type WebhookCall } from './webhook-call.ts';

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

/**
 * Runs the steps of `answerPlainly` in `review-steps.ts`, but reads the body and begins to decide by `held` while the
 * first two steps wait for the store. If those refuse the caller or find no revision, that is the answer.
 */
export async function answerWithHeadStart(
  parts: StepParts,
  review: WebhookCall,
  held: Revision,
  inBackground: InBackground,
): Promise<ReviewResult> {
  const { instance, memory } = parts;
  const finding = authenticateAndFind(parts, review).catch((error) => answerForError(instance, error));

  const outcome = await memory.reserving(review, async () => {
    const body = await readReviewBody(instance, review, memory.isCrowded);
    if (body.kind !== 'text') return body;

    const headStart = beginHeadStart(instance.decider, taskWithBody(instance, review, held, body.text));
    const revision = await finding;
    if (revision.kind !== 'revision') return revision;

    const untimedTask = taskWithBody(instance, review, revision, body.text, headStart.task.images);
    const earlyAnswer = await answerOfHeadStart(headStart, untimedTask);

    // Waiting for a head start that does not count has used some of the time.
    const task = { ...untimedTask, budgetMs: decisionBudgetMs(review.deadline, instance.now()) };
    return reachVerdict(instance, review, { revision, task, inBackground, earlyAnswer });
  });

  const revision = await finding;
  if (revision.kind !== 'revision') return revision;

  const answer = await shedIfUnfinished(instance, review, revision, outcome);
  return { served: revision.served, ...answer };
}

async function authenticateAndFind(
  { instance, authenticator }: StepParts,
  review: WebhookCall,
): Promise<Revision | NoRevision> {
  const refusal = await authenticator.authenticate(review);
  return refusal ? errorAnswer(refusal) : findRevision(instance, review);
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

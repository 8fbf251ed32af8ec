/**
 * Runs the steps of one review, for `http/review-route.ts`:
 *
 * 1. Authenticate the caller (`authenticate.ts`). Nothing of the body is read before that.
 * 2. Find the revision of the policies that answers the caller's routing, which is its set of webhook configurations.
 * 3. Reserve memory for the body, and read it (`review-body.ts`).
 * 4. Decide, and again if a newer snapshot can change the answer (`fresh-facts.ts`).
 * 5. Compare with the shadow, a bundle that is tried without being enforced (`shadow.ts`).
 * 6. Add warnings about late facts (`late-facts.ts`), and those of suspended policies (`suspended-warnings.ts`).
 *
 * While steps 1 and 2 wait for the store, steps 3 and 4 can begin for a caller that was accepted before
 * (`head-start.ts`).
 *
 * On an HTTP error, a webhook that fails open admits the request. So what a user can cause is answered with a denial:
 * a body that is too large (`denyAsExcessive`), or too many large ones at once (`shed.ts`).
 */

import { type Rejection, reject } from '#runtime/admission';
import type { Served } from '#runtime/bundle';
import { type ClusterState, freshAt, isFailing, servedAt } from '../clusters/state.ts';
import { TooManyUnknownNames } from '../clusters/unknown-names.ts';
import { decisionBudgetMs } from '../deadline.ts';
import { errorAnswer, type HttpError, type ReviewAnswer } from '../decider/answer.ts';
import type { ReviewTask } from '../decider/decider.ts';
import { sharesOf } from '../decider/memory.ts';
import { isUsedBodyError, USED_BODY } from '../http/body.ts';
import { createMemoryBudget } from '../http/memory-budget.ts';
import type { Instance } from '../instance.ts';
import { stackOf } from '../telemetry/log.ts';
import { type Authenticator, createAuthenticator } from './authenticate.ts';
import { decideWithFreshFacts } from './fresh-facts.ts';
import { answerOfHeadStart, beginHeadStart, callsOut } from './head-start.ts';
import { withLateFactsWarning } from './late-facts.ts';
import { bodyBytesOf, isLargeBody, readBeginning, readReviewText } from './review-body.ts';
import { taskOf } from './review-task.ts';
import { compareShadow } from './shadow.ts';
import { shedReview } from './shed.ts';
import { withSuspendedWarnings } from './suspended-warnings.ts';
import { type InBackground, isProbe, type ReviewResult, type WebhookCall } from './webhook-call.ts';

/** The time limit for the shadow. Where nothing can run after a response, the response waits for it. */
const LONGEST_SHADOW_MS = 1_000;

/** Answers a review. Never rejects. */
export type ReviewSteps = (review: WebhookCall, inBackground: InBackground) => Promise<ReviewResult>;

/** The revision that answers a review, and the state of the cluster that names it. */
interface Revision {
  readonly state: ClusterState;
  readonly served: Served;
}

/** The result of steps 1 and 2. */
type Found = Revision | (HttpError & { readonly served?: Served });

/** What steps 3 to 6 take from the earlier ones, and from the instance's other reviews. */
interface BodyContext {
  readonly held: Revision | undefined;
  readonly finding: Promise<Found>;
  readonly inBackground: InBackground;
  readonly isCrowded: () => boolean;
}

/**
 * The API server calls all validating webhooks of a request at once, and several of them can be postern's. Up to this
 * many large reviews are therefore no crowd.
 */
const CALLS_OF_ONE_REQUEST = 4;

/** Creates the function that answers reviews. Call it once for an instance: all reviews share its memory budget. */
export function reviewSteps(instance: Instance): ReviewSteps {
  const { clusters, decider, now } = instance;
  const authenticator = createAuthenticator(instance);
  const memory = createMemoryBudget(sharesOf(decider.memoryBytes).bodies, now);
  const failed = (error: unknown): HttpError => errorAnswer(rejectionOf(instance, error));
  /** The number of large reviews that wait for memory, are read or are decided. */
  let largeReviews = 0;
  const isCrowded = (): boolean => largeReviews > CALLS_OF_ONE_REQUEST;

  /**
   * Runs `work` once there is memory for a review's body, or resolves to `undefined`. It waits for half of the time: the
   * body needs the rest to arrive, whether it is then decided or shed. Outside a crowd the link has room, so a large
   * review waits for half of that rest too.
   */
  const withMemory = async <T>(review: WebhookCall, work: () => Promise<T>): Promise<T | undefined> => {
    const bytes = bodyBytesOf(instance, review);
    const account = isLargeBody(bytes) ? `${review.cluster} large` : review.cluster;
    const reserve = () => memory.reserve(account, bytes, (now() + review.deadline) / 2, work);

    return (await reserve()) ?? (isLargeBody(bytes) && !isCrowded() ? reserve() : undefined);
  };

  const answer: ReviewSteps = async (review, inBackground) => {
    const { cluster } = review;

    // Who calls, and which revision answers? With a head start, the next steps do not wait for that.
    const held = clusters.isDue(cluster) ? await revisionForHeadStart(instance, authenticator, review) : undefined;
    const finding = findRevision(instance, authenticator, review).catch(failed);
    if (!held) {
      const found = await finding;
      if ('rejection' in found) return found;
    }

    // Read the body when there is memory for it, and decide.
    const decided = await withMemory(review, () =>
      decideBody(instance, review, { held, finding, inBackground, isCrowded }),
    );
    const result = decided ?? (await readBeginning(instance, review));

    const found = await finding;
    if ('rejection' in found) return found;

    const { state, served } = found;
    if (typeof result !== 'string') return { served, ...result };
    return { served, ...(await shedReview(decider, taskOf(review, state, served, now()), result)) };
  };

  return (review, inBackground) => {
    if (!isLargeBody(bodyBytesOf(instance, review))) return answer(review, inBackground).catch(failed);

    largeReviews += 1;
    return answer(review, inBackground)
      .catch(failed)
      .finally(() => largeReviews--);
  };
}

/** Authenticates the caller, and finds the revision that answers the webhooks which made the call. */
async function findRevision(instance: Instance, { authenticate }: Authenticator, review: WebhookCall): Promise<Found> {
  const { clusters, now, refreshSeconds } = instance;
  const { cluster, routing, deadline, waits } = review;

  const refusal = await authenticate(review);
  if (refusal) return errorAnswer(refusal);

  const state = await waits.during('store', () => clusters.withRouting(cluster, routing, deadline - now()));
  const serving = state.serving?.get(routing);
  if (!serving) return errorAnswer(noBundleRejection(state));

  const served = servedAt(serving, now(), refreshSeconds * 1000);
  const outdated = refuseOutdated(instance, state);
  return outdated ? { served, ...errorAnswer(outdated) } : { state, served };
}

/** Returns the revision that the instance holds for this caller, if a decision by it gains from a head start. */
async function revisionForHeadStart(
  { clusters, decider, now, refreshSeconds }: Instance,
  { isAcceptedBy }: Authenticator,
  review: WebhookCall,
): Promise<Revision | undefined> {
  const state = clusters.peek(review.cluster);
  const serving = state?.serving?.get(review.routing);
  if (!state || !serving || isProbe(review)) return undefined;

  const served = servedAt(serving, now(), refreshSeconds * 1000);
  return callsOut(decider, state, served.digest) && (await isAcceptedBy(state, review)) ? { state, served } : undefined;
}

/**
 * Reads the body, decides, compares with the shadow if there is one, and adds postern's own warnings. With `held`, it
 * begins to decide by that revision before `finding` has settled.
 *
 * If a large review finds no time on the link or in a thread, this resolves to its text, or to the beginning of that.
 */
async function decideBody(
  instance: Instance,
  review: WebhookCall,
  { held, finding, inBackground, isCrowded }: BodyContext,
): Promise<ReviewAnswer | string> {
  const { decider, now } = instance;

  const text = await readReviewText(instance, review, isCrowded);
  if (typeof text !== 'string') return text.kind === 'late body' ? text.head : text;

  let images: ReviewTask['images'];
  const taskFor = ({ state, served }: Revision): ReviewTask => {
    if (decider.verifiesImages?.(served.digest))
      images ??= { answers: new Map(), lateAfter: (review.arrivedAt + review.deadline) / 2 };

    // The spread comes last. If a literal begins with one and then adds fields, Node 20 makes a new hidden class for
    // each object, which slows all code that reads it. Four such places took a quarter of a review's time.
    return {
      text,
      budgetMs: decisionBudgetMs(review.deadline, now()),
      listsMatches: instance.violations !== undefined,
      images,
      ...taskOf(review, state, served, now(), instance.store.trusted),
    };
  };

  const headStart = held && beginHeadStart(decider, taskFor(held));
  const found = await finding;
  if ('rejection' in found) return found;

  const { served } = found;
  const task = taskFor(found);
  const earlyAnswer = headStart && (await answerOfHeadStart(headStart, task));
  // Waiting for a head start that does not count has used some of the time.
  const timedTask = headStart ? { ...task, budgetMs: decisionBudgetMs(review.deadline, now()) } : task;
  const attempt = await decideWithFreshFacts(instance, review, timedTask, earlyAnswer);
  if (attempt.answer.kind === 'postponed') return attempt.answer;

  // The Node server answers 429 or 504 for a review that no thread has decided in time.
  const isUnfinished = attempt.answer.kind === 'error' && [429, 504].includes(attempt.answer.rejection.code);
  if (isUnfinished && isLargeBody(text.length)) return text;

  // Compare with the shadow before warnings are added, or those would count as a difference. Like the suspended
  // policies, it gets the facts that the verdict has used.
  const budgetMs = Math.min(LONGEST_SHADOW_MS, review.deadline - now());
  if (served.shadow !== undefined && !task.probe && budgetMs > 0)
    await inBackground(logShadow(instance, { ...attempt.task, budgetMs }, served.shadow, attempt.answer));

  const answer = withLateFactsWarning(attempt, review.arrivedAt, now());
  return task.suspensions ? withSuspendedWarnings(instance, attempt.task, answer, review.deadline) : answer;
}

/** Builds the 503 for a routing without a bundle: the last check of the store failed, or the routing is unknown. */
function noBundleRejection(state: ClusterState): Rejection {
  if (isFailing(state)) return reject(503, `the cluster has no bundle yet: ${state.failure.message}`, 1);
  return reject(503, 'this webhook configuration is unknown: run `postern sync`', 1);
}

/** Returns a 503 if the channel has expired, or the state was last found current over `maxStaleSeconds` ago. */
function refuseOutdated({ now, maxStaleSeconds }: Instance, state: ClusterState): Rejection | undefined {
  const { channel } = state;
  const expires = channel?.value.expires;
  if (expires !== undefined && now() > Date.parse(expires))
    return reject(503, `the channel \`${channel?.name}\` expired at ${expires}: publish it again`, 1);

  if (maxStaleSeconds === undefined || now() - (freshAt(state) ?? 0) <= maxStaleSeconds * 1000) return undefined;
  return reject(503, `the bundle was last found current more than ${maxStaleSeconds} seconds ago`, 1);
}

/** Logs where the shadow decides otherwise. Never rejects. */
async function logShadow(
  { decider, log }: Instance,
  task: ReviewTask,
  shadow: string,
  answer: ReviewAnswer,
): Promise<void> {
  try {
    const difference = await compareShadow(decider, task, shadow, answer);
    if (difference) log(difference);
  } catch (error) {
    log({ event: 'error', message: stackOf(error) });
  }
}

/** Turns an error into a rejection: 429 for too many unknown clusters, 504 for a timeout, or else a logged 500. */
function rejectionOf({ log }: Instance, error: unknown): Rejection {
  if (error instanceof TooManyUnknownNames) return reject(429, error.message, 1);

  const name = error instanceof Error ? error.name : '';
  if (name === 'DeadlineError' || name === 'TimeoutError') return reject(504, 'the deadline of the request has passed');

  log({ event: 'error', message: stackOf(error) });
  return isUsedBodyError(error) ? USED_BODY : reject(500, 'internal error');
}

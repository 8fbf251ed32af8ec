/**
 * Runs the steps of one review, for `http/review-route.ts`:
 *
 * 1. Authenticate the caller (`authenticate.ts`). Nothing of the body is read before that.
 * 2. Find the revision of the policies that answers the caller's routing, which is its set of webhook configurations.
 * 3. Reserve memory for the body, and read it.
 * 4. Decide, and again if a newer snapshot can change the answer (`fresh-facts.ts`).
 * 5. Compare with the shadow, a bundle that is tried without being enforced (`shadow.ts`).
 * 6. Add warnings about late facts (`late-facts.ts`), and those of suspended policies (`suspended-warnings.ts`).
 *
 * A rejection without a body becomes an HTTP error, on which a webhook that fails open admits the request. So what a
 * user can cause with one request, such as a body that is too large, is answered with a denial (`denyAsExcessive`).
 */
import type { Served } from '#runtime/bundle';
import { headOf, type Rejection, reject } from '#runtime/review';
import { type ClusterState, freshAt, isFailing, servedAt } from '../clusters/state.ts';
import { TooManyUnknownNames } from '../clusters/unknown-names.ts';
import { decisionBudgetMs } from '../deadline.ts';
import { denyAsExcessive, type ReviewAnswer } from '../decide/answer-review.ts';
import type { ReviewTask } from '../decide/decider.ts';
import { sharesOf } from '../decide/memory.ts';
import { hasMoreContainers, readBody } from '../http/body.ts';
import { createMemoryBudget } from '../http/memory-budget.ts';
import type { Instance } from '../instance.ts';
import { stackOf } from '../telemetry/log.ts';
import { createAuthenticate } from './authenticate.ts';
import { decideWithFreshFacts } from './fresh-facts.ts';
import { withLateFactsWarning } from './late-facts.ts';
import type { InBackground, ReviewRequest, ReviewResult } from './review-request.ts';
import { taskOf } from './review-task.ts';
import { compareShadow } from './shadow.ts';
import { withSuspendedWarnings } from './suspended-warnings.ts';

/**
 * The default limit for a body. An object has up to 3 MiB and a stored one half of that, but Go's JSON writes six
 * characters for each `<`.
 */
const DEFAULT_BODY_BYTES = 32 * 1024 * 1024;
/** The time limit for the shadow. Where nothing can run after a response, the response waits for it. */
const LONGEST_SHADOW_MS = 1_000;

/** Answers a review. Never rejects. */
export type AnswerReview = (review: ReviewRequest, inBackground: InBackground) => Promise<ReviewResult>;

/** Creates the function that answers reviews. Call it once for an instance: all reviews share its memory budget. */
export function reviewSteps(instance: Instance): AnswerReview {
  const { clusters, decider, now, refreshSeconds } = instance;
  const authenticate = createAuthenticate(instance);
  const memory = createMemoryBudget(sharesOf(decider.memoryBytes).bodies, now);

  const answer: AnswerReview = async (review, inBackground) => {
    const { cluster, routing, deadline, waits } = review;

    // Who calls?
    const refusal = await authenticate(review);
    if (refusal) return { rejection: refusal };

    // Which revision answers the webhooks that made this call?
    const state = await waits.during('store', () => clusters.withRouting(cluster, routing, deadline - now()));
    const serving = state.serving?.get(routing);
    if (!serving) return { rejection: noBundleRejection(state) };

    const served = servedAt(serving, now(), refreshSeconds * 1000);
    const outdated = refuseOutdated(instance, state);
    if (outdated) return { rejection: outdated, served };

    // Read the body when there is memory for it, and decide.
    const result = await memory.reserve(cluster, bodyBytesOf(instance, review), deadline, () =>
      decideBody(instance, review, state, served, inBackground),
    );
    return { served, ...(result ?? { rejection: reject(429, 'too many large reviews at the same time', 1) }) };
  };

  return (review, inBackground) =>
    answer(review, inBackground).catch((error: unknown) => ({ rejection: rejectionOf(instance, error) }));
}

/** Reads the body, decides, compares with the shadow if there is one, and adds postern's own warnings. */
async function decideBody(
  instance: Instance,
  review: ReviewRequest,
  state: ClusterState,
  served: Served,
  inBackground: InBackground,
): Promise<ReviewAnswer> {
  const { now } = instance;

  const text = await readReviewText(instance, review);
  if (typeof text !== 'string') return text;

  // The spread comes last. If a literal begins with one and then adds fields, Node 20 makes a new hidden class for
  // each object, which slows all code that reads it. Four such places took a quarter of a review's time.
  const task = {
    text,
    budgetMs: decisionBudgetMs(review.deadline, now()),
    listsMatches: instance.violations !== undefined,
    ...taskOf(review, state, served, now()),
  };
  const attempt = await decideWithFreshFacts(instance, review, task);
  if (attempt.answer.isPostponed) return attempt.answer;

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

function maxBodyBytesOf({ maxBodyBytes, platform }: Instance): number {
  return maxBodyBytes ?? platform.limits?.maxBodyBytes ?? DEFAULT_BODY_BYTES;
}

/**
 * Returns the bytes to reserve for a body. The API server always says the length, so a request without one counts as
 * the largest body.
 */
function bodyBytesOf(instance: Instance, { request }: ReviewRequest): number {
  const maxBytes = maxBodyBytesOf(instance);
  return Math.min(Number(request.headers.get('content-length') ?? maxBytes), maxBytes);
}

/** The body, or the answer to a body that cannot be read or exceeds a limit. */
async function readReviewText(instance: Instance, { request }: ReviewRequest): Promise<string | ReviewAnswer> {
  const body = await readBody(request, maxBodyBytesOf(instance));
  if (typeof body !== 'string')
    return body.kind === 'rejection' ? { rejection: body } : denyAsExcessive(headOf(body.head), body.rejection);

  const { maxContainers = Number.POSITIVE_INFINITY } = instance.platform.limits ?? {};
  if (hasMoreContainers(body, maxContainers))
    return denyAsExcessive(headOf(body), reject(413, `the review has more than ${maxContainers} objects and arrays`));

  return body;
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
  return reject(500, 'internal error');
}

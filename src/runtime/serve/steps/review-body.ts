/**
 * Reads the body of a review for `review-steps.ts`, within the limits of its size and of its time.
 *
 * A body is "large" above `ORDINARY_BYTES`. Large bodies have their own share of a cluster's memory, so a flood of them
 * leaves room for ordinary ones.
 */
import { headOf, reject } from '#runtime/admission';
import { after, decisionBudgetMs } from '../deadline.ts';
import { errorAnswer, type ReviewAnswer } from '../decider/answer.ts';
import { denyAsExcessive } from '../decider/answer-review.ts';
import { hasMoreContainers, readBody } from '../http/body.ts';
import type { Instance } from '../instance.ts';
import type { Unfinished } from './shed.ts';
import type { WebhookCall } from './webhook-call.ts';

/** A body that has come whole, and is within the limits. */
interface BodyText {
  readonly kind: 'text';
  readonly text: string;
}

/**
 * The default limit for a body. An object has up to 3 MiB and a stored one half of that, but Go's JSON writes six
 * characters for each `<`.
 */
const DEFAULT_BODY_BYTES = 32 * 1024 * 1024;
/** The review of a Pod has 3 to 20 kB, and twice that for an update. */
const ORDINARY_BYTES = 64 * 1024;
/** The share of its time in which a large body must arrive in a crowd: three of a webhook's five seconds. */
const CROWDED_SHARE = 2 / 3;

function maxBodyBytesOf({ maxBodyBytes, platform }: Instance): number {
  return maxBodyBytes ?? platform.limits?.maxBodyBytes ?? DEFAULT_BODY_BYTES;
}

/**
 * Returns the bytes to reserve for a body. The API server always says the length, so a request without one counts as
 * the largest body.
 */
export function bodyBytesOf(instance: Instance, { request }: WebhookCall): number {
  const maxBytes = maxBodyBytesOf(instance);
  return Math.min(Number(request.headers.get('content-length') ?? maxBytes), maxBytes);
}

export function isLargeBody(bytes: number): boolean {
  return bytes > ORDINARY_BYTES;
}

/**
 * Returns the body, or the answer to a body that cannot be read or exceeds a limit. A large body that has not come in
 * time is `Unfinished`. `isCrowded` says whether many large reviews are under way.
 */
export async function readReviewBody(
  instance: Instance,
  review: WebhookCall,
  isCrowded: () => boolean,
): Promise<BodyText | Unfinished | ReviewAnswer> {
  const { platform, now } = instance;

  // On a platform that takes one request at a time, the whole body has come before the function is called.
  const canBeLate = isLargeBody(bodyBytesOf(instance, review)) && !platform.takesOneRequest;

  // A denial needs the uid. Without it, giving up early would be an HTTP error, which admits if the webhook fails open.
  let head = '';
  const onHead = (text: string): void => {
    head = text;
  };
  const givesUpEarly = (): boolean => isCrowded() && headOf(head) !== undefined;
  const limit = canBeLate ? startTimeLimit(decisionBudgetMs(review.deadline, now()), givesUpEarly) : undefined;

  const body = await readBody(review.request, maxBodyBytesOf(instance), limit?.signal, onHead).finally(limit?.clear);
  if (typeof body !== 'string') {
    if (body.kind === 'late body') return { kind: 'unfinished', beginning: body.head };
    return body.kind === 'rejection' ? errorAnswer(body) : denyAsExcessive(headOf(body.head), body.rejection);
  }

  const { maxJsonCollections = Number.POSITIVE_INFINITY } = platform.limits ?? {};
  if (hasMoreContainers(body, maxJsonCollections))
    return denyAsExcessive(
      headOf(body),
      reject(413, `the review has more than ${maxJsonCollections} objects and arrays`),
    );

  return { kind: 'text', text: body };
}

/**
 * Starts a signal that aborts after `leftMs`, or earlier if large reviews crowd the link. On a full link, the call has
 * reached the function late, and its response is slow too.
 */
function startTimeLimit(leftMs: number, givesUpEarly: () => boolean): { signal: AbortSignal; clear: () => void } {
  const late = new AbortController();
  const early = setTimeout(() => givesUpEarly() && late.abort(), leftMs * CROWDED_SHARE);
  const last = setTimeout(() => late.abort(), leftMs);

  const clear = (): void => {
    clearTimeout(early);
    clearTimeout(last);
  };
  return { signal: late.signal, clear };
}

/**
 * Reads only the beginning of a body, which needs no reservation of memory. The rest is dropped as it comes, because a
 * client that is still writing may not see the response. That ends after a third of the time that is left.
 */
export async function readBeginning({ now }: Instance, review: WebhookCall): Promise<Unfinished | ReviewAnswer> {
  const body = await readBody(review.request, 0, after(decisionBudgetMs(review.deadline, now()) / 3));
  if (typeof body === 'string') return { kind: 'unfinished', beginning: body };
  return body.kind === 'rejection' ? errorAnswer(body) : { kind: 'unfinished', beginning: body.head };
}

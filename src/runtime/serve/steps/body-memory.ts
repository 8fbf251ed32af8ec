/** Keeps the bodies of an instance's reviews within their share of its memory, and tells when large ones crowd it. */
import type { ReviewAnswer } from '../decider/answer.ts';
import { sharesOf } from '../decider/memory.ts';
import { createMemoryBudget } from '../http/memory-budget.ts';
import type { Instance } from '../instance.ts';
import { bodyBytesOf, isLargeBody, readBeginning } from './review-body.ts';
import type { Unfinished } from './shed.ts';
import type { WebhookCall } from './webhook-call.ts';

export interface BodyMemory {
  /** Runs all steps of a review. If the review is large, it counts towards a crowd meanwhile. */
  counting<T>(review: WebhookCall, steps: () => Promise<T>): Promise<T>;
  /** Whether many large reviews are under way. */
  isCrowded(): boolean;
  /** Runs `work` once there is memory for the body. If there is none in time, it reads only the body's beginning. */
  reserving(review: WebhookCall, work: () => Promise<ReviewAnswer | Unfinished>): Promise<ReviewAnswer | Unfinished>;
}

/**
 * The API server calls all validating webhooks of a request at once, and several of them can be postern's. Up to this
 * many large reviews are therefore no crowd.
 */
const CALLS_OF_ONE_REQUEST = 4;

export function createBodyMemory(instance: Instance): BodyMemory {
  const { decider, now } = instance;
  const budget = createMemoryBudget(sharesOf(decider.memoryBytes).bodies, now);
  /** The number of large reviews that wait for memory, are read or are decided. */
  let largeReviews = 0;
  const isCrowded = (): boolean => largeReviews > CALLS_OF_ONE_REQUEST;

  return {
    isCrowded,

    counting(review, steps) {
      if (!isLargeBody(bodyBytesOf(instance, review))) return steps();

      largeReviews += 1;
      return steps().finally(() => largeReviews--);
    },

    async reserving(review, work) {
      const bytes = bodyBytesOf(instance, review);
      const account = isLargeBody(bytes) ? `${review.cluster} large` : review.cluster;

      // Wait for half of the time: the body needs the rest to arrive, whether it is then decided or shed.
      const reserve = () => budget.reserve(account, bytes, (now() + review.deadline) / 2, work);
      let outcome = await reserve();

      // Outside a crowd the link has room, so a large review waits for half of that rest too.
      if (!outcome && isLargeBody(bytes) && !isCrowded()) outcome = await reserve();

      return outcome ?? readBeginning(instance, review);
    },
  };
}

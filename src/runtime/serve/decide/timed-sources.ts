/** Lets an answer say how long its decision has waited for the cluster's API and for registries. */
import type { FactSource, ImageSource } from '#runtime/facts';
import { Waits } from '../telemetry/waits.ts';
import type { ReviewAnswer, ReviewQuestion } from './answer-review.ts';

/** Calls `answer` with a question whose sources are timed. `now` gives milliseconds. */
export function withTimedSources(
  question: ReviewQuestion,
  now: () => number,
  answer: (question: ReviewQuestion) => Promise<ReviewAnswer>,
): Promise<ReviewAnswer> {
  const { source, images } = question;
  if (!source && !images) return answer(question);

  const waits = new Waits(now);
  const timed = {
    ...question,
    ...(source && { source: timedFacts(source, waits) }),
    ...(images && { images: timedImages(images, waits) }),
  };
  return answer(timed).then((answered) => waits.addedTo(answered));
}

function timedFacts(source: FactSource, waits: Waits): FactSource {
  return { ...source, answer: (needs, request) => waits.during('lookup', () => source.answer(needs, request)) };
}

function timedImages(images: ImageSource, waits: Waits): ImageSource {
  const { fetch } = images;
  return fetch ? { ...images, fetch: (needs) => waits.during('registry', () => fetch(needs)) } : images;
}

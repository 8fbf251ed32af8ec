/**
 * Measures how long a decision waits for a cluster's API and for registries. `decider.ts` wraps each decision in this,
 * and the times go into the answer's `waited`, for the log and the metrics.
 */
import type { FactSource, ImageSource } from '#runtime/facts';
import { Waits } from '../telemetry/waits.ts';
import type { AnswerDetails } from './answer.ts';
import type { AnswerInput } from './answer-review.ts';

/** Calls `answer` with the question's sources timed, and adds their waits to its result. `now` gives milliseconds. */
export function withTimedSources<Answer extends AnswerDetails>(
  question: AnswerInput,
  now: () => number,
  answer: (question: AnswerInput) => Promise<Answer>,
): Promise<Answer> {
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

/**
 * Moves a review's waits for registries and live look-ups out of the deciders, on Node (`node/pool.ts`). A decider that
 * lacks such a fact stops, and answers with what it needs (`deferred`). The main thread fetches that, and has the
 * review decided again from the start. This file has both sides.
 *
 * Otherwise a slow registry would occupy all turns and threads of a cluster, its other reviews would be refused with
 * 429, and a webhook that fails open would admit them. It also lets all reviews and threads share one cache and one
 * listing.
 */
import { type Fact, type ImageAnswer, type Needs, NO_FACTS, type ObjectNeed } from '#engine/policy';
import { type JsonObject, parseJson } from '#engine/values';
import { headOf, reject } from '#runtime/admission';
import type { FactSource, ImageSource } from '#runtime/facts';
import { Waits } from '../telemetry/waits.ts';
import type { AnswerDetails, ReviewAnswer } from './answer.ts';
import { type AnswerInput, answerReview, denyAsExcessive } from './answer-review.ts';

/** What the main thread has fetched for a review, by the keys of the needs. */
export interface FetchedFacts {
  readonly images: ReadonlyMap<string, ImageAnswer>;
  /** Lists as JSON, which goes to a thread much faster than objects. Absent where a snapshot answers look-ups. */
  readonly objects?: ReadonlyMap<string, Fact<string>> | undefined;
}

/** In place of an answer: what the main thread must fetch first. */
interface DeferredAnswer extends AnswerDetails {
  readonly kind: 'deferred';
  readonly needs: Pick<Needs, 'images' | 'objects'>;
}

export type AnswerOrDeferral = ReviewAnswer | DeferredAnswer;

/** How the main thread fetches for one review. */
export interface Fetchers {
  readonly images: Required<ImageSource>['fetch'];
  readonly objects?: ((need: ObjectNeed) => Promise<Fact<string>>) | undefined;
}

/** Registries and look-ups get this share of a review's time. The rest is for the other bindings and the denial. */
export const FETCH_SHARE = 0.7;
/**
 * The most rounds that may ask about images. Each round is a whole decision, and a policy needs one more for each
 * expression that depends on an earlier one's images. Rounds with only look-ups do not count: the engine bounds those.
 */
const MAX_IMAGE_ROUNDS = 16;
/** The number of parsed lists that a decider keeps for the other reviews of a burst. */
const KEPT_LISTS = 4;

/**
 * The main thread's side: calls `decide`, fetches what that defers, and repeats until there is an answer. After
 * `MAX_IMAGE_ROUNDS` the review is denied. `text` is the body of the request.
 */
export async function withDeferredFacts(
  text: string,
  fetchers: Fetchers,
  decide: (fetched: FetchedFacts) => Promise<AnswerOrDeferral>,
): Promise<ReviewAnswer> {
  const images = new Map<string, ImageAnswer>();
  const objects = fetchers.objects && new Map<string, Fact<string>>();
  const waits = new Waits(Date.now);

  for (let imageRounds = 0; imageRounds < MAX_IMAGE_ROUNDS; ) {
    const result = await decide({ images, objects });
    waits.add(result.waited);
    if (result.kind !== 'deferred') return waits.addedTo(result);

    const { images: imageNeeds = [], objects: objectNeeds = [] } = result.needs;
    if (imageNeeds.length > 0) imageRounds++;

    // Fetch all needs in parallel. `fetchers.images` answers in the order of its needs.
    const lookUp = (need: ObjectNeed) => fetchers.objects?.(need).then((fact) => objects?.set(need.key, fact));
    const [answers] = await Promise.all([
      imageNeeds.length > 0 ? waits.during('registry', () => fetchers.images(imageNeeds)) : [],
      waits.during('lookup', () => Promise.all(objectNeeds.map(lookUp))),
    ]);
    for (const [index, answer] of answers.entries()) images.set(imageNeeds[index]?.key ?? '', answer);
  }

  const rejection = reject(413, `the policies still ask about images after ${MAX_IMAGE_ROUNDS} rounds`);
  return waits.addedTo(denyAsExcessive(headOf(text), rejection));
}

/** Ends a decision that needs something from the main thread. */
class Deferral extends Error {
  needs: Pick<Needs, 'images' | 'objects'> = {};
}

/**
 * A decider's side: makes an `answerReview` that calls no registry and makes no live look-up, but answers with
 * `deferred`.
 */
export function deferringAnswerer(): (question: AnswerInput, fetched: FetchedFacts) => Promise<AnswerOrDeferral> {
  const parseList = listParser();
  /** Wraps a source, so that the engine has the fetched lists from its first round on. */
  const withObjects = (source: FactSource, objects: ReadonlyMap<string, Fact<string>>): FactSource => ({
    ...source,
    atHand: (namespace) => ({
      ...(source.atHand?.(namespace) ?? NO_FACTS),
      objects: new Map([...objects].map(([key, fact]) => [key, parseList(fact)])),
    }),
  });

  return (question, fetched) => {
    const { source, images: cache } = question;

    // Stop the decision for images, and for look-ups if the main thread makes them. The decider gets all other facts
    // itself.
    const onNeeds = ({ images, objects }: Needs): void => {
      const needs = { ...(images && { images }), ...(objects && fetched.objects && { objects }) };
      if (needs.images || needs.objects) throw Object.assign(new Deferral(), { needs });
    };

    return answerReview({
      onNeeds,
      ...question,
      ...(source && fetched.objects && { source: withObjects(source, fetched.objects) }),
      images: cache && { known: (need) => fetched.images.get(need.key) ?? cache.known(need) },
    }).catch((error: unknown) =>
      error instanceof Deferral ? { kind: 'deferred', needs: error.needs } : Promise.reject(error),
    );
  };
}

/** Returns a function that parses a fetched list, and remembers the `KEPT_LISTS` that were used last. */
function listParser(): (fact: Fact<string>) => Fact<readonly JsonObject[]> {
  let kept: readonly { readonly text: string; readonly value: readonly JsonObject[] }[] = [];
  return (fact) => {
    if (fact.kind !== 'found') return fact;
    const list = kept.find(({ text }) => text === fact.value) ?? {
      text: fact.value,
      value: parseJson(fact.value) as JsonObject[],
    };
    kept = [list, ...kept.filter((other) => other !== list)].slice(0, KEPT_LISTS);
    return { kind: 'found', value: list.value };
  };
}

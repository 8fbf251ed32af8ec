/** From a request to an outcome: asks the engine, gets the facts that it lacks, and asks again. */

import type { AdmissionRequest } from '#engine/kubernetes';
import {
  type Fact,
  type Facts,
  type Guard,
  type Needs,
  NO_FACTS,
  type Outcome,
  type Phase,
  type Undecided,
} from '#engine/policy';
import { Work } from '#engine/values';
import {
  describeNeeds,
  FactError,
  type FactSource,
  type ImageSource,
  mergeFacts,
  separateNeeds,
  unknownFact,
} from '#runtime/facts';
import type { Engine } from './engine.ts';
import { reviewImages } from './review-images.ts';

/** Each round brings at least one new fact; chains of access checks need the most. */
const MAX_ROUNDS = 64;
/** Less than one second of one core, whatever the policies and the object are. */
export const MAX_STEPS = 60_000_000;

export interface EvaluationInput {
  readonly engine: Engine;
  readonly phase: Phase;
  readonly request: AdmissionRequest;
  /** Absent for a cluster without facts. */
  readonly source?: FactSource | undefined;
  /** Answers of the authorizer that are known already. */
  readonly access?: Facts['access'] | undefined;
  /** The source of images, by default that of `source`. */
  readonly images?: ImageSource | undefined;
  /** Gets what is missing before anything is fetched. It may throw to end the decision. */
  readonly onNeeds?: ((needs: Needs & { readonly denial?: Outcome }) => void) | undefined;
  /** Set if a webhook that fails closed follows this call, and can get this request. */
  readonly guard?: Guard | undefined;
  /** Bounds the evaluation; by default `MAX_STEPS`. */
  readonly work?: Work;
}

export interface FinalOutcome {
  readonly kind: 'decided';
  readonly outcome: Outcome;
  /** How often facts were fetched. */
  readonly rounds: number;
}

/** The outcome, or why there is none: a fact that cannot be had, or more work than a request may take. */
export async function decide(question: EvaluationInput): Promise<FinalOutcome | Undecided> {
  const { engine, phase, request, source, work = new Work(MAX_STEPS) } = question;
  let facts = source?.atHand?.(request.namespace) ?? NO_FACTS;
  if (question.access?.size) facts = { ...facts, access: question.access };

  const images = reviewImages(question.images ?? source?.images);
  let denial: Outcome | undefined;

  for (let rounds = 0; ; rounds++) {
    const answer = engine.admit(phase, request, { images: images.read, ...facts }, work, question.guard);
    // A later round can run out of time before it reaches the policy that has denied.
    if (answer.kind === 'undecided') return denial ? { kind: 'decided', outcome: denial, rounds } : answer;
    if (answer.kind === 'outcome') return { kind: 'decided', outcome: answer, rounds };
    denial ??= answer.denial;

    if (rounds === MAX_ROUNDS) {
      if (denial) return { kind: 'decided', outcome: denial, rounds };
      if (answer.images)
        return {
          kind: 'undecided',
          message: `the policies still ask about images after ${MAX_ROUNDS} rounds`,
          cause: 'excessive',
        };
      const message = `the policies still need ${describeNeeds(answer)} after ${MAX_ROUNDS} rounds`;
      return { kind: 'undecided', message };
    }

    // Fetch what the engine lacks, for the next round.
    question.onNeeds?.(answer);
    const [more] = await Promise.all([factsFor(answer, question), answer.images && images.fetch(answer.images)]);
    facts = mergeFacts(facts, more);
  }
}

/** Whether the response is a denial under any fail mode. */
export function isDenial(result: FinalOutcome | Undecided): boolean {
  if (result.kind === 'decided') return !result.outcome.verdict.allowed;
  return result.cause !== undefined;
}

/**
 * The facts for all needs. One that cannot be had is `unknown`: the engine decides whether the request depends on it.
 */
async function factsFor(needs: Needs, question: EvaluationInput): Promise<Facts> {
  const { source, request } = question;
  if (separateNeeds(needs).length === 0) return NO_FACTS;
  if (!source)
    return forAll(needs, {
      kind: 'unknown',
      message: `the policies need ${describeNeeds(needs)}, and the cluster has no facts`,
    });

  try {
    return await source.answer(needs, request);
  } catch (error) {
    if (!(error instanceof FactError)) throw error;

    // One need may be the cause, so each is asked for alone.
    const each = ['not-covered', 'too-large', 'stale'].includes(error.code) ? separateNeeds(needs) : [];
    if (each.length <= 1) return forAll(needs, unknownFact(error));
    const answers = await Promise.all(each.map((need) => factsFor(need, question)));
    return answers.reduce(mergeFacts);
  }
}

function forAll({ namespaces, params, access, objects }: Needs, fact: Fact<never>): Facts {
  return {
    namespaces: new Map(namespaces.map((name) => [name, fact])),
    params: new Map(params.map(({ key }) => [key, fact])),
    ...(objects && { objects: new Map(objects.map(({ key }) => [key, fact])) }),
    access: new Map(access.map(({ key }) => [key, fact])),
  };
}

/** A whole admission as the API server does it: the mutating phase, then the validating one on the object that it made. */

import type { AdmissionRequest } from '#engine/kubernetes';
import type { Outcome, Phase, Undecided } from '#engine/policy';
import { type JsonObject, stringAt } from '#engine/values';
import { decide, type Engine } from '#runtime/admission';
import type { FactSource } from '#runtime/facts';

export interface Admission {
  readonly kind: 'admission';
  readonly allowed: boolean;
  /** The outcome that decides: of the phase that denied, else of the last one. */
  readonly outcome: Outcome;
  readonly mutated: Outcome | undefined;
  /** What the mutating phase got. */
  readonly original: JsonObject | undefined;
  /** The object in the end; absent when the request has none or is denied. */
  readonly object: JsonObject | undefined;
  /** What the validating phase got: the object as it would be stored. */
  readonly validated?: JsonObject | undefined;
}

export interface AdmissionOptions {
  /** Default: both. */
  readonly phases?: readonly Phase[];
  /** What the API server does to the object between the phases. */
  prepare?(object: JsonObject): JsonObject;
}

export async function decideThroughPhases(
  engine: Engine,
  request: AdmissionRequest,
  source: FactSource | undefined,
  { phases = ['mutate', 'validate'], prepare = (object) => object }: AdmissionOptions = {},
): Promise<Admission | Undecided> {
  const original = request.object ?? undefined;
  let object = original;
  let mutated: Outcome | undefined;
  if (phases.includes('mutate')) {
    const decided = await decide({ engine, source, phase: 'mutate', request });
    if (decided.kind === 'undecided') return decided;
    mutated = decided.outcome;
    if (!mutated.verdict.allowed || !phases.includes('validate'))
      return { original, mutated, ...result(mutated, mutated.object) };
    object = mutated.object ?? object;
  }
  const prepared = object && prepare(object);
  const name = request.name || stringAt(prepared, 'metadata', 'name');
  const decided = await decide({
    engine,
    source,
    phase: 'validate',
    request: Object.assign({}, request, { name, object: prepared ?? null }),
  });
  return decided.kind === 'undecided'
    ? decided
    : { original, mutated, validated: prepared, ...result(decided.outcome, object) };
}

function result(outcome: Outcome, object: JsonObject | undefined): Omit<Admission, 'original' | 'mutated'> {
  const { allowed } = outcome.verdict;
  return { kind: 'admission', allowed, outcome, object: allowed ? object : undefined };
}

/** Combines both phases into one outcome: the patch of the first, the verdict of the second, the warnings of both. */
export function combinePhases({ outcome, mutated }: Admission): Outcome {
  if (!mutated || mutated === outcome) return outcome;
  const { verdict } = outcome;
  return {
    ...mutated,
    verdict: {
      ...verdict,
      warnings: [...mutated.verdict.warnings, ...verdict.warnings],
      rawWarnings: [...mutated.verdict.rawWarnings, ...verdict.rawWarnings],
      auditAnnotations: { ...mutated.verdict.auditAnnotations, ...verdict.auditAnnotations },
    },
    decisions: [...mutated.decisions, ...outcome.decisions],
    records: [...mutated.records, ...outcome.records],
  };
}

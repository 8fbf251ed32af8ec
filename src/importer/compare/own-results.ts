/**
 * Judges a stored object with postern's policies. As in the old engines' scans, the request creates the object just as
 * it is stored: with its status, and without running mutations before validations.
 */

import { decideThroughPhases, type Kinds, submit } from '#authoring/simulate';
import type { AdmissionRequest } from '#engine/kubernetes';
import { type CompiledPolicies, notedExceptions, type Outcome, type Phase } from '#engine/policy';
import { type JsonObject, orNew } from '#engine/values';
import { type Engine, loadEngine } from '#runtime/admission';
import type { FactSource } from '#runtime/facts';

export interface OwnResult {
  /**
   * - `ignored`: an error that `failurePolicy: Ignore` lets pass.
   * - `changes`: a mutation would change the object.
   * - `repeats`: it would change its own result again, as one that appends to a list does.
   */
  readonly verdict: 'pass' | 'ignored' | 'violation' | 'changes' | 'repeats' | 'undecided';
  readonly message?: string;
}

/** The result of each policy, by its name. One that does not match the object has no result. */
export type OwnResults = ReadonlyMap<string, OwnResult>;

export interface OwnJudge {
  /** Builds the request by which an object is judged. Throws `RequestError`. */
  requestFor(object: JsonObject, resource: string): AdmissionRequest;
  validate(request: AdmissionRequest): Promise<OwnResults>;
  /** Runs the mutating policies of these names. */
  mutate(request: AdmissionRequest, names: readonly string[]): Promise<OwnResults>;
}

const PASS: OwnResult = { verdict: 'pass' };

/** Creates the judge for a set of policies. It caches an engine for each list of mutating policies. */
export function ownJudge(compiled: CompiledPolicies, kinds: Kinds, facts: FactSource | undefined): OwnJudge {
  const validating = loadEngine({ ...compiled, mutating: [] });
  const mutating = new Map<string, Engine>();
  const engineOf = (names: readonly string[]): Engine =>
    orNew(mutating, names.join(), () =>
      loadEngine({
        ...compiled,
        validating: [],
        mutating: compiled.mutating.filter(({ name }) => names.includes(name)),
      }),
    );

  const run = async (
    engine: Engine,
    phase: Phase,
    request: AdmissionRequest,
    names: readonly string[],
  ): Promise<Run> => {
    const answer = await decideThroughPhases(engine, request, facts, { phases: [phase] });
    if (answer.kind === 'admission') return { outcome: answer.outcome, results: resultsOf(answer.outcome) };

    // Without a `partial` outcome, no policy has a verdict.
    const { partial, skipped = [], message } = answer;
    const results = partial ? resultsOf(partial) : new Map<string, OwnResult>();
    for (const name of partial ? skipped.map(({ policy }) => policy) : names)
      results.set(name, { verdict: 'undecided', message });
    return { outcome: partial, results };
  };

  /** Runs one mutation on the object, and if that changes it, again on the result. */
  const mutateAlone = async (request: AdmissionRequest, name: string): Promise<OwnResult | undefined> => {
    const first = await run(engineOf([name]), 'mutate', request, [name]);
    if (!first.outcome?.object || first.outcome.patch.length === 0) return first.results.get(name);

    const second = await run(engineOf([name]), 'mutate', { ...request, object: first.outcome.object }, [name]);
    const message = first.outcome.patch.map(({ op, path }) => `${op} ${path}`).join(', ');
    return { verdict: second.outcome?.patch.length ? 'repeats' : 'changes', message };
  };

  const validatingNames = compiled.validating.map(({ name }) => name);
  return {
    requestFor: (object, resource) => submit({ object, resource, raw: true }, kinds).request,
    validate: async (request) => (await run(validating, 'validate', request, validatingNames)).results,
    async mutate(request, names) {
      // One mutation can overwrite another. If they change nothing together, each of them agrees with the object.
      const { outcome, results } = await run(engineOf(names), 'mutate', request, names);
      if (outcome?.verdict.allowed && outcome.patch.length === 0) return results;

      const alone = new Map<string, OwnResult>();
      for (const name of names) {
        const result = await mutateAlone(request, name);
        if (result) alone.set(name, result);
      }
      return alone;
    },
  };
}

interface Run {
  readonly outcome: Outcome | undefined;
  readonly results: OwnResults;
}

/** The fields that are evaluated only for a request which passes the match conditions. */
const AFTER_MATCH = /^spec\.(?:validations|mutations)\[/;

/**
 * Reduces an outcome to a result for each policy that has matched. A violation wins over an ignored error, and an
 * excepted failure counts as a pass.
 */
function resultsOf({ records, decisions, undecided = [] }: Outcome): Map<string, OwnResult> {
  const results = new Map<string, OwnResult>();
  for (const { policy, field = '' } of records) if (AFTER_MATCH.test(field)) results.set(policy, PASS);

  for (const { policy, action, message, ignored } of decisions) {
    // A message can quote an object, so the note of an exception does not count in a denial.
    const isExcepted = action !== 'Deny' && action !== 'Error' && notedExceptions(message).length > 0;
    if (isExcepted || results.get(policy)?.verdict === 'violation') continue;
    results.set(policy, { verdict: ignored ? 'ignored' : 'violation', message });
  }

  for (const { policy, cause } of undecided) results.set(policy, { verdict: 'undecided', message: cause.message });
  return results;
}

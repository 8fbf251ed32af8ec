/**
 * Tells an object that an imported PolicyException exempts from one that complies. To the engine both simply pass,
 * because the exception is a part of the policy. So the policy is run again without its exceptions.
 */
import { decideThroughPhases } from '#authoring/simulate';
import { importedExceptionsOf, withoutImportedExceptions } from '#compiler/compile';
import type { AdmissionRequest } from '#engine/kubernetes';
import type { CompiledPolicies, CompiledValidatingPolicy } from '#engine/policy';
import { memo } from '#engine/values';
import type { Engine } from '#runtime/admission';
import type { FactSource } from '#runtime/facts';
import type { ObjectFinding } from '../results.ts';
import { publishedMessage } from './error-texts.ts';

type Failure = Pick<ObjectFinding, 'policy' | 'check' | 'message'>;

/**
 * Returns the checks that a request passes only because of an imported PolicyException. Each message begins with the
 * exception's name. The request must have the object that the validating phase gets.
 */
export type FindExcepted = (request: AdmissionRequest, facts: FactSource) => Promise<readonly Failure[]>;

type LoadEngine = (compiled: CompiledPolicies) => Engine;

export function exceptedFinder(compiled: CompiledPolicies, load: LoadEngine): FindExcepted {
  const finders = compiled.validating
    .filter((policy) => policy.bindings.length > 0 && importedExceptionsOf(policy).length > 0)
    .map((policy) => finderForPolicy(policy, compiled, load));

  return async (request, facts) => {
    // An exempt image is often one that its registry does not serve to us, so no registry is asked about it.
    const withoutRegistries = { ...facts, images: undefined };

    const excepted: Failure[] = [];
    for (const find of finders) excepted.push(...(await find(request, withoutRegistries)));
    return excepted;
  };
}

function finderForPolicy(policy: CompiledValidatingPolicy, compiled: CompiledPolicies, load: LoadEngine): FindExcepted {
  const exceptions = importedExceptionsOf(policy);
  const engines = memo<Engine>(exceptions.length + 1);

  /** Returns an engine for this policy alone, with only the first `count` of its exceptions. */
  const engineWith = (count: number): Engine =>
    engines(String(count), () =>
      load({ ...compiled, mutating: [], validating: [withoutImportedExceptions(policy, exceptions.slice(count))] }),
    );

  return async (request, facts) => {
    const failuresWith = (count: number) => failuresOf(policy.name, engineWith(count), request, facts);

    const excepted: Failure[] = [];
    for (const failure of await failuresWith(0)) {
      // A failure without a check is about the whole policy, so it hides the result of each check.
      const passesWith = async (count: number): Promise<boolean> =>
        (await failuresWith(count)).every(({ check }) => check !== undefined && check !== failure.check);
      if (!(await passesWith(exceptions.length))) continue;

      const count = await smallestCount(exceptions.length, passesWith);
      const message = `excepted by the PolicyException ${exceptions[count - 1]?.name}: ${failure.message}`;
      excepted.push({ ...failure, message });
    }
    return excepted;
  };
}

/** Returns one failure for each check that the request does not pass. An undecided policy does not pass either. */
async function failuresOf(
  policy: string,
  engine: Engine,
  request: AdmissionRequest,
  facts: FactSource,
): Promise<readonly Failure[]> {
  const result = await decideThroughPhases(engine, request, facts, { phases: ['validate'] });
  if (result.kind === 'undecided' || result.outcome.undecided)
    return [{ policy, message: 'whether it complies was not checked' }];

  const failures = result.outcome.decisions
    .filter(({ ignored }) => !ignored)
    .map((decision) => ({
      policy,
      ...(decision.check && { check: decision.check }),
      message: publishedMessage(decision),
    }));
  return [...new Map(failures.map((failure) => [failure.check, failure])).values()];
}

/**
 * Finds by bisection the smallest count for which `holds` is true. It must be false for 0 and true for `most`. A further
 * exception never makes a check fail, so the exception at that count is one that the request needs.
 */
async function smallestCount(most: number, holds: (count: number) => Promise<boolean>): Promise<number> {
  let [tooFew, enough] = [0, most];
  while (enough - tooFew > 1) {
    const middle = Math.floor((tooFew + enough) / 2);
    if (await holds(middle)) enough = middle;
    else tooFew = middle;
  }
  return enough;
}

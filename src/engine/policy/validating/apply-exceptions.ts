/**
 * Which failed validations of a policy the exceptions of a request let pass. `#compiler/native` and
 * `#compiler/prefilter` say the same in CEL.
 */
import { type JsonObject, memo } from '#engine/values';
import { readsName } from '../compiled/expressions.ts';
import type { CompiledException, CompiledValidatingBinding } from '../compiled/format.ts';
import type { LoadedValidatingPolicy } from '../compiled/policy-set.ts';
import type { Dispatch } from '../evaluation/dispatch.ts';
import { traceTo } from '../evaluation/trace.ts';
import { allowedLists, extendsToOldObject, isForParts } from '../matching/allowed-lists.ts';
import { exceptsCheck, exempts, isWholeException } from '../matching/exceptions.ts';
import { checkOf, OTHER_CHECKS } from './checks.ts';
import { withoutExceptedParts } from './excepted-parts.ts';
import { meetsConditions } from './exception-values.ts';
import { nearMisses, nearMissNote } from './near-misses.ts';
import { runValidations, type ValidationEnvironment, type ValidationResult } from './run-validations.ts';

export interface Excepted {
  /** Where the exceptions cover only some of the failing containers or values, this is the failure of the others. */
  readonly result: ValidationResult;
  /** The exceptions that together let a failure pass. Absent if it stands. */
  readonly exceptions?: readonly CompiledException[];
}

/** One evaluation of a policy. */
interface Evaluation {
  readonly dispatch: Dispatch;
  readonly loaded: LoadedValidatingPolicy;
  readonly binding: CompiledValidatingBinding;
  readonly environment: ValidationEnvironment;
}

type Objects = Readonly<Record<'object' | 'oldObject', JsonObject | null>>;

/** The validations on the objects without their excepted parts. There are no results if nothing was left out. */
interface Trial extends Objects {
  readonly used: readonly CompiledException[];
  readonly results: readonly ValidationResult[];
}

/** `results` are those of the policy's validations, in their order. */
export function applyExceptions(evaluation: Evaluation, results: readonly ValidationResult[]): readonly Excepted[] {
  const { dispatch, loaded, environment } = evaluation;
  const { policy } = loaded;
  const rechecksPasses = mayTolerateOldViolations(evaluation);
  const isNeeded = rechecksPasses || results.some(({ kind }) => kind !== 'passed');
  const active = isNeeded ? (dispatch.set.compiled.activeExceptions ?? []) : [];
  const ofRequest = active.filter((exception) => exempts(exception, policy.name, dispatch.attributes));
  if (ofRequest.length === 0 || results.length === 0) return results.map((result) => ({ result }));

  const { object } = environment('validations');
  const holding = ofRequest.filter((exception) => holdsFor(evaluation, exception, object));
  const trials = memo<Trial>(results.length);

  const apply = (result: ValidationResult, index: number): Excepted => {
    if (result.kind === 'passed' && !rechecksPasses) return { result };

    const validation = result.kind === 'error' && result.endsEvaluation ? undefined : policy.validations[index];
    const ofCheck = ofRequest.filter((exception) =>
      validation ? exceptsCheck(exception, policy.name, checkOf(validation)) : isWholeException(exception),
    );
    const forAll = ofCheck.find((exception) => holding.includes(exception) && !isForParts(exception));
    if (forAll) return { result, exceptions: [forAll] };

    const forParts = ofCheck.filter(isForParts);
    const trial = trials(String(forParts.map(({ name }) => name)), () => trialWithout(evaluation, forParts, holding));
    const remaining = trial.results[index];
    if (remaining?.kind === 'passed') return { result, exceptions: trial.used };

    if (result.kind === 'passed') {
      const isOwedToOldParts =
        remaining?.kind === 'failed' && validateAgain(evaluation, { ...trial, object })[index]?.kind === 'failed';
      if (!isOwedToOldParts) return { result };
    }

    // An error that only the smaller object causes must not replace a failure: `failurePolicy: Ignore` would admit it.
    const failure = remaining?.kind === 'failed' ? remaining : result;
    return { result: withNearMisses(evaluation, failure, index, forParts, trial) };
  };

  return results.map(apply).map((excepted) => ({ ...excepted, result: withoutOtherChecks(excepted.result) }));
}

/**
 * Many policies let an update pass if the old object violates too. A Pod with one excepted container would count as
 * such a violator, and could take any other violation. So a check that passes must also do so without the old excepted
 * parts.
 */
function mayTolerateOldViolations({ dispatch, loaded, binding }: Evaluation): boolean {
  const { validations, variables } = loaded.policy;
  const expressions = [...validations, ...variables].map(({ expression }) => expression);
  return (
    dispatch.attributes.operation === 'UPDATE' &&
    binding.validationActions.includes('Deny') &&
    readsName(expressions, 'oldObject')
  );
}

function holdsFor(
  { dispatch, environment }: Evaluation,
  exception: CompiledException,
  object: JsonObject | null,
): boolean {
  return !exception.matchConditions || meetsConditions(dispatch, exception, { ...environment('validations'), object });
}

/** `holding` are the exceptions whose match conditions are true for the request. */
function trialWithout(
  evaluation: Evaluation,
  exceptions: readonly CompiledException[],
  holding: readonly CompiledException[],
): Trial {
  const { object, oldObject } = evaluation.environment('validations');
  const { work } = evaluation.dispatch;

  const holdsForOld = (exception: CompiledException): boolean =>
    (holding.includes(exception) && extendsToOldObject(exception)) || holdsFor(evaluation, exception, oldObject);
  const reduced = withoutExceptedParts(
    object,
    exceptions.filter((exception) => holding.includes(exception)),
    work,
  );
  const reducedOld = withoutExceptedParts(oldObject, oldObject ? exceptions.filter(holdsForOld) : [], work);

  const objects = { object: reduced.object, oldObject: reducedOld.object };
  const used = [...new Set([...reduced.used, ...reducedOld.used])];
  // An exception that held only for the old object can make a check stricter, but excuses nothing.
  const excusing = used.filter((exception) => holding.includes(exception));
  return { ...objects, used: excusing, results: used.length > 0 ? validateAgain(evaluation, objects) : [] };
}

/** The failure with a message that names only what no exception lists, and the exceptions that came close. */
function withNearMisses(
  evaluation: Evaluation,
  failure: ValidationResult,
  index: number,
  exceptions: readonly CompiledException[],
  trial: Trial,
): ValidationResult {
  const byValue = exceptions.filter((exception) => allowedLists(exception).length > 0);
  if (failure.kind !== 'failed' || byValue.length === 0) return failure;

  const { object, close } = nearMisses(
    trial.object,
    byValue,
    holdsFor.bind(undefined, evaluation),
    evaluation.dispatch.work,
  );
  if (close.length === 0) return failure;

  const shorter = validateAgain(evaluation, { ...trial, object })[index];
  const { message } = withoutOtherChecks(shorter?.kind === 'failed' ? shorter : failure);
  return { ...failure, message: `${message} ${nearMissNote(close)}` };
}

function withoutOtherChecks<Result extends ValidationResult>(result: Result): Result {
  return result.kind === 'failed' ? { ...result, message: result.message.split(OTHER_CHECKS)[0] } : result;
}

/** Runs the validations on other objects. The request's trace does not show this run. */
function validateAgain(
  { dispatch, loaded, environment }: Evaluation,
  { object, oldObject }: Objects,
): readonly ValidationResult[] {
  const { set, work, scopes } = dispatch;
  const trace = traceTo({ decisions: [], records: [] }, { policy: loaded.policy.name });
  return set.unobserved(() =>
    runValidations(loaded, (part) => ({ ...environment(part), object, oldObject }), { trace, work, scopes }),
  );
}

/**
 * Finds the containers that make a check fail, so that a drafted exception names only those. It runs *trials*: it
 * validates the object again with some of its containers left out.
 */
import { containerReader } from '#compiler/compile/exceptions/container-reads.ts';
import {
  type CompiledPolicies,
  type CompiledValidatingPolicy,
  checkOf,
  containerNames,
  type Decision,
  notedExceptions,
  type Outcome,
  withoutContainers,
} from '#engine/policy';
import { type JsonObject, stringAt } from '#engine/values';

/**
 * A check that has failed. `check` is absent if the policy's only validation has no name, or for an error outside of
 * its validations.
 */
export type Failure = Pick<Decision, 'policy' | 'check'>;

/** Validates the request again, with `change` applied to its old and new object. `undefined` if that is undecided. */
export type Revalidate = (change: (object: JsonObject | null) => JsonObject | null) => Promise<Outcome | undefined>;

/**
 * Whether a decision is a violation that no exception covers. An exception turns a violation into a warning, and adds a
 * note to its message. So a denial or an error is never covered: a note in its message is only quoted text.
 */
export function isUncovered({ ignored, action, message }: Decision): boolean {
  return !ignored && (action === 'Deny' || action === 'Error' || notedExceptions(message).length === 0);
}

/**
 * Creates a function that returns, for a failure of this request, the containers that an exception has to name. It
 * returns `undefined` if leaving out containers does not help, as for a setting of the Pod itself.
 *
 * That takes one trial for each container, and two more. The failures of a request share their trials.
 */
export function failingContainers(
  object: JsonObject | null,
  { validating }: CompiledPolicies,
  revalidate: Revalidate,
): (failure: Failure) => Promise<readonly string[] | undefined> {
  const allNames = containerNames(object);
  const trials = new Map<string, Promise<Outcome | undefined>>();

  const passesWithout = async (names: readonly string[], failure: Failure): Promise<boolean> => {
    const key = JSON.stringify(names);
    const trial =
      trials.get(key) ??
      revalidate((object) => withoutContainers(object, (container) => names.includes(stringAt(container, 'name'))));
    trials.set(key, trial);
    return hasPassed(await trial, failure);
  };

  return async (failure) => {
    const policy = validating.find(({ name }) => name === failure.policy);
    if (!policy || !readsContainers(policy, failure.check)) return undefined;
    if (!(await passesWithout(allNames, failure))) return undefined;

    // Try each container alone.
    const failing: string[] = [];
    for (const name of allNames) {
      const otherNames = allNames.filter((other) => other !== name);
      if (!(await passesWithout(otherNames, failure))) failing.push(name);
    }

    // Confirm that the check passes once the failing containers are gone.
    return failing.length > 0 && (await passesWithout(failing, failure)) ? failing : undefined;
  };
}

/**
 * Whether a check has passed in a trial: its policy's validations ran, and left no uncovered violation of the check.
 */
export function hasPassed(trial: Outcome | undefined, { policy, check }: Failure): boolean {
  const { decisions = [], records = [] } = trial ?? {};
  // Removing containers can make the policy's match conditions skip it. That is not a pass: under a real exception, the
  // match conditions would still see all containers.
  const wasEvaluated = records.some(
    (record) => record.policy === policy && record.field?.startsWith('spec.validations'),
  );
  return (
    wasEvaluated &&
    !decisions.some((decision) => decision.policy === policy && decision.check === check && isUncovered(decision))
  );
}

/** Whether a check's expression reads containers. Without `check`, whether any check of the policy does. */
export function readsContainers(policy: CompiledValidatingPolicy, check: string | undefined): boolean {
  return policy.validations
    .filter((validation) => check === undefined || checkOf(validation) === check)
    .some(({ expression }) => containerReader(policy)(expression.source).length > 0);
}

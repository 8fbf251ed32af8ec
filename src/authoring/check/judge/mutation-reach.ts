/**
 * Decides whether a mutation that has not run could make an object pass a validation, by itself or through other
 * mutations.
 *
 * What a mutation that lacks a fact would do is not known. If the answer here is yes, not-checked.ts reports a
 * denial as "not checked". So a wrong yes hides a real denial, and a wrong no fails a manifest that a cluster admits.
 */
import { canTrigger, repairableFields } from '#compiler/compile';
import type { CompiledMutatingPolicy, CompiledPolicies } from '#engine/policy';
import { type JsonObject, memoFor } from '#engine/values';
import type { Failure } from '../drafts/failing-containers.ts';

export interface ValidatedRequest {
  readonly isCreation: boolean;
  /** What the validations have seen. */
  readonly object: JsonObject | null;
}

const cachedWriters = memoFor<readonly CompiledMutatingPolicy[]>(1024);

/**
 * Whether `mutation`, or a mutation that it could trigger, can write a field that would repair the failed check. If a
 * mutation's text does not show which field it writes, the answer is yes.
 */
export function couldSatisfy(
  compiled: CompiledPolicies,
  mutation: string,
  { policy, check }: Failure,
  { isCreation, object }: ValidatedRequest,
): boolean {
  const validation = compiled.validating.find(({ name }) => name === policy);
  if (!validation) return true;

  const canRepair = (known: JsonObject | null) => (writer: CompiledMutatingPolicy) =>
    repairableFields(writer, validation, { check, isCreation, object: known }).length > 0;

  // An object can only rule out a repair, so the writers that could repair any object are found once.
  const writers = cachedWriters(compiled, JSON.stringify([mutation, policy, check, isCreation]), () =>
    withTriggered(mutation, compiled.mutating, isCreation).filter(canRepair(null)),
  );
  return writers.some(canRepair(object));
}

/** The mutation of this name, and each other one that reads what it writes, since that could then act. */
function withTriggered(
  mutation: string,
  mutating: readonly CompiledMutatingPolicy[],
  isCreation: boolean,
): readonly CompiledMutatingPolicy[] {
  // A loop over a Set also visits what it adds.
  const writers = new Set(mutating.filter(({ name }) => name === mutation));
  for (const writer of writers)
    for (const other of mutating) if (canTrigger(writer, other, isCreation)) writers.add(other);
  return [...writers];
}

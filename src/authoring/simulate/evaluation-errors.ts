/** The errors of one evaluation, in the form from which `lint` finds their causes. */
import type { Outcome } from '#engine/policy';

export interface EvaluationError {
  readonly policy: string;
  /** The path of the expression, such as `spec.validations[0].expression`. Absent if a patch has failed. */
  readonly field?: string | undefined;
  /** The key of a "no such key". It can come from an object, so it is only compared, and never printed. */
  readonly missingKey?: string | undefined;
}

/** Lists the errors in an outcome, whatever their effect. */
export function listErrors({ records, decisions }: Outcome): readonly EvaluationError[] {
  const ofExpressions = records
    .filter(({ message }) => message !== undefined)
    .map(({ policy, field, message = '' }) => ({ policy, field, missingKey: /no such key: (.+)$/.exec(message)?.[1] }));
  // Only the error of an evaluation has a `detail`. That of a missing param, for example, has none.
  const others = decisions.filter(
    ({ policy, detail }) => detail !== undefined && !ofExpressions.some((error) => error.policy === policy),
  );
  return [...ofExpressions, ...others.map(({ policy }) => ({ policy }))];
}

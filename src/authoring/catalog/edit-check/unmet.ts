/** Finds the exceptions and conditions that no sample has met. The samples say nothing about what those exempt. */
import { queryExpressions } from '#compiler/compile';
import { listAddedKinds } from '#compiler/prefilter';
import type { CompiledExpression, CompiledPolicies } from '#engine/policy';
import { ALLOW_CONDITION } from '#engine/policy/matching/allowed-lists.ts';

/** What the samples have met so far. `trialJudge` adds to it. */
export interface Met {
  /** The names of the exceptions that let a sample pass. */
  readonly exceptions: Set<string>;
  /** The compiled code of each expression that was true for a sample, and of each that was false. */
  readonly wereTrue: Set<unknown>;
  readonly wereFalse: Set<unknown>;
}

/**
 * Returns phrases such as "the exception `a`". `shipped` has the match conditions that are not the team's own.
 * `now` is in milliseconds since the epoch.
 */
export function listUnmet(
  { validating, exceptions = [] }: CompiledPolicies,
  met: Met,
  shipped: readonly string[],
  now: number,
): readonly string[] {
  const isOpen = ({ expression }: { readonly expression: CompiledExpression }): boolean => {
    const code = 'code' in expression ? expression.code : undefined;
    return hasUntriedPart(expression) || !met.wereTrue.has(code) || !met.wereFalse.has(code);
  };

  const conditions = validating
    .flatMap(({ matchConditions }) => matchConditions)
    .filter(({ name }) => listAddedKinds([name]).length === 0)
    .filter((condition) => !shipped.includes(condition.expression.source) && isOpen(condition));
  // The engine does not show whether an exception's condition was ever false, so one about the `spec` stays open.
  const unmet = exceptions
    .filter(({ expires }) => Date.parse(expires) > now)
    .filter(
      ({ name, matchConditions = [] }) =>
        !met.exceptions.has(name) ||
        matchConditions.some(
          (condition) =>
            condition.name !== ALLOW_CONDITION && queryExpressions([condition.expression]).reads('object.spec'),
        ),
    );

  return [
    ...unmet.map(({ name }) => `the exception \`${name}\``),
    ...conditions.map(({ name }) => `the match condition \`${name}\``),
  ];
}

/** Samples hardly vary the `spec`, so they can meet one half of `a || b` and miss the other. */
function hasUntriedPart(expression: CompiledExpression): boolean {
  const query = queryExpressions([expression]);
  return query.reads('object.spec') && query.calls('_||_', '_&&_', '_?_:_');
}

/**
 * Translates `preconditions` and `deny.conditions` (Kyverno pkg/engine/variables/evaluate.go). The condition
 *
 *   {key: "{{ request.object.spec.replicas }}", operator: GreaterThan, value: 3}
 *
 * gives two expressions: that it holds, and that it is *valid*, here that `replicas` is present. A variable that fails
 * is an error in Kyverno, so the callers must let the failure policy decide where it is not valid.
 */

import { isList } from '#engine/values';
import type { Input } from '../input.ts';
import { literal, TRUE } from '../ir/expr.ts';
import { and, choose, concat, implies, junction, not, or } from '../ir/logic.ts';
import { assuming } from '../ir/simplify.ts';
import type { IrExpr } from '../ir/types.ts';
import { perBranch, satisfies } from '../ir/value.ts';
import { messageOnOneLine } from '../native.ts';
import { isOneOf } from '../request.ts';
import { CONDITION_OPERATORS } from './operators.ts';
import type { VariableScope } from './variables/scope.ts';
import { substituted, substitutedIn } from './variables/variables.ts';

export interface ConditionTest {
  /** True if no variable fails in the conditions that Kyverno evaluates. */
  readonly valid: IrExpr;
  /** True if the conditions are valid and true. */
  readonly holds: IrExpr;
}

/**
 * Translates a list of conditions, which must all hold, or a map with `any` and `all`. Absent conditions hold. Throws
 * `Unsupported`.
 */
export function translateConditions(input: Input, scope: VariableScope): ConditionTest {
  const tests = (list: Input): readonly ConditionTest[] =>
    list.items().map((item) => item.within(() => conditionOf(item, scope)));
  if (isList(input.value)) return inOrder('&&', tests(input));
  const { any, all } = input.fields(['any', 'all']);
  if (any.isGiven && any.isEmpty) any.refuse('an empty `any` is ambiguous: remove it');
  const parts = [...(any.isGiven ? [inOrder('||', tests(any))] : []), inOrder('&&', tests(all))];
  return { valid: and(...parts.map(({ valid }) => valid)), holds: and(...parts.map(({ holds }) => holds)) };
}

/**
 * Joins tests. Kyverno stops at the first condition that decides, so a variable that fails in a later one does not
 * count.
 */
function inOrder(operator: '&&' | '||', tests: readonly ConditionTest[]): ConditionTest {
  return {
    valid: tests.reduceRight(
      (later, { valid, holds }) => and(valid, or(assuming(valid, later), operator === '&&' ? not(holds) : holds)),
      TRUE,
    ),
    holds: tests.reduceRight(
      (later, { valid, holds }) => and(valid, junction(operator, [holds, later])),
      literal(operator === '&&'),
    ),
  };
}

/** Translates one condition. Its `holds` may only be evaluated where it is valid, which `inOrder` ensures. */
function conditionOf(input: Input, scope: VariableScope): ConditionTest {
  const fields = input.fields(['key', 'operator', 'value', 'message']);
  const name = fields.operator.choice(Object.keys(CONDITION_OPERATORS) as (keyof typeof CONDITION_OPERATORS)[]);
  const isForSets = name.endsWith('In');
  const key = substitutedIn(fields.key, scope, isForSets);
  const value = substitutedIn(fields.value, scope, isForSets);

  // The operators take no null. With a null `value` only `NotEquals` holds.
  const test = (left: IrExpr): IrExpr => {
    const compared = satisfies(value, (whole) => perBranch(whole, (right) => CONDITION_OPERATORS[name](left, right)));
    return name.startsWith('NotEqual') ? implies(value.present, compared) : compared;
  };

  // If the key has few possible values, as `request.operation` has, try each of them now.
  const { choices } = key.expr.type;
  const holds = choices?.every((choice) => test(literal(choice)).kind === 'literal')
    ? isOneOf(
        key.expr,
        choices.filter((choice) => test(literal(choice)).value),
      )
    : satisfies(key, (whole) => perBranch(whole, test));
  return { valid: and(key.valid, value.valid), holds };
}

/**
 * Builds what Kyverno appends to the message of a denial: `; <message>` for the first condition of `any` that holds,
 * and for each of `all`.
 */
export function conditionMessages(input: Input, scope: VariableScope): IrExpr {
  const [any, all] = isList(input.value) ? [[], input.items()] : [input.at('any').items(), input.at('all').items()];
  const suffix = (item: Input): IrExpr => {
    const message = messageOnOneLine(item.at('message').string());
    return message ? substituted(`; ${message}`, scope).expr : literal('');
  };

  const ofAny = any.reduceRight(
    (otherwise, item) => choose(item === any.at(-1) ? TRUE : conditionOf(item, scope).holds, suffix(item), otherwise),
    literal(''),
  );

  return concat(ofAny, ...all.map(suffix));
}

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
import type { Expr } from '../ir/types.ts';
import { perBranch, satisfies } from '../ir/value.ts';
import { oneLine } from '../native.ts';
import { isOneOf } from '../request.ts';
import { OPERATORS } from './operators.ts';
import type { Scope } from './variables/scope.ts';
import { substituted, valueIn } from './variables/variables.ts';

export interface Test {
  /** True if no variable fails in the conditions that Kyverno evaluates. */
  readonly valid: Expr;
  /** True if the conditions are valid and true. */
  readonly holds: Expr;
}

/**
 * Translates a list of conditions, which must all hold, or a map with `any` and `all`. Absent conditions hold. Throws
 * `Unsupported`.
 */
export function conditionsOf(input: Input, scope: Scope): Test {
  const tests = (list: Input): readonly Test[] =>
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
function inOrder(operator: '&&' | '||', tests: readonly Test[]): Test {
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
function conditionOf(input: Input, scope: Scope): Test {
  const fields = input.fields(['key', 'operator', 'value', 'message']);
  const name = fields.operator.choice(Object.keys(OPERATORS) as (keyof typeof OPERATORS)[]);
  const isForSets = name.endsWith('In');
  const key = valueIn(fields.key, scope, isForSets);
  const value = valueIn(fields.value, scope, isForSets);

  // The operators take no null. With a null `value` only `NotEquals` holds.
  const test = (left: Expr): Expr => {
    const compared = satisfies(value, (whole) => perBranch(whole, (right) => OPERATORS[name](left, right)));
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
export function conditionMessages(input: Input, scope: Scope): Expr {
  const [any, all] = isList(input.value) ? [[], input.items()] : [input.at('any').items(), input.at('all').items()];
  const suffix = (item: Input): Expr => {
    const message = oneLine(item.at('message').string());
    return message ? substituted(`; ${message}`, scope).expr : literal('');
  };

  const ofAny = any.reduceRight(
    (otherwise, item) => choose(item === any.at(-1) ? TRUE : conditionOf(item, scope).holds, suffix(item), otherwise),
    literal(''),
  );

  return concat(ofAny, ...all.map(suffix));
}

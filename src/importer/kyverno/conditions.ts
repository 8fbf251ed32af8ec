/** `preconditions` and `deny.conditions` (Kyverno pkg/engine/variables/evaluate.go). */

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
  /** No variable fails in the conditions that Kyverno gets to. */
  readonly valid: Expr;
  /** They are valid and true. */
  readonly holds: Expr;
}

export function conditionsOf(input: Input, scope: Scope): Test {
  const tests = (list: Input): readonly Test[] =>
    list.items().map((item) => item.within(() => conditionOf(item, scope)));
  if (isList(input.value)) return inOrder('&&', tests(input));
  const { any, all } = input.fields(['any', 'all']);
  if (any.isGiven && any.isEmpty) any.refuse('an empty `any` is ambiguous: remove it');
  const parts = [...(any.isGiven ? [inOrder('||', tests(any))] : []), inOrder('&&', tests(all))];
  return { valid: and(...parts.map(({ valid }) => valid)), holds: and(...parts.map(({ holds }) => holds)) };
}

/** Evaluation stops at the first condition that decides. */
function inOrder(operator: '&&' | '||', tests: readonly Test[]): Test {
  return {
    valid: tests.reduceRight(
      (rest, { valid, holds }) => and(valid, or(assuming(valid, rest), operator === '&&' ? not(holds) : holds)),
      TRUE,
    ),
    holds: tests.reduceRight(
      (rest, { valid, holds }) => and(valid, junction(operator, [holds, rest])),
      literal(operator === '&&'),
    ),
  };
}

function conditionOf(input: Input, scope: Scope): Test {
  const fields = input.fields(['key', 'operator', 'value', 'message']);
  const name = fields.operator.choice(Object.keys(OPERATORS) as (keyof typeof OPERATORS)[]);
  const isForSets = name.endsWith('In');
  const [key, value] = [valueIn(fields.key, scope, isForSets), valueIn(fields.value, scope, isForSets)];
  const test = (left: Expr): Expr => {
    const compared = satisfies(value, (whole) => perBranch(whole, (right) => OPERATORS[name](left, right)));
    return name.startsWith('NotEqual') ? implies(value.present, compared) : compared;
  };
  const { choices } = key.expr.type;
  const holds = choices?.every((one) => test(literal(one)).kind === 'literal')
    ? isOneOf(
        key.expr,
        choices.filter((one) => test(literal(one)).value),
      )
    : satisfies(key, (whole) => perBranch(whole, test));
  return { valid: and(key.valid, value.valid), holds };
}

/** What Kyverno appends to the message of a denial: `; <message>` for the conditions that hold. */
export function conditionMessages(input: Input, scope: Scope): Expr {
  const [any, all] = isList(input.value) ? [[], input.items()] : [input.at('any').items(), input.at('all').items()];
  const suffix = (item: Input): Expr => {
    const message = oneLine(item.at('message').string());
    return message ? substituted(`; ${message}`, scope).expr : literal('');
  };
  const first = any.reduceRight(
    (rest, item) => choose(item === any.at(-1) ? TRUE : conditionOf(item, scope).holds, suffix(item), rest),
    literal(''),
  );
  return concat(first, ...all.map(suffix));
}

/**
 * Translates the leaves of a pattern: wildcards, comparisons, ranges, `|` and `&` (Kyverno pkg/engine/pattern). For an
 * integer `x`, the pattern `">=1 & <=5"` gives `x >= 1 && x <= 5`.
 */

import type { Json } from '#engine/values';
import { refuse } from '../../input.ts';
import { FALSE, literal, stringLiteralOf, TRUE } from '../../ir/expr.ts';
import { and, buildComparison, choose, implies, isIn, or } from '../../ir/logic.ts';
import { every } from '../../ir/loops.ts';
import { compareAmounts, isDuration, isQuantity, like, numberInLiteral, stringOf } from '../../ir/strings.ts';
import type { IrExpr, OptionalValue } from '../../ir/types.ts';
import { ABSENT, asList, satisfies } from '../../ir/value.ts';
import { deepEqual } from '../jmespath/result.ts';
import { readsSettings } from '../variables/context.ts';
import type { VariableScope } from '../variables/scope.ts';
import { substituted, translateTemplate } from '../variables/variables.ts';

/** Matches `1-10`, or `1!-10` for what is outside of that range. The ends can have units. */
export const RANGE = /^([-+]?\d+(?:\.\d+)?[A-Za-z]*)(!?)-([-+]?\d+(?:\.\d+)?[A-Za-z]*)$/;

/**
 * Builds the condition that a value, which may be absent, matches a scalar pattern. If the value is a list, all its
 * items must match.
 */
export function scalarPattern(value: OptionalValue, pattern: Json, scope: VariableScope): IrExpr {
  const test = leafTest(pattern, scope);
  const given =
    value.present.value === false ? FALSE : every(asList(value.expr), (item) => test({ expr: item, present: TRUE }));
  return choose(value.present, given, test(ABSENT));
}

/**
 * Returns the test for one value. The pattern `null` matches an absent value, and `""`, `0` and `false`. Throws
 * `Unsupported`.
 */
function leafTest(pattern: Json, scope: VariableScope): (value: OptionalValue) => IrExpr {
  if (pattern === null)
    return ({ expr, present }) => implies(present, or(...['', 0, false].map((zero) => deepEqual(expr, literal(zero)))));

  const { expr } = substituted(pattern, scope);
  const text = stringLiteralOf(expr);
  if (text !== undefined) return (value) => stringPattern(value, text);
  if (expr.type.kind === 'bool') return (value) => satisfies(value, (actual) => deepEqual(actual, expr));
  if (expr.type.kind === 'number')
    return (value) => satisfies(value, (actual) => or(deepEqual(actual, expr), deepEqual(actual, stringOf(expr))));
  if (readsSettings(expr)) refuse('a pattern from a ConfigMap has no translation: use `deny`');

  const template = translateTemplate(String(pattern), scope);
  if (!template.string(template.text.replace(/[*?]/g, '')).type.isPlain)
    scope.note('operators such as `|` in the value of a variable are plain characters now, not a part of the pattern');
  return (value) => stringPattern(value, template.text, template.string);
}

/**
 * Builds the condition for a pattern with `|` and `&`. `fill` turns a part of it into an expression, and so can fill
 * the placeholders of variables.
 */
export function stringPattern(value: OptionalValue, pattern: string, fill: (text: string) => IrExpr = literal): IrExpr {
  const alternatives = pattern.split('|').map((alternative) => alternative.trim());
  const isWord = (text: string): boolean => /^[A-Za-z][\w./:-]*$/.test(text) && isQuantity(fill(text)).value === false;
  if (value.expr.type.kind === 'string' && alternatives.every(isWord)) return isIn(value.expr, literal(alternatives));
  return or(
    ...alternatives.map((alternative) =>
      and(...alternative.split('&').map((term) => termMatches(value, term.trim(), fill))),
    ),
  );
}

/** Builds the condition for one term: a range, or an operand with an optional `!`, `<`, `<=`, `>` or `>=`. */
function termMatches(value: OptionalValue, term: string, fill: (text: string) => IrExpr): IrExpr {
  const [, from, outside, to] = RANGE.exec(term) ?? [];
  if (from) return stringPattern(value, outside ? `<${from} | >${to}` : `>=${from} & <=${to}`);

  const [, sign = '==', operandText = term] = /^(>=|<=|>|<|!)\s*(.+)$/s.exec(term) ?? [];
  const operator = sign === '!' ? '!=' : sign;
  const operand = fill(operandText);

  // An absent field is compared as the amount 0.
  if (value.present.value === false) {
    if (operand.kind !== 'literal' && sign === '==' && !operand.type.isQuantity) return FALSE;
    const zero = isDuration(operand).value === true && isQuantity(operand).value === false ? '0s' : '0';
    return compareAmounts(literal(zero), operator, operand, FALSE);
  }

  return comparedWith(value.expr, operator, operand);
}

/**
 * Compares a value that is present with an operand: as numbers, durations or quantities if both are, and otherwise as a
 * text and a glob, which has no order.
 */
function comparedWith(expr: IrExpr, operator: string, operand: IrExpr): IrExpr {
  const { kind } = expr.type;
  const isEquality = operator === '==' || operator === '!=';
  const number = numberInLiteral(operand);
  if (kind === 'map' || kind === 'list') return FALSE;
  if (kind === 'number' && number !== undefined) return buildComparison(expr, operator, number);

  const matches =
    kind === 'bool'
      ? choose(expr, like(literal('true'), operand), like(literal('false'), operand))
      : like(stringOf(expr), operand);

  const asText = isEquality ? buildComparison(matches, operator, true) : FALSE;
  if (kind === 'bool' || (isEquality && operand.kind !== 'literal' && !expr.type.isQuantity)) return asText;
  return compareAmounts(stringOf(expr), operator, operand, asText);
}

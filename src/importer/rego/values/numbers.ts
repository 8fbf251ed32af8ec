/** Arithmetic. Rego has one type of number, of any size; CEL has 64-bit integers and doubles, and does not mix them. */

import { double, type Json, normalizeInt, numberOf } from '#engine/values';
import { type Note, refuse } from '../../input.ts';
import { call, node } from '../../ir/expr.ts';
import { compare } from '../../ir/logic.ts';
import { DOUBLE, type Expr, INTEGER } from '../../ir/types.ts';
import { type Flow, NONE, single, when } from '../flow/flow.ts';
import { constantExpr } from './types.ts';

/** The note for a translation that computes with doubles. */
export const ROUNDING =
  'it computes with doubles, where Rego has more digits: two numbers that agree in their first 15 digits may compare differently';

export function asDouble(number: Expr): Expr {
  const known = numberOf(number.value);
  if (known !== undefined) return constantExpr(double(Number(known)));
  return number.type.numeric === 'double' ? number : call('double', DOUBLE, number);
}

/** Converts a number to an int. The flow has no solution where it has a fraction. */
export function asInteger(number: Expr): Flow<Expr> {
  if (number.type.numeric === 'int') return single(number);
  if (number.kind === 'literal') return NONE;
  const whole = call('int', INTEGER, number);
  return when(compare(call('double', DOUBLE, whole), '==', asDouble(number)), single(whole));
}

export type Operator = '+' | '-' | '*' | '/' | '%';

/**
 * Builds `a <operator> b`: with ints if both are and it is no `/`, and otherwise with doubles. A division by zero is
 * undefined. For `%`, both must be ints. An int that overflows is an error at admission.
 */
export function arithmetic(a: Expr, operator: Operator, b: Expr, note: Note): Flow<Expr> {
  const [left, right] = [numberOf(a.value), numberOf(b.value)];
  const divides = operator === '/' || operator === '%';
  if (divides && right === 0) return NONE;
  if (left !== undefined && right !== undefined) return single(constantExpr(folded(left, operator, right, note)));
  const isWhole = operator !== '/' && a.type.numeric === 'int' && b.type.numeric === 'int';
  if (!isWhole) note(ROUNDING);
  const result = node('operator', operator, isWhole ? [a, b] : [asDouble(a), asDouble(b)], isWhole ? INTEGER : DOUBLE);
  if (!divides || right !== undefined) return single(result);

  const isNotZero =
    b.type.numeric === 'int' ? compare(b, '!=', 0) : compare(asDouble(b), '!=', constantExpr(double(0)));
  return when(isNotZero, single(result));
}

/** Computes an operation on two constants: exactly if they and the result are integers, and otherwise with doubles. */
function folded(a: number | bigint, operator: Operator, b: number | bigint, note: Note): Json {
  if (operator === '*' && !Number.isFinite(Number(a) * Number(b))) refuse('a constant would be too large');
  if ([a, b].every((number) => typeof number === 'bigint' || Number.isInteger(number))) {
    const [left, right] = [BigInt(a), BigInt(b)];
    if (operator === '+' || operator === '-') return normalizeInt(operator === '+' ? left + right : left - right);
    if (operator === '*' || operator === '%') return normalizeInt(operator === '*' ? left * right : left % right);
    if (left % right === 0n) return normalizeInt(left / right);
  }

  const [left, right] = [Number(a), Number(b)];
  const results = { '+': left + right, '-': left - right, '*': left * right, '/': left / right, '%': left % right };
  const result = results[operator];
  note(ROUNDING);
  return Number.isInteger(result) ? normalizeInt(BigInt(result)) : result;
}

/** Arithmetic. Rego has one type of number, of any size; CEL has 64-bit integers and doubles, and does not mix them. */

import { double, type Json, normalizeInt, numberOf } from '#engine/values';
import { type NoteDifference, refuse } from '../../input.ts';
import { call, node } from '../../ir/expr.ts';
import { buildComparison } from '../../ir/logic.ts';
import { DOUBLE, INTEGER, type IrExpr } from '../../ir/types.ts';
import { type Flow, NO_SOLUTION, single, when } from '../flow/flow.ts';
import { constantExpr } from './types.ts';

/** The note for a translation that computes with doubles. */
export const ROUNDING =
  'it computes with doubles, where Rego has more digits: two numbers that agree in their first 15 digits may compare differently';

export function asDouble(number: IrExpr): IrExpr {
  const known = numberOf(number.value);
  if (known !== undefined) return constantExpr(double(Number(known)));
  return number.type.numeric === 'double' ? number : call('double', DOUBLE, number);
}

/** Converts a number to an int. The flow has no solution where it has a fraction. */
export function asInteger(number: IrExpr): Flow<IrExpr> {
  if (number.type.numeric === 'int') return single(number);
  if (number.kind === 'literal') return NO_SOLUTION;
  const whole = call('int', INTEGER, number);
  return when(buildComparison(call('double', DOUBLE, whole), '==', asDouble(number)), single(whole));
}

export type ArithmeticOperator = '+' | '-' | '*' | '/' | '%';

/**
 * Builds `a <operator> b`: with ints if both are and it is no `/`, and otherwise with doubles. A division by zero is
 * undefined. For `%`, both must be ints. An int that overflows is an error at admission.
 */
export function arithmetic(a: IrExpr, operator: ArithmeticOperator, b: IrExpr, note: NoteDifference): Flow<IrExpr> {
  const [left, right] = [numberOf(a.value), numberOf(b.value)];
  const divides = operator === '/' || operator === '%';
  if (divides && right === 0) return NO_SOLUTION;
  if (left !== undefined && right !== undefined) return single(constantExpr(folded(left, operator, right, note)));
  const isWhole = operator !== '/' && a.type.numeric === 'int' && b.type.numeric === 'int';
  if (!isWhole) note(ROUNDING);
  const result = node('operator', operator, isWhole ? [a, b] : [asDouble(a), asDouble(b)], isWhole ? INTEGER : DOUBLE);
  if (!divides || right !== undefined) return single(result);

  const isNotZero =
    b.type.numeric === 'int'
      ? buildComparison(b, '!=', 0)
      : buildComparison(asDouble(b), '!=', constantExpr(double(0)));
  return when(isNotZero, single(result));
}

/** Computes an operation on two constants: exactly if they and the result are integers, and otherwise with doubles. */
function folded(a: number | bigint, operator: ArithmeticOperator, b: number | bigint, note: NoteDifference): Json {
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

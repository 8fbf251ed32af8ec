/** Translates the built-in functions for arithmetic, and those that read numbers from strings. */

import { double, normalizeInt } from '#engine/values';
import { type NoteDifference, refuse } from '../../input.ts';
import { call, mapOf, method, named, node, select, stringLiteralOf, typed } from '../../ir/expr.ts';
import { buildComparison, choose } from '../../ir/logic.ts';
import { BOOL, DOUBLE, INTEGER, type IrExpr, STRING } from '../../ir/types.ts';
import { all, bind, type Flow, mapLeaves, NO_SOLUTION, single, when } from '../flow/flow.ts';
import { asKind } from '../values/access.ts';
import { merged } from '../values/merge.ts';
import { type ArithmeticOperator, arithmetic, asDouble, ROUNDING } from '../values/numbers.ts';
import { constantExpr } from '../values/types.ts';
import { computed, fromJson, numberIn, type RegoValue } from '../values/value.ts';
import { asValues, type Builtin, type Builtins, onKinds, onValues } from './builtin.ts';

/** Declares an arithmetic operator. ../values/numbers.ts builds its CEL. */
export function operation(operator: ArithmeticOperator): Builtin {
  const kind = operator === '%' ? 'integer' : 'number';
  return onKinds([kind, kind], ([a, b], note) => asValues(arithmetic(a, operator, b, note)));
}

const DECIMAL = '[-+]?([0-9]+[.]?[0-9]*|[.][0-9]+)([eE][-+]?[0-9]+)?';

/**
 * The strings of Go's `ParseFloat`, which both languages call. It also reads hexadecimal numbers and `1_000`. The
 * pattern lets through all that begin like those; `double` fails for the rest of them, and the request is denied.
 */
const NUMBER = `^${DECIMAL}$|^[-+]?(0[xX].*[pP]|[0-9.]+_[0-9])`;

/** Parses a constant number. An integer keeps all of its digits. */
function exactNumber(text: string): IrExpr {
  const number = /^[-+]?\d+$/.test(text) ? BigInt(text.replace('+', '')) : Number(text);
  if (typeof number === 'number' && !Number.isFinite(number)) refuse(`the number \`${text}\` has no translation`);
  return constantExpr(typeof number === 'bigint' || Number.isInteger(number) ? normalizeInt(BigInt(number)) : number);
}

/** Translates `to_number` of a string, which is undefined unless that is a number. */
function parsed(text: IrExpr, note: NoteDifference): Flow<IrExpr> {
  const known = stringLiteralOf(text);
  if (known !== undefined) return new RegExp(NUMBER).test(known) ? single(exactNumber(known)) : NO_SOLUTION;
  note(ROUNDING);
  return when(method(text, 'matches', BOOL, NUMBER), single(call('double', DOUBLE, text)));
}

function toNumber(value: RegoValue, note: NoteDifference): Flow<RegoValue> {
  const cases = all([
    asKind(value, 'number'),
    bind(asKind(value, 'string'), (text) => parsed(text, note)),
    mapLeaves(asKind(value, 'bool'), (flag) => typed(choose(flag, constantExpr(1), constantExpr(0)), INTEGER)),
    mapLeaves(asKind(value, 'null'), () => constantExpr(0)),
  ]);
  return merged(asValues(cases));
}

/** `k` is 1000 and `ki` is 1024, up to `e` and `ei`. */
const MULTIPLES: readonly (readonly [string, bigint])[] = [...'kmgtpe'].flatMap((letter, index) => [
  [letter, 1000n ** BigInt(index + 1)] as const,
  [`${letter}i`, 1024n ** BigInt(index + 1)] as const,
]);

/**
 * Translates `units.parse_bytes` (`isBytes`) or `units.parse`. The first takes `1.5GiB` in any case, and drops the
 * fraction of a byte. In the second, `m` is a thousandth. Both ignore quotes, and are undefined for any other text.
 */
function parseUnits(given: IrExpr, isBytes: boolean, note: NoteDifference): Flow<RegoValue> {
  const pattern = `^${DECIMAL}([kmgtpeKMGTPE][iI]?${isBytes ? '[bB]?' : ''})?$`;
  const known = stringLiteralOf(given)?.replaceAll('"', '');
  if (known !== undefined) return new RegExp(pattern).test(known) ? constantAmount(known, isBytes, note) : NO_SOLUTION;

  note(ROUNDING);
  const text = given.type.isQuantity ? given : method(given, 'replace', STRING, '"', '');
  return when(method(text, 'matches', BOOL, pattern), single(computed(computedAmount(text, isBytes))));
}

/** Multiplies the number in a valid constant by its unit. */
function constantAmount(text: string, isBytes: boolean, note: NoteDifference): Flow<RegoValue> {
  const [, amount = '', unit = ''] = /^(.*?)([a-z]*)$/i.exec(text) ?? [];
  const multiple = new Map(MULTIPLES).get(unit.toLowerCase().replace('b', '')) ?? 1n;
  const isMilli = !isBytes && unit === 'm';
  const factor = constantExpr(normalizeInt(isMilli ? 1000n : multiple));

  return mapLeaves(arithmetic(exactNumber(amount), isMilli ? '/' : '*', factor, note), (total) =>
    computed(isBytes ? rounded(total, Math.trunc) : total),
  );
}

/** Builds the same for a valid text of the request, with the unit looked up in the variable `multiples`. */
function computedAmount(text: IrExpr, isBytes: boolean): IrExpr {
  const rows = [['', 1n] as const, ...MULTIPLES].map(
    ([unit, factor]) => [unit, constantExpr(double(Number(factor)))] as const,
  );
  const multiples = named('multiples', typed(mapOf(rows), { kind: 'map', item: DOUBLE }));

  const suffix = method(method(text, 'lowerAscii', STRING), 'find', STRING, '[a-z]*$');
  const unit = isBytes ? method(suffix, 'replace', STRING, 'b', '') : suffix;
  const amount = call('double', DOUBLE, method(text, 'find', STRING, `^${DECIMAL}`));
  const total = node('operator', '*', [amount, select(multiples, unit)], DOUBLE);
  if (isBytes) return call('int', INTEGER, total);

  const milli = node('operator', '/', [amount, constantExpr(double(1000))], DOUBLE);
  return typed(choose(method(text, 'endsWith', BOOL, 'm'), milli, total), DOUBLE);
}

/** Rounds a constant. Any other expression is returned as it is. */
function rounded(number: IrExpr, round: (value: number) => number): IrExpr {
  return typeof number.value === 'number' ? constantExpr(normalizeInt(BigInt(round(number.value)))) : number;
}

/**
 * Declares `floor` (with `<`) or `ceil` (with `>`). CEL has only `int`, which rounds towards zero, so `floor(x)` is
 * `x < double(int(x)) ? int(x) - 1 : int(x)`.
 */
function rounding(round: (value: number) => number, operator: '<' | '>'): Builtin {
  return onKinds(['number'], ([number]) => {
    if (number.kind === 'literal' || number.type.numeric === 'int') return rounded(number, round);
    const whole = call('int', INTEGER, number);
    const further = node('operator', operator === '<' ? '-' : '+', [whole, 1], INTEGER);
    return typed(choose(buildComparison(number, operator, asDouble(whole)), further, whole), INTEGER);
  });
}

const MAX_RANGE_LENGTH = 1000;

export const NUMBERS: Builtins = {
  plus: operation('+'),
  mul: operation('*'),
  div: operation('/'),
  rem: operation('%'),
  abs: onKinds(['number'], ([number], note) =>
    merged(
      asValues(
        all([when(buildComparison(number, '<', 0), arithmetic(constantExpr(0), '-', number, note)), single(number)]),
      ),
    ),
  ),
  floor: rounding(Math.floor, '<'),
  ceil: rounding(Math.ceil, '>'),
  to_number: onValues(['value'], ([value], note) => toNumber(value, note)),
  'units.parse_bytes': onKinds(['string'], ([text], note) => parseUnits(text, true, note)),
  'units.parse': onKinds(['string'], ([text], note) => parseUnits(text, false, note)),
  'numbers.range': onKinds(['integer', 'integer'], (ends) => {
    const [first = Number.NaN, last = Number.NaN] = ends.map((end) => Number(numberIn(computed(end))));
    const length = Math.abs(last - first) + 1;
    // The length is NaN if an end is not a constant, which is refused too.
    if (!(length <= MAX_RANGE_LENGTH))
      refuse(`\`numbers.range\` is only translated for up to ${MAX_RANGE_LENGTH} constants`);
    return single(fromJson(Array.from({ length }, (_, index) => first + index * Math.sign(last - first))));
  }),
};

/**
 * Builds the conditions for truth, equality and order of Rego's values. Unlike CEL, Rego compares values of any two
 * types: they are unequal, and are ordered by the *rank* of their types (`KINDS`, then sets).
 */

import { refuse } from '../../input.ts';
import { arg, FALSE, isOperator, literal, stringLiteralOf, TRUE, unnamed } from '../../ir/expr.ts';
import { and, buildComparison, choose, holdsFor, not, or } from '../../ir/logic.ts';
import type { IrExpr } from '../../ir/types.ts';
import { isOneOf } from '../../request.ts';
import { bind, single, when } from '../flow/flow.ts';
import { solutionExists } from '../flow/tidy.ts';
import { toCel } from './materialize.ts';
import { aligned, hasKind, KINDS, narrowToKind, possibleKindsOf } from './types.ts';
import {
  type Collection,
  compareConstants,
  computed,
  fromJson,
  hasExactFields,
  isConstant,
  isSet,
  numberIn,
  type RegoValue,
  rankOf,
} from './value.ts';

/** Builds the condition that a value counts as true. Only `false` fails a statement; `null`, `0` and `""` hold. */
export function holds(value: RegoValue): IrExpr {
  return not(regoEquals(value, fromJson(false)));
}

/** Returns the ranks of all types that a value can have. */
function ranksOf(value: RegoValue): readonly number[] {
  return value.kind === 'computed'
    ? possibleKindsOf(value.expr.type).map((kind) => KINDS.indexOf(kind))
    : [rankOf(value)];
}

/** Builds the condition `a == b`. Throws `Unsupported` if that needs a value which CEL cannot hold. */
export function regoEquals(a: RegoValue, b: RegoValue): IrExpr {
  if (isConstant(a) && isConstant(b)) return literal(compareConstants(a, b) === 0);
  if (!ranksOf(a).some((rank) => ranksOf(b).includes(rank))) return FALSE;

  const byCount = comparedCount(a, '==', b);
  if (byCount) return byCount;
  if (isSet(a) && isSet(b)) return and(isSubset(a, b), isSubset(b, a));

  if (a.kind === 'tuple' && b.kind === 'tuple') {
    if (a.items.length !== b.items.length) return FALSE;
    return and(...a.items.map((item, index) => regoEquals(item, b.items[index] ?? item)));
  }

  if (a.kind === 'struct' && b.kind === 'struct' && hasExactFields(a) && hasExactFields(b)) {
    const pairs = [...a.fields].map(([key, { value }]) => [value, b.fields.get(key)?.value] as const);
    return and(
      literal(a.fields.size === b.fields.size),
      ...pairs.map(([left, right]) => (right ? regoEquals(left, right) : FALSE)),
    );
  }

  const [known, other] = isConstant(a) ? [a, b] : [b, a];
  if (other.kind === 'collection' && isEmptyConstant(known)) return not(solutionExists(other.entries('members')));
  return equalInCel(toCel(other), toCel(known));
}

function isEmptyConstant(value: RegoValue): boolean {
  return isConstant(value) && [fromJson([]), fromJson({})].some((empty) => compareConstants(value, empty) === 0);
}

/** Builds `left == right` in a form that CEL's checker accepts. A constant must be on the right. */
function equalInCel(left: IrExpr, right: IrExpr): IrExpr {
  const text = stringLiteralOf(right);
  if (text !== undefined && left.type.choices) return isChoice(left, text);
  // The values of `object.get(a, "b", "none")` can have different types. Compared one by one, each type may decide the
  // result.
  if (isOperator(left, '?') && left.type.kind === 'dyn' && right.kind === 'literal') {
    const [yes = FALSE, no = FALSE] = left.args
      .slice(1)
      .map((branch) => regoEquals(computed(withoutDyn(branch)), computed(right)));
    if (no.kind === 'literal') return choose(arg(left, 0), yes, no);
  }

  const align = aligned([left, right]);
  return buildComparison(align(left), '==', right);
}

function withoutDyn(expr: IrExpr): IrExpr {
  return expr.kind === 'call' && expr.name === 'dyn' ? arg(expr, 0) : expr;
}

/** What CEL's methods of these names do to a text that is ASCII. */
export const CASE_CHANGES: Readonly<Record<'lowerAscii' | 'upperAscii', (text: string) => string>> = {
  lowerAscii: (text) => text.toLowerCase(),
  upperAscii: (text) => text.toUpperCase(),
};

/**
 * Builds `expr == text` for a string whose choices are known. It looks through a change of case: `lower(kind) == "pod"`
 * is `kind == "Pod"`.
 */
function isChoice(expr: IrExpr, text: string): IrExpr {
  const call = unnamed(expr);
  const change = call.name === 'lowerAscii' || call.name === 'upperAscii' ? CASE_CHANGES[call.name] : undefined;
  const original = arg(call, 0);
  const fitting = change && original.type.choices?.filter((choice) => change(choice) === text);
  return fitting ? isOneOf(original, fitting) : isOneOf(expr, [text]);
}

function isSubset(part: Collection, whole: Collection): IrExpr {
  const isMember = (wanted: RegoValue): IrExpr =>
    solutionExists(bind(whole.entries('members'), ({ value }) => when(regoEquals(wanted, value), single(value))));
  return not(solutionExists(bind(part.entries('members'), ({ value }) => when(not(isMember(value)), single(value)))));
}

const MIRRORED: Readonly<Record<string, string>> = { '==': '==', '<': '>', '<=': '>=', '>': '<', '>=': '<=' };

/**
 * Builds a comparison of a `count` that only asks whether there is a member, such as `count(x) > 0`, without counting.
 * Returns `undefined` for any other comparison.
 */
function comparedCount(a: RegoValue, operator: string, b: RegoValue): IrExpr | undefined {
  if (b.kind === 'computed' && b.isPositive && isConstant(a)) return comparedCount(b, MIRRORED[operator] ?? '', a);
  if (a.kind !== 'computed' || !a.isPositive) return undefined;
  const question = `${operator} ${numberIn(b)}`;
  if (['> 0', '>= 1'].includes(question)) return a.isPositive;
  return ['== 0', '<= 0', '< 1'].includes(question) ? not(a.isPositive) : undefined;
}

/**
 * Builds the condition `a <operator> b`, with a case for each pair of types that the two can have. `operator` is `<`,
 * `<=`, `>` or `>=`. Throws `Unsupported` for two arrays, objects or sets. Two values of unknown type that turn out to
 * be such are an error at admission.
 */
export function inOrder(a: RegoValue, operator: string, b: RegoValue): IrExpr {
  if (isConstant(a) && isConstant(b)) return literal(holdsFor(operator, compareConstants(a, b)));

  const hasRank = (value: RegoValue, rank: number): IrExpr =>
    value.kind === 'computed' ? hasKind(value.expr, KINDS[rank] ?? 'null') : TRUE;
  const orderWithinRank = (rank: number): IrExpr => {
    const kind = KINDS[rank];
    if (kind === 'null') return literal(holdsFor(operator, 0));
    const areTypesUnknown = ranksOf(a).length > 2 && ranksOf(b).length > 2;
    if (!kind || (rank >= KINDS.indexOf('list') && !areTypesUnknown))
      return refuse('CEL cannot order arrays, objects or sets');
    return buildComparison(narrowToKind(toCel(a), kind), operator, narrowToKind(toCel(b), kind));
  };

  const rows = ranksOf(a).map((left) => {
    const tests = ranksOf(b).map((right) =>
      and(hasRank(b, right), left === right ? orderWithinRank(left) : literal(holdsFor(operator, left - right))),
    );
    return and(hasRank(a, left), or(...tests));
  });

  return comparedCount(a, operator, b) ?? or(...rows);
}

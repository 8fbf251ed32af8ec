/**
 * Builds the operators of the IR (expr.ts). Each builder folds constants, so a translator can state the general case
 * and still get short CEL: `and(TRUE, x)` is `x`, and `isIn(x, ["a"])` is `x == "a"`.
 *
 * A result can therefore be any kind of node. To ask whether it is always true, test `result.value === true`.
 */

import { builderFor, type NodeAdapter } from '#compiler/cel-logic';
import { folded } from './constants.ts';
import {
  arg,
  call,
  EMPTY_LIST,
  exprOf,
  isOperator,
  itemsOf,
  listOf,
  literal,
  NULL,
  named,
  node,
  type Operand,
  same,
  stringLiteralOf,
  TRUE,
  typed,
} from './expr.ts';
import { BOOL, commonType, DYN, type IrExpr, NUMBER } from './types.ts';

/** Returns the operands of `&&`, `||` or `+`. Any other expression is its own only term. */
export function termsOf(expr: IrExpr, operator: string): readonly IrExpr[] {
  return isOperator(expr, operator) ? expr.args : [expr];
}

/** Adapts `IrExpr` to the boolean algebra of `#compiler/cel-logic`. */
export const NODES: NodeAdapter<IrExpr> = {
  bool: literal,
  operatorOf: ({ kind, name }) => (kind === 'operator' ? name : undefined),
  operation: (symbol, operands) => node('operator', symbol, operands, BOOL),
  // The name of a loop variable is only a proposal.
  hashOf: ({ kind, name, id }) => (id ? kind : `${kind} ${name}`),
  isSame: (a, b) => same(a, b),
  opposite,
};

export const BUILDER = builderFor(NODES);
export const { and, or, not, joined: junction } = BUILDER;

export function implies(premise: IrExpr, conclusion: IrExpr): IrExpr {
  return or(not(premise), conclusion);
}

const OPPOSITES: Readonly<Record<string, string>> = {
  '==': '!=',
  '!=': '==',
  '<': '>=',
  '>=': '<',
  '>': '<=',
  '<=': '>',
};

/**
 * Negates an expression without a `!` in front, which is easier to read: `a < b` becomes `a >= b`, and `exists(x, y)`
 * becomes `all(x, !y)`. Returns `undefined` for any other form.
 */
function opposite(expr: IrExpr): IrExpr | undefined {
  if (expr.kind === 'literal') return literal(!expr.value);
  if (isOperator(expr, '?')) return choose(arg(expr, 0), not(arg(expr, 1)), not(arg(expr, 2)));
  if (expr.kind === 'loop')
    return {
      ...expr,
      name: expr.name === 'all' ? 'exists' : 'all',
      args: expr.args.with(-1, not(expr.args.at(-1) ?? NULL)),
    };

  const name = expr.kind === 'operator' && OPPOSITES[expr.name];
  return name ? { ...expr, name } : undefined;
}

/** Builds `test ? yes : no`. A choice between bools with a literal side becomes `&&` or `||`. */
export function choose(test: IrExpr, yes: IrExpr, no: IrExpr): IrExpr {
  if (test.kind === 'literal') return test.value ? yes : no;
  if (same(yes, no)) return yes;
  const type = commonType([yes.type, no.type]) ?? DYN;
  if (type.kind === 'bool' && (yes.kind === 'literal' || no.kind === 'literal')) return BUILDER.either(test, yes, no);
  return node('operator', '?', [test, yes, no], type);
}

/** Whether `a <operator> b` holds, given a number with the sign of `a - b`. */
export function holdsFor(operator: string, difference: number): boolean {
  if (operator === '!=') return difference !== 0;
  if (difference === 0) return operator.includes('=');
  return operator.includes(difference < 0 ? '<' : '>');
}

/**
 * Builds a comparison with `==`, `!=`, `<`, `<=`, `>` or `>=`. In an equality, a literal moves to the right side, where
 * other code looks for it.
 */
export function buildComparison(left: IrExpr, operator: string, operand: Operand): IrExpr {
  const right = exprOf(operand);
  if (typeof left.value === 'number' && typeof right.value === 'number')
    return literal(holdsFor(operator, left.value - right.value));
  if (operator === '!=') return not(buildComparison(left, '==', right));

  if (operator === '==') {
    if (same(left, right)) return TRUE;
    if (left.kind === 'literal')
      return right.kind === 'literal' ? literal(same(left, right)) : buildComparison(right, '==', left);
    if (left.type.kind === 'bool' && typeof right.value === 'boolean') return right.value ? left : not(left);
  }

  return node('operator', operator, [left, right], BOOL);
}

/** Builds `item in list`. It becomes plain comparisons for a list of at most one item, or if those can be folded. */
export function isIn(item: IrExpr, list: IrExpr): IrExpr {
  const items = itemsOf(list);
  if (items && (items.length < 2 || item.kind === 'literal'))
    return or(...items.map((candidate) => buildComparison(item, '==', candidate)));
  return node('operator', 'in', [item, list], BOOL);
}

/** Builds `a + b + …` for strings or for lists. It drops empty operands, and merges neighbours that are written out. */
export function concat(...operands: readonly Operand[]): IrExpr {
  const given = operands.map(exprOf);
  const parts: IrExpr[] = [];
  for (const part of given.flatMap((operand) => termsOf(operand, '+'))) {
    const last = parts.at(-1) ?? NULL;
    const before = itemsOf(last);
    const after = itemsOf(part);
    if (part.value === '' || after?.length === 0) continue;
    if (before && after) parts.splice(-1, 1, listOf([...before, ...after]));
    else if (stringLiteralOf(last) && stringLiteralOf(part)) parts.splice(-1, 1, literal(`${last.value}${part.value}`));
    else parts.push(part);
  }
  if (parts.length < 2) return parts[0] ?? given[0] ?? EMPTY_LIST;
  return node('operator', '+', parts, commonType(parts.map(({ type }) => type)) ?? DYN);
}

export function sizeExpr(expr: IrExpr): IrExpr {
  const known = itemsOf(expr)?.length ?? (expr.value === '' ? 0 : undefined);
  return known === undefined ? call('size', NUMBER, expr) : literal(known);
}

/** Builds a node again with other arguments, and folds it as its builder would. Code that rewrites a tree uses this. */
export function rebuild(expr: IrExpr, args: readonly IrExpr[]): IrExpr {
  const [a = NULL, b = NULL, c = NULL] = args;
  const { kind, name } = expr;
  if (kind === 'operator') {
    if (name === '&&' || name === '||') return junction(name, args);
    if (name === '!') return not(a);
    if (name === '?') return choose(a, b, c);
    if (name === 'in') return isIn(a, b);
    if (name === '+' && expr.type.kind !== 'number') return concat(...args);
    if (name in OPPOSITES) return buildComparison(a, name, b);
  }

  if (kind === 'loop') {
    const isOverNothing = same(a, EMPTY_LIST) || same(a, literal({}));
    if (isOverNothing && expr.type.kind === 'list') return typed(EMPTY_LIST, expr.type);

    // `all(x, true)` and `exists(x, false)` have the same result for any list as for an empty one.
    const resultIfEmpty = name === 'all';
    const isConstant = isOverNothing || args.at(-1)?.value === resultIfEmpty;
    if (expr.type.kind === 'bool' && isConstant) return literal(resultIfEmpty);
  }

  if (kind === 'call' && name === 'size') return sizeExpr(a);
  return kind === 'named' ? named(name, a) : folded({ ...expr, args });
}

/** Replaces each occurrence of `part` in an expression, and folds the result. */
export function replacePart(expr: IrExpr, part: IrExpr, replacement: IrExpr): IrExpr {
  if (same(expr, part)) return replacement;
  return rebuild(
    expr,
    expr.args.map((child) => replacePart(child, part, replacement)),
  );
}

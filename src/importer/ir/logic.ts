/** Operators of the intermediate form. Each folds constants, so that front ends can state the general case. */

import { builderFor, type Nodes } from '#compiler/cel-logic';
import { folded } from './constants.ts';
import {
  arg,
  call,
  constant,
  EMPTY,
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
  TRUE,
  typed,
} from './expr.ts';
import { BOOL, commonType, DYN, type Expr, NUMBER } from './types.ts';

export function termsOf(expr: Expr, operator: string): readonly Expr[] {
  return isOperator(expr, operator) ? expr.args : [expr];
}

export const NODES: Nodes<Expr> = {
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

export function implies(premise: Expr, conclusion: Expr): Expr {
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

/** A reader follows `a >= b` and `all(x, !y)` more easily than a `!` in front. */
function opposite(expr: Expr): Expr | undefined {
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

/** `test ? yes : no`. */
export function choose(test: Expr, yes: Expr, no: Expr): Expr {
  if (test.kind === 'literal') return test.value ? yes : no;
  if (same(yes, no)) return yes;
  const type = commonType([yes.type, no.type]) ?? DYN;
  if (type.kind === 'bool' && (yes.kind === 'literal' || no.kind === 'literal')) return BUILDER.either(test, yes, no);
  return node('operator', '?', [test, yes, no], type);
}

/** Whether a comparison holds for two values with this difference. */
export function holdsFor(operator: string, difference: number): boolean {
  if (operator === '!=') return difference !== 0;
  return operator.includes(difference === 0 ? '=' : difference < 0 ? '<' : '>');
}

export function compare(left: Expr, operator: string, operand: Operand): Expr {
  const right = exprOf(operand);
  if (typeof left.value === 'number' && typeof right.value === 'number')
    return literal(holdsFor(operator, left.value - right.value));
  if (operator === '!=') return not(compare(left, '==', right));
  if (operator === '==') {
    if (same(left, right)) return TRUE;
    if (left.kind === 'literal')
      return right.kind === 'literal' ? literal(same(left, right)) : compare(right, '==', left);
    if (left.type.kind === 'bool' && typeof right.value === 'boolean') return right.value ? left : not(left);
  }
  return node('operator', operator, [left, right], BOOL);
}

export function isIn(item: Expr, list: Expr): Expr {
  const items = itemsOf(list);
  if (items && (items.length < 2 || item.kind === 'literal'))
    return or(...items.map((one) => compare(item, '==', one)));
  return node('operator', 'in', [item, list], BOOL);
}

/** Joins strings, or lists. */
export function concat(...operands: readonly Operand[]): Expr {
  const given = operands.map(exprOf);
  const parts: Expr[] = [];
  for (const part of given.flatMap((one) => termsOf(one, '+'))) {
    const last = parts.at(-1) ?? NULL;
    const [before, after] = [itemsOf(last), itemsOf(part)];
    if (part.value === '' || after?.length === 0) continue;
    if (before && after) parts.splice(-1, 1, listOf([...before, ...after]));
    else if (constant(last) && constant(part)) parts.splice(-1, 1, literal(`${last.value}${part.value}`));
    else parts.push(part);
  }
  if (parts.length < 2) return parts[0] ?? given[0] ?? EMPTY;
  return node('operator', '+', parts, commonType(parts.map(({ type }) => type)) ?? DYN);
}

export function sizeOf(expr: Expr): Expr {
  const known = itemsOf(expr)?.length ?? (expr.value === '' ? 0 : undefined);
  return known === undefined ? call('size', NUMBER, expr) : literal(known);
}

/** The node with other arguments, folded again. */
export function rebuild(expr: Expr, args: readonly Expr[]): Expr {
  const [a = NULL, b = NULL, c = NULL] = args;
  const { kind, name } = expr;
  if (kind === 'operator') {
    if (name === '&&' || name === '||') return junction(name, args);
    if (name === '!') return not(a);
    if (name === '?') return choose(a, b, c);
    if (name === 'in') return isIn(a, b);
    if (name === '+' && expr.type.kind !== 'number') return concat(...args);
    if (name in OPPOSITES) return compare(a, name, b);
  }
  const hasNoTurn = kind === 'loop' && (same(a, EMPTY) || same(a, literal({})));
  if (hasNoTurn && expr.type.kind === 'list') return typed(EMPTY, expr.type);
  if (kind === 'loop' && expr.type.kind === 'bool' && (hasNoTurn || args.at(-1)?.value === (name === 'all')))
    return literal(name === 'all');
  if (kind === 'call' && name === 'size') return sizeOf(a);
  return kind === 'named' ? named(name, a) : folded({ ...expr, args });
}

export function substitute(expr: Expr, part: Expr, replacement: Expr): Expr {
  if (same(expr, part)) return replacement;
  return rebuild(
    expr,
    expr.args.map((one) => substitute(one, part, replacement)),
  );
}

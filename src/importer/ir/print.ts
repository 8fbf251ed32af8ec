/** Writes the intermediate form as CEL. */

import {
  bracketed,
  callDoc,
  type Doc,
  fieldDoc,
  flatText,
  hasDoc,
  indexDoc,
  LEVELS,
  layOut,
  listDoc,
  literalDoc,
  loopDoc,
  mapDoc,
  methodDoc,
  operatorDoc,
  operatorLevel,
  parenthesisedDoc,
  READABLE,
} from '#compiler/cel-text';
import { Double } from '#engine/values';
import { arg, call, constant, declaredBy, EMPTY, identifier, isClosed, isOperator, NULL, same } from './expr.ts';
import { DYN, type Expr } from './types.ts';

/** The names of the loop variables in scope. */
type Locals = ReadonlyMap<symbol | undefined, string>;

/** `named` parts are written in place; `hoist` makes variables of them first. */
export function printCel(expr: Expr): string {
  return layOut(docOf(expr, new Map()));
}

/** Replaces `named` parts with references to `variables`, to which it adds them in the order of their dependencies. */
export function hoist(expr: Expr, variables: Map<string, Expr>): Expr {
  const inner = { ...expr, args: expr.args.map((one) => hoist(one, variables)) };
  if (expr.kind !== 'named') return inner;
  const value = arg(inner, 0);
  if (!isClosed(value)) return value;
  const isFree = (one: string): boolean => !KEYWORDS.test(one) && same(variables.get(one) ?? value, value);
  const name = isFree(expr.name) ? expr.name : otherName(expr.name, value, variables.get(expr.name) ?? NULL, isFree);
  variables.set(name, value);
  return identifier(`variables.${name}`, expr.type);
}

/** For a name that `holder` has already: with a word that tells the two values apart, such as `limit_memory`, or else `other_limit`. */
function otherName(name: string, value: Expr, holder: Expr, isFree: (name: string) => boolean): string {
  const common = new Set([name, ...wordsOf(holder)]);
  const proposals = wordsOf(value).flatMap((word) => (common.has(word) ? [] : [`${name}_${word}`]));
  return proposals.find(isFree) ?? freeName(`other_${name}`, isFree);
}

/** The last word of each field, key, variable and short string in the expression, from left to right. */
export function wordsOf(expr: Expr): readonly string[] {
  const text = expr.kind === 'name' || expr.kind === 'local' ? expr.name : (constant(expr) ?? '');
  const [word] = (!/\s/.test(text) && /[A-Za-z]\w{2,30}$/.exec(text.slice(-40))) || [];
  return word === undefined ? expr.args.flatMap(wordsOf) : [word];
}

export function freeName(proposal: string, isFree: (name: string) => boolean): string {
  let name = proposal;
  for (let count = 2; !isFree(name); count++) name = `${proposal}${count}`;
  return name;
}

const KEYWORDS =
  /^(?:true|false|null|in|as|break|const|continue|else|for|function|if|import|let|loop|package|return|var|void|while)$/;

function levelOf(expr: Expr): number {
  if (expr.kind === 'named') return levelOf(arg(expr, 0));
  if (expr.kind === 'source') return 0;
  if (expr.kind === 'has' && !fieldName(expr)) return LEVELS.relation;
  if (expr.kind !== 'operator') return LEVELS.member;
  // `&&` and `||` share a level, so that a mixture of them gets parentheses.
  return expr.name === '||' ? LEVELS.and : operatorLevel(expr.name, expr.args.length);
}

function fieldName(expr: Expr): string | undefined {
  const name = constant(arg(expr, 1)) ?? '';
  return /^[A-Za-z]\w*$/.test(name) && !KEYWORDS.test(name) ? name : undefined;
}

function operandDoc(expr: Expr, level: number, locals: Locals): Doc {
  if (levelOf(expr) > level) return docOf(expr, locals);
  if (isOperator(expr, '?') && same(arg(expr, 1), EMPTY) && arg(expr, 2).kind === 'list')
    return ['(', operandDoc(arg(expr, 0), LEVELS.choice, locals), ' ? [] : ', docOf(arg(expr, 2), locals), ')'];
  const endsInComment = expr.kind === 'source' && /\/\/.*$/.test(expr.name);
  return parenthesisedDoc([docOf(expr, locals), endsInComment ? '\n' : '']);
}

function docOf(expr: Expr, locals: Locals): Doc {
  const doc = (one: Expr): Doc => docOf(one, locals);
  const target = (): Doc => operandDoc(arg(expr, 0), LEVELS.unary, locals);
  const field = fieldName(expr);
  switch (expr.kind) {
    case 'literal':
      return literalDoc(expr.value ?? null, READABLE);
    case 'name':
    case 'source':
      return expr.name;
    case 'local':
      return locals.get(expr.id) ?? expr.name;
    case 'named':
      return doc(arg(expr, 0));
    case 'select':
    case 'optional': {
      const isOptional = expr.kind === 'optional';
      return field ? fieldDoc(target(), field, isOptional) : indexDoc(target(), doc(arg(expr, 1)), isOptional);
    }
    case 'has':
      if (field) return hasDoc(target(), field);
      return operatorDoc('in', [operandDoc(arg(expr, 1), LEVELS.relation, locals), target()]);
    case 'call':
      return callDoc(expr.name, expr.args.map(doc));
    case 'method':
      // The arguments of `format` may have different types.
      if (expr.name === 'format' && arg(expr, 1).kind === 'list')
        return [target(), bracketed('.format([', packed(arg(expr, 1).args.map(doc)), '])')];
      return methodDoc(target(), expr.name, expr.args.slice(1).map(doc));
    case 'loop':
      return macroDoc(target(), expr, locals);
    case 'operator':
      return operationDoc(expr, locals);
    case 'list':
      return listDoc(homogeneous(expr.args).map(doc));
    case 'map':
      return entriesDoc(expr, locals);
  }
}

function macroDoc(range: Doc, expr: Expr, outer: Locals): Doc {
  const locals = new Map(outer);
  const names = declaredBy(expr).map(({ id, name }) => {
    const isFree = (one: string): boolean => ![...locals.values()].includes(one);
    const free = isFree(name) ? name : freeName(`other_${name}`, isFree);
    locals.set(id, free);
    return free;
  });
  const bodies = expr.args.slice(1 + names.length).map((body) => docOf(body, locals));
  return loopDoc(range, expr.name, names, bodies);
}

function operationDoc(expr: Expr, locals: Locals): Doc {
  const isChoice = expr.name === '?';
  const isMixed = isChoice && expr.type.kind === 'dyn' && arg(expr, 2).name !== 'dyn';
  const args = isMixed ? expr.args.with(2, call('dyn', DYN, arg(expr, 2))) : expr.args;
  // A choice in the last operand continues the chain, without parentheses.
  const continues = (one: Expr, index: number): boolean => isChoice && index === 2 && isOperator(one, '?');
  const operands = args.map((one, index) => operandDoc(one, continues(one, index) ? 0 : levelOf(expr), locals));
  const doc = operatorDoc(expr.name, operands);
  return expr.type.kind === 'string' && !isChoice ? [{ indented: [doc].flat() }] : doc;
}

const PACKED_WIDTH = 80;

/** Items of a list, with the short ones joined so that several share a line. */
function packed(items: readonly Doc[]): readonly Doc[] {
  const lines: Doc[] = [];
  for (const item of items) {
    const last = lines.at(-1);
    const joined = last === undefined ? undefined : `${flatText(last)}, ${flatText(item)}`;
    if (joined === undefined || joined.length > PACKED_WIDTH || joined.includes('\n')) lines.push(item);
    else lines.splice(-1, 1, joined);
  }
  return lines;
}

/** An operation reads best on one line, even a long one. */
const PATCH_WIDTH = 125;

function entriesDoc({ name, args }: Expr, locals: Locals): Doc {
  const values = args.filter((_, index) => index % 2 === 1);
  const entries = (name ? values : homogeneous(values)).map((value, index): readonly [Doc, Doc] => {
    const key = args[2 * index] ?? NULL;
    return [name ? String(key.value) : docOf(key, locals), docOf(value, locals)];
  });
  if (!name && values.length > 0 && values.every(({ kind, type }) => kind === 'literal' && type.kind === 'number'))
    return bracketed('{', packed(entries.map(([key, value]) => [key, ': ', value])), '}');
  const doc = mapDoc(entries, name);
  return name === 'JSONPatch' && flatText(doc).length <= PATCH_WIDTH ? flatText(doc) : doc;
}

/** Kubernetes refuses a literal whose members have different types. */
function homogeneous(members: readonly Expr[]): readonly Expr[] {
  const types = new Set(members.map((one) => checkedType(one) ?? one));
  return types.size > 1 ? members.map((one) => (one.name === 'dyn' ? one : call('dyn', DYN, one))) : members;
}

/** A name for the type that CEL's checker gives the expression, where that is certain. */
function checkedType({ kind, name, type, value }: Expr): string | undefined {
  if (kind === 'map' && name) return name;
  if (kind === 'name' && /^(object|oldObject)$/.test(name)) return 'object';
  if (type.kind === 'bool' && ['literal', 'operator', 'loop', 'has'].includes(kind)) return 'bool';
  if (value instanceof Double) return 'double';
  return typeof value === 'string' || Number.isInteger(value) ? typeof value : undefined;
}

/**
 * Writes the IR (expr.ts) as CEL that people will read and maintain. It builds a `Doc` for each node, and
 * `#compiler/cel-text` breaks that into lines.
 *
 * originals/coverage.ts compares a cluster's CEL with that of a new import. So after any change of the printed text,
 * here or in a translation, users of the affected rules are told to import them again.
 */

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
import {
  arg,
  call,
  declaredBy,
  EMPTY_LIST,
  identifier,
  isClosed,
  isOperator,
  NULL,
  same,
  stringLiteralOf,
} from './expr.ts';
import { DYN, type IrExpr } from './types.ts';

/** The names of the loop variables in scope. */
type Locals = ReadonlyMap<symbol | undefined, string>;

/** Writes an expression as CEL. `named` parts are written in place, unless `hoistVariables` has made variables of them first. */
export function printCel(expr: IrExpr): string {
  return layOut(docOf(expr, new Map()));
}

/**
 * Replaces each `named` part with `variables.<name>`, and adds its value to `variables`, after those that it reads.
 * Equal values with the same name share a variable. A part that reads a loop variable stays in place.
 */
export function hoistVariables(expr: IrExpr, variables: Map<string, IrExpr>): IrExpr {
  const inner = { ...expr, args: expr.args.map((child) => hoistVariables(child, variables)) };
  if (expr.kind !== 'named') return inner;

  const value = arg(inner, 0);
  if (!isClosed(value)) return value;

  const isFree = (candidate: string): boolean =>
    !KEYWORDS.test(candidate) && same(variables.get(candidate) ?? value, value);
  const name = isFree(expr.name) ? expr.name : otherName(expr.name, value, variables.get(expr.name) ?? NULL, isFree);
  variables.set(name, value);
  return identifier(`variables.${name}`, expr.type);
}

/**
 * Finds a name for `value` if the variable `holder` has the proposed one already. It adds a word that tells the two
 * values apart, as in `limit_memory`, or else falls back to `other_limit`.
 */
function otherName(name: string, value: IrExpr, holder: IrExpr, isFree: (name: string) => boolean): string {
  const common = new Set([name, ...wordsOf(holder)]);
  const proposals = wordsOf(value).flatMap((word) => (common.has(word) ? [] : [`${name}_${word}`]));
  return proposals.find(isFree) ?? freeName(`other_${name}`, isFree);
}

/**
 * Collects words from which to make a name: the last word of each field, key, variable and string without spaces, from
 * left to right.
 */
export function wordsOf(expr: IrExpr): readonly string[] {
  const text = expr.kind === 'name' || expr.kind === 'local' ? expr.name : (stringLiteralOf(expr) ?? '');
  const word = /\s/.test(text) ? undefined : /[A-Za-z]\w{2,30}$/.exec(text.slice(-40))?.[0];
  return word === undefined ? expr.args.flatMap(wordsOf) : [word];
}

/** Returns the proposal if it is free, and otherwise the first free one of `<proposal>2`, `<proposal>3` and so on. */
export function freeName(proposal: string, isFree: (name: string) => boolean): string {
  let name = proposal;
  for (let count = 2; !isFree(name); count++) name = `${proposal}${count}`;
  return name;
}

const KEYWORDS =
  /^(?:true|false|null|in|as|break|const|continue|else|for|function|if|import|let|loop|package|return|var|void|while)$/;

/**
 * Returns how tightly an expression binds. Nothing is known of an author's CEL (`source`), so it has the lowest level.
 */
function levelOf(expr: IrExpr): number {
  if (expr.kind === 'named') return levelOf(arg(expr, 0));
  if (expr.kind === 'source') return 0;
  if (expr.kind === 'has' && !fieldName(expr)) return LEVELS.relation;
  if (expr.kind !== 'operator') return LEVELS.member;
  // `&&` and `||` share a level, so that a mixture of them gets parentheses.
  return expr.name === '||' ? LEVELS.and : operatorLevel(expr.name, expr.args.length);
}

/**
 * Returns the key of a `select`, `optional` or `has` node if it can be written after a dot, and otherwise `undefined`.
 */
function fieldName(expr: IrExpr): string | undefined {
  const name = stringLiteralOf(arg(expr, 1)) ?? '';
  return /^[A-Za-z]\w*$/.test(name) && !KEYWORDS.test(name) ? name : undefined;
}

/** Writes an operand, in parentheses unless it binds more tightly than `level`. */
function operandDoc(expr: IrExpr, level: number, locals: Locals): Doc {
  if (levelOf(expr) > level) return docOf(expr, locals);
  // `(test ? [] : [` stays together, so that only the items of the list break into lines.
  if (isOperator(expr, '?') && same(arg(expr, 1), EMPTY_LIST) && arg(expr, 2).kind === 'list')
    return ['(', operandDoc(arg(expr, 0), LEVELS.choice, locals), ' ? [] : ', docOf(arg(expr, 2), locals), ')'];
  const endsInComment = expr.kind === 'source' && /\/\/.*$/.test(expr.name);
  return parenthesisedDoc([docOf(expr, locals), endsInComment ? '\n' : '']);
}

function docOf(expr: IrExpr, locals: Locals): Doc {
  const doc = (child: IrExpr): Doc => docOf(child, locals);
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

/** Writes a loop. A variable whose name is taken by an enclosing loop becomes `other_<name>`. */
function macroDoc(range: Doc, expr: IrExpr, outer: Locals): Doc {
  const locals = new Map(outer);
  const names = declaredBy(expr).map(({ id, name }) => {
    const isFree = (candidate: string): boolean => ![...locals.values()].includes(candidate);
    const free = isFree(name) ? name : freeName(`other_${name}`, isFree);
    locals.set(id, free);
    return free;
  });

  const bodies = expr.args.slice(1 + names.length).map((body) => docOf(body, locals));
  return loopDoc(range, expr.name, names, bodies);
}

/** Writes an operator with its operands. */
function operationDoc(expr: IrExpr, locals: Locals): Doc {
  const isChoice = expr.name === '?';
  // The checker refuses a choice between different types, unless one side is `dyn`.
  const isMixed = isChoice && expr.type.kind === 'dyn' && arg(expr, 2).name !== 'dyn';
  const args = isMixed ? expr.args.with(2, call('dyn', DYN, arg(expr, 2))) : expr.args;

  // A choice in the last operand continues the chain, without parentheses.
  const continues = (operand: IrExpr, index: number): boolean => isChoice && index === 2 && isOperator(operand, '?');
  const operands = args.map((operand, index) =>
    operandDoc(operand, continues(operand, index) ? 0 : levelOf(expr), locals),
  );
  const doc = operatorDoc(expr.name, operands);
  return expr.type.kind === 'string' && !isChoice ? [{ indented: [doc].flat() }] : doc;
}

const PACKED_WIDTH = 80;

/** Joins neighbouring short items of a list, so that several share a line. */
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

/** Up to this many characters, a JSON Patch operation stays on one line, where it reads best. */
const PATCH_WIDTH = 125;

/** Writes a map, or a message such as `JSONPatch{…}` if the node has a name. Its `args` alternate keys and values. */
function entriesDoc({ name, args }: IrExpr, locals: Locals): Doc {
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

/**
 * Wraps the members of a list or map in `dyn`, unless they certainly have the same type. Kubernetes refuses a literal
 * whose members have different types.
 */
function homogeneous(members: readonly IrExpr[]): readonly IrExpr[] {
  const types = new Set(members.map((member) => checkedType(member) ?? member));
  return types.size > 1
    ? members.map((member) => (member.name === 'dyn' ? member : call('dyn', DYN, member)))
    : members;
}

/** Returns a name for the type that CEL's checker gives the expression, or `undefined` if that is not certain. */
function checkedType({ kind, name, type, value }: IrExpr): string | undefined {
  if (kind === 'map' && name) return name;
  if (kind === 'name' && /^(object|oldObject)$/.test(name)) return 'object';
  if (type.kind === 'bool' && ['literal', 'operator', 'loop', 'has'].includes(kind)) return 'bool';
  if (value instanceof Double) return 'double';
  return typeof value === 'string' || Number.isInteger(value) ? typeof value : undefined;
}

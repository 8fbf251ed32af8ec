/**
 * Writes nodes and values as CEL, on one line. `node` in node.ts calls `formatNode` once for each new node.
 *
 * The text is also a node's identity, so trees that differ in meaning must never get the same text. It ends up in the
 * webhooks, so any change of format gives each cluster with a prefilter a new routing.
 */
import {
  callDoc,
  type Doc,
  fieldDoc,
  flatText,
  hasDoc,
  indexDoc,
  LEVELS,
  listDoc,
  literalText,
  loopDoc,
  mapDoc,
  mapEntriesOf,
  methodDoc,
  operatorDoc,
  operatorLevel,
  PORTABLE,
  parenthesisedDoc,
} from '#compiler/cel-text';
import { isDouble, type Value } from '#engine/cel/runtime.ts';
import { Double } from '#engine/values';

/** The fields of `NodeParts` (node.ts) that the text depends on. The arguments already have theirs. */
interface WritableNode {
  readonly kind: string;
  readonly name: string;
  readonly args: readonly (WritableNode & { readonly text: string })[];
  readonly variables?: readonly string[] | undefined;
}

/** cel-go's names of the operators, each with its symbol. */
const OPERATORS: ReadonlyMap<string, string> = new Map(
  '_?_:_ _||_ _&&_ _<_ _<=_ _>_ _>=_ _==_ _!=_ @in _+_ _-_ _*_ _/_ _%_ !_ -_'
    .split(' ')
    .map((name) => [name, name.replace(/[_@:]/g, '')]),
);

const INFIX_NAMES = new Map(
  [...OPERATORS].flatMap(([name, symbol]) => (name === `_${symbol}_` ? [[symbol, name]] : [])),
);

/**
 * Returns cel-go's name for an operator, such as `_==_` for `==`. It takes the string from the table where it can,
 * because V8 hashes each new string again to look it up.
 */
export function operatorName(symbol: string, operands: number): string {
  return operands === 1 ? `${symbol}_` : (INFIX_NAMES.get(symbol) ?? `_${symbol}_`);
}

/** Returns an operator's symbol, such as `==`, or `undefined` for any other node. */
export function symbolOf({ kind, name }: WritableNode): string | undefined {
  return kind === 'call' ? OPERATORS.get(name) : undefined;
}

/** Returns the precedence of a node. A negative number binds like a unary minus. */
function precedenceOf(written: WritableNode): number {
  const { kind, name, args } = written;
  const symbol = symbolOf(written);
  if (symbol !== undefined) return operatorLevel(symbol, args.length);
  return kind !== 'call' && name.startsWith('-') ? LEVELS.unary : LEVELS.member;
}

/** The text of a node, from the texts of its arguments. */
export function formatNode(written: WritableNode): string {
  const { kind, name, args } = written;
  if (kind === 'const' || kind === 'ident') return name;

  const symbol = args.length > 1 ? symbolOf(written) : undefined;
  return symbol === undefined || symbol === '?' ? flatText(docOf(written)) : formatInfix(symbol, args);
}

/** Most nodes are such, so they do without a `Doc`. For `&&` with `a || b` and `c`, it gives `(a || b) && c`. */
function formatInfix(symbol: string, operands: WritableNode['args']): string {
  const level = operatorLevel(symbol, operands.length);
  const separator = ` ${symbol} `;

  let text = '';
  for (const operand of operands) {
    // Operators group to the left, so a later operand of the same precedence needs parentheses: `a - (b - c)`.
    const part = precedenceOf(operand) < (text === '' ? level : level + 1) ? `(${operand.text})` : operand.text;
    text = text === '' ? part : text + separator + part;
  }
  return text;
}

/** Lays out any other node as CEL. */
function docOf({ kind, name, args, variables = [] }: WritableNode): Doc {
  // An argument, in parentheses if its precedence is below `level`.
  const operand = (index: number, level = 0): Doc => {
    const part = args[index] as WritableNode['args'][number];
    return level > 0 && precedenceOf(part) < level ? parenthesisedDoc(part.text) : part.text;
  };
  const target = (): Doc => operand(0, LEVELS.member);
  const textsFrom = (start: number): string[] => args.slice(start).map(({ text }) => text);

  if (kind === 'source') return parenthesisedDoc(name);
  // An unknown node is written as `¿(reason)`, which is not CEL, so a condition that still has one does not compile.
  if (kind === 'unknown') return callDoc('¿', [name]);
  if (kind === 'select') return isFieldName(name) ? fieldDoc(target(), name) : indexDoc(target(), formatConstant(name));
  if (kind === 'has')
    return isFieldName(name)
      ? hasDoc(target(), name)
      : parenthesisedDoc(operatorDoc('in', [formatConstant(name), target()]));
  if (kind === 'list') return listDoc(textsFrom(0));
  if (kind === 'map')
    return mapDoc(args.flatMap((_, index) => (index % 2 ? [[operand(index - 1), operand(index)] as const] : [])));
  if (variables.length > 0) return loopDoc(target(), name, variables, textsFrom(1));
  if (kind === 'method' && name === 'distinct') return distinctText(args[0]?.text ?? '');
  if (kind !== 'call') return methodDoc(target(), name, textsFrom(1));

  if (name === '?_') return ['?', operand(0)];
  // The field of `a.?b` is a string literal, whose quotes are cut off here.
  const field = name === '_?._' ? (args[1]?.text.slice(1, -1) ?? '') : '';
  if (field !== '' && isFieldName(field)) return fieldDoc(target(), field, true);
  if (['_[_]', '_[?_]', '_?._'].includes(name)) return indexDoc(target(), operand(1), name !== '_[_]');

  const symbol = OPERATORS.get(name);
  if (symbol === undefined) return callDoc(name, textsFrom(0));
  if (symbol === '?') return operatorDoc(symbol, [operand(0, LEVELS.or), operand(1, LEVELS.or), operand(2)]);
  return operatorDoc(symbol, [target()]);
}

/**
 * Writes `list.distinct()` in a form that cannot panic.
 *
 * k8s: the cost tracker panics when `distinct` gets an error or a value that is not a list, and no `||` absorbs a
 * panic. A filter relies on that absorption, as in `a.distinct() == b || !has(a)`. This form gives an ordinary error
 * instead: `[d][1]` is out of range.
 *
 * `AROUND_DISTINCT` in ../cost/calls.ts must cover the cost of this loop.
 */
function distinctText(list: string): string {
  return `[${list}].map(d, type(d) == list ? d.distinct() : [d][1])[0]`;
}

/** Whether a field can follow a dot. */
export function isFieldName(field: string): boolean {
  return /^[A-Za-z_]\w*$/.test(field) && !['in', 'true', 'false', 'null'].includes(field);
}

/** Whether a value is JSON data. Only such values become constants. */
export function hasLiteral(value: Value): boolean {
  if (Array.isArray(value)) return value.every(hasLiteral);
  if (isDouble(value)) return Number.isFinite(value instanceof Double ? value.value : value);
  if (value === null || typeof value !== 'object') return true;
  return mapEntriesOf(value)?.every(([key, item]) => typeof key === 'string' && hasLiteral(item)) ?? false;
}

/** Writes a value as a CEL literal. The value must pass `hasLiteral`. */
export function formatConstant(value: Value): string {
  return literalText(value, PORTABLE);
}

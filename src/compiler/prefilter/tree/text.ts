/**
 * Writes nodes and values as CEL, on one line. `node` in node.ts calls `formatNode` once for each new node.
 *
 * The text is also a node's identity, so trees that differ in meaning must never get the same text. It ends up in the
 * webhooks, so any change of format gives each cluster with a prefilter a new routing.
 */
import {
  callDoc,
  type Doc,
  entriesOf,
  fieldDoc,
  flatText,
  hasDoc,
  indexDoc,
  LEVELS,
  listDoc,
  literalText,
  loopDoc,
  mapDoc,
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
  return written.kind === 'const' || written.kind === 'ident' ? written.name : flatText(docOf(written));
}

/** Lays out one node as CEL. For `_&&_` with the arguments `a || b` and `c`, that is `(a || b) && c`. */
function docOf({ kind, name, args, variables = [] }: WritableNode): Doc {
  // An argument, in parentheses if its precedence is below `level`.
  const at = (index: number, level = 0): Doc => {
    const part = args[index] as WritableNode['args'][number];
    return level > 0 && precedenceOf(part) < level ? parenthesisedDoc(part.text) : part.text;
  };
  const target = (): Doc => at(0, LEVELS.member);
  const from = (start: number): string[] => args.slice(start).map(({ text }) => text);

  // An unknown node is written as `¿(reason)`, which is not CEL, so a condition that still has one does not compile.
  if (kind === 'source') return parenthesisedDoc(name);
  if (kind === 'unknown') return callDoc('¿', [name]);
  if (kind === 'select') return isName(name) ? fieldDoc(target(), name) : indexDoc(target(), constantText(name));
  if (kind === 'has')
    return isName(name) ? hasDoc(target(), name) : parenthesisedDoc(operatorDoc('in', [constantText(name), target()]));
  if (kind === 'list') return listDoc(from(0));
  if (kind === 'map')
    return mapDoc(args.flatMap((_, index) => (index % 2 ? [[at(index - 1), at(index)] as const] : [])));
  if (variables.length > 0) return loopDoc(target(), name, variables, from(1));
  if (kind === 'method' && name === 'distinct') return distinctText(args[0]?.text ?? '');
  if (kind !== 'call') return methodDoc(target(), name, from(1));

  if (name === '?_') return ['?', at(0)];
  const field = name === '_?._' ? (args[1]?.text.slice(1, -1) ?? '') : '';
  if (field !== '' && isName(field)) return fieldDoc(target(), field, true);
  if (['_[_]', '_[?_]', '_?._'].includes(name)) return indexDoc(target(), at(1), name !== '_[_]');

  const symbol = OPERATORS.get(name);
  if (symbol === undefined) return callDoc(name, from(0));
  if (symbol === '?') return operatorDoc(symbol, [at(0, LEVELS.or), at(1, LEVELS.or), at(2)]);
  if (args.length === 1) return operatorDoc(symbol, [target()]);
  const level = operatorLevel(symbol, args.length);
  return operatorDoc(
    symbol,
    args.map((_, index) => at(index, level + Math.sign(index))),
  );
}

/**
 * Writes `list.distinct()` in a form that cannot panic.
 *
 * k8s: the cost tracker panics when `distinct` gets an error or a value that is not a list, and no `||` absorbs a
 * panic. A filter relies on that absorption, as in `a.distinct() == b || !has(a)`. This form gives an ordinary error
 * instead: `[d][1]` is out of range.
 */
function distinctText(list: string): string {
  return `[${list}].map(d, type(d) == list ? d.distinct() : [d][1])[0]`;
}

/** Whether a field can follow a dot. */
export function isName(field: string): boolean {
  return /^[A-Za-z_]\w*$/.test(field) && !['in', 'true', 'false', 'null'].includes(field);
}

/** Whether a value is JSON data. Only such values become constants. */
export function hasLiteral(value: Value): boolean {
  if (Array.isArray(value)) return value.every(hasLiteral);
  if (isDouble(value)) return Number.isFinite(value instanceof Double ? value.value : value);
  if (value === null || typeof value !== 'object') return true;
  return entriesOf(value)?.every(([key, item]) => typeof key === 'string' && hasLiteral(item)) ?? false;
}

/** Writes a value as a CEL literal. The value must pass `hasLiteral`. */
export function constantText(value: Value): string {
  return literalText(value, PORTABLE);
}

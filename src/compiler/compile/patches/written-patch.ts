/** Reads the operations that an expression for a JSON Patch spells out, as far as they are constant. */
import { constantString, type Expr, partsOf } from '#engine/cel';
import type { Json } from '#engine/values';
import { nameOfVariableRead } from '../fields/reads.ts';

/** The syntax trees of a policy's variables, by name. */
export type Definitions = ReadonlyMap<string, Expr>;

/** Stands for a computed index or key in a pointer, such as `string(i)`. */
export const COMPUTED_STEP = '\0';
/** Stands for any other computed text, which can have slashes. */
export const COMPUTED_TEXT = '\u0001';

export interface WrittenOperation {
  readonly node: Expr;
  /** These three are empty if they are absent, and have the marks above for their computed parts. */
  readonly op: string;
  readonly path: string;
  readonly from: string;
  readonly value: Expr | undefined;
}

/** Lists all `JSONPatch{…}` literals of an expression, also those under a condition or in a loop. */
export function listOperations(expr: Expr, definitions: Definitions): readonly WrittenOperation[] {
  return partsOf(expr).flatMap((node) => readOperation(node, definitions) ?? []);
}

/**
 * Lists the operations of a patch that is the same list for each request. Empty for any other, and for one that may have
 * a `test`. k8s: a failed test skips the whole patch.
 */
export function listUnconditionalOperations(expr: Expr, definitions: Definitions): readonly WrittenOperation[] {
  const listItems = (node: Expr): readonly Expr[] => {
    if (node.kind === 'call' && node.name === '_+_') return node.args.flatMap(listItems);
    return node.kind === 'list' ? node.elements : [node];
  };

  const items = listItems(resolve(expr, definitions));
  const operations = items.flatMap((item) => readOperation(item, definitions) ?? []);
  const isKnown = operations.length === items.length && operations.every(({ op }) => op !== 'test' && !isComputed(op));
  return isKnown ? operations : [];
}

export function isComputed(text: string): boolean {
  return text.includes(COMPUTED_STEP) || text.includes(COMPUTED_TEXT);
}

function readOperation(node: Expr, definitions: Definitions): WrittenOperation | undefined {
  if (node.kind !== 'struct' || node.type !== 'JSONPatch') return undefined;

  const findField = (name: string): Expr | undefined => node.fields.find((field) => field.name === name)?.value;
  const readText = (part: Expr | undefined): string => {
    if (!part) return '';
    if (part.kind === 'call' && part.name === '_+_') return part.args.map(readText).join('');
    if (part.kind === 'call' && ['string', 'escapeKey'].includes(part.name)) return COMPUTED_STEP;
    return constantString(resolve(part, definitions)) ?? COMPUTED_TEXT;
  };

  const value = findField('value');
  return {
    node,
    op: readText(findField('op')),
    path: readText(findField('path')),
    from: readText(findField('from')),
    value: value && resolve(value, definitions),
  };
}

/** Replaces `variables.a` by its definition. It goes only one step, so that the work stays linear. */
function resolve(expr: Expr, definitions: Definitions): Expr {
  return definitions.get(nameOfVariableRead(expr) ?? '') ?? expr;
}

/** Returns `x` for `dyn(x)`. */
export function unwrapDyn(expr: Expr): Expr {
  return expr.kind === 'call' && expr.name === 'dyn' && expr.args[0] ? unwrapDyn(expr.args[0]) : expr;
}

/** Lists the members of a map or `Object` literal. A computed key is `undefined`. */
export function listMembers(
  expr: Expr,
): readonly { readonly name: string | undefined; readonly value: Expr; readonly optional: boolean }[] {
  if (expr.kind === 'struct') return expr.fields;
  return expr.kind === 'map' ? expr.entries.map((entry) => ({ ...entry, name: constantString(entry.key) })) : [];
}

/** Returns the JSON of a literal, or `undefined` if a part of it is computed, or is converted on its way. */
export function literalToJson(written: Expr): Json | undefined {
  const expr = unwrapDyn(written);

  if (expr.kind === 'const') {
    const { value } = expr;
    return typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean' ? value : undefined;
  }
  if (expr.kind === 'list') {
    const items = expr.elements.map(literalToJson);
    return items.every((item) => item !== undefined) ? items : undefined;
  }
  if (expr.kind !== 'map' && expr.kind !== 'struct') return undefined;

  const entries = listMembers(expr).map(({ name, value }) => [name, literalToJson(value)]);
  return entries.some((entry) => entry.includes(undefined)) ? undefined : Object.fromEntries(entries);
}

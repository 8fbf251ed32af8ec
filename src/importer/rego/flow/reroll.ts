/**
 * Parameters are constants, so a loop over one is unrolled to fold what depends on its items. This pass makes a loop
 * again of branches that differ only in their strings: `x.startsWith("a/") || x.startsWith("b/") || …` becomes
 * `["a/", "b/", …].exists(item, …)`.
 */

import { stringifyJson } from '#engine/values';
import { arg, isOperator, literal, local, select, stringLiteralOf } from '../../ir/expr.ts';
import { type IrExpr, listType, STRING } from '../../ir/types.ts';
import { binder, type Flow, flowExpressionsOf, flowNodesOf, mapExpressions } from './flow.ts';
import { weightOf } from './measure.ts';

/**
 * The nodes that a loop must save, for one varying string. One that saves fewer is harder to read than its branches.
 */
const MIN_SAVING = 9;

/** Branches with the same shape (`shapeOf`). */
interface Group {
  readonly shape: string;
  readonly branches: Flow<IrExpr>[];
  /** For each branch, its strings. */
  readonly rows: (readonly string[])[];
}

/**
 * Replaces each group of similar branches with a loop, where that is worth it. With `keepsOrder`, only neighbours are
 * joined.
 */
export function rerolled(branches: readonly Flow<IrExpr>[], keepsOrder: boolean): readonly Flow<IrExpr>[] {
  const groups: Group[] = [];
  const outer: symbol[] = [];
  for (const branch of branches) {
    const { shape, strings } = shapeOf(branch, outer);
    const group = (keepsOrder ? groups.slice(-1) : groups).find((candidate) => candidate.shape === shape);
    if (!group) groups.push({ shape, branches: [branch], rows: [strings] });
    group?.branches.push(branch);
    group?.rows.push(strings);
  }

  return groups.flatMap((group) => loopOver(group) ?? group.branches);
}

/** Whether two flows are equal, apart from the names of their own variables. */
export function isSameFlow(a: Flow<IrExpr>, b: Flow<IrExpr>): boolean {
  const outer: symbol[] = [];
  return JSON.stringify(shapeOf(a, outer)) === JSON.stringify(shapeOf(b, outer));
}

/**
 * Whether this argument must stay a literal, or reads better as one: the name of a field, the resource of a look-up, a
 * key of a map literal, or a format.
 */
function isFixed(parent: IrExpr, index: number): boolean {
  if (['select', 'has', 'optional'].includes(parent.kind)) return index === 1 && !arg(parent, 0).type.item;
  if (parent.kind === 'call') return parent.name.startsWith('resource.') && index < 2;
  if (parent.kind === 'map') return index % 2 === 0;
  return parent.kind === 'method' && parent.name === 'format' && index === 0;
}

/**
 * Splits a flow into its strings and its shape, a text with `?` in their places. Two flows have the same shape if they
 * differ only in their strings and in the names of their own variables.
 *
 * `outer` numbers the variables of the loops around them, and grows here. Flows that are to be compared must share it.
 */
function shapeOf(flow: Flow<IrExpr>, outer: symbol[]): { readonly shape: string; readonly strings: readonly string[] } {
  const strings: string[] = [];
  const ownVariables = new Map<symbol | undefined, number>();
  const write = (expr: IrExpr, canVary: boolean): string => {
    const text = stringLiteralOf(expr);
    if (canVary && text !== undefined) {
      strings.push(text);
      return '?';
    }
    if (expr.kind === 'literal') return stringifyJson(expr.value);

    if (ownVariables.has(expr.id)) return `own ${ownVariables.get(expr.id)}`;
    if (expr.id && !outer.includes(expr.id)) outer.push(expr.id);
    if (expr.id) return `outer ${outer.indexOf(expr.id)}`;
    for (const { id } of expr.args.slice(1, 1 + (expr.arity ?? 0)))
      ownVariables.set(id, ownVariables.get(id) ?? ownVariables.size);
    return `${expr.kind} ${expr.name}(${expr.args.map((part, index) => write(part, canVary && !isFixed(expr, index)))})`;
  };

  const nodes = flowNodesOf(flow).map((node) => {
    if ('item' in node) ownVariables.set(node.item.id, ownVariables.get(node.item.id) ?? ownVariables.size);
    return node.kind === 'all' ? node.branches.length : node.kind;
  });

  return { shape: `${nodes} ${flowExpressionsOf(flow).map((expr) => write(expr, true))}`, strings };
}

/**
 * Builds the loop that replaces a group: over a list of strings if one string varies, and over a list of rows if
 * several do. Returns `undefined` if it would save too little.
 */
function loopOver({ branches: [first], rows }: Group): Flow<IrExpr> | undefined {
  if (!first || rows.length < 2) return undefined;
  const saving = (rows.length - 1) * flowExpressionsOf(first).reduce((sum, expr) => sum + weightOf(expr), 0);
  const columns = (rows[0] ?? []).map((_, index) => rows.map((row) => row[index] ?? ''));
  // A column has one string of each branch. Equal columns get the same key and share a place in a row. A column that
  // does not vary has an empty key.
  const keys = columns.map((column) => (new Set(column).size > 1 ? JSON.stringify(column) : ''));
  const varying = [...new Set(keys)].filter(Boolean);

  // A loop of equalities is always worth it, because tidy.ts turns it into `x in [...]`.
  const isEquality = varying.length === 1 && first.kind === 'when' && isOperator(first.test, '==');
  if (varying.length === 0 || (saving < MIN_SAVING * varying.length ** 2 && !isEquality)) return undefined;
  const table = rows.map((row) => varying.map((key) => row[keys.indexOf(key)] ?? ''));
  const isFlat = varying.length === 1;
  const item = isFlat ? local('item', STRING) : local('row', listType(STRING));

  // This must visit the strings in the same order as `shapeOf`.
  let position = 0;
  const generalised = (expr: IrExpr): IrExpr => {
    if (stringLiteralOf(expr) === undefined)
      return { ...expr, args: expr.args.map((part, index) => (isFixed(expr, index) ? part : generalised(part))) };
    const column = varying.indexOf(keys[position++] ?? '');
    if (column < 0) return expr;
    return isFlat ? item : select(item, column);
  };
  return binder(
    { kind: 'each', source: literal(isFlat ? table.flat() : table), item },
    mapExpressions(first, generalised),
  );
}

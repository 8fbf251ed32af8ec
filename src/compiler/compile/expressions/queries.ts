/**
 * Asks the syntax trees of expressions what they read. Unlike a search in their text, it takes no comment and no string
 * for code. `fields/reads.ts` follows whole paths, which takes longer.
 */

import { children, constantString, type Expr, isSelecting, partsOf, selectionOf } from '#engine/cel';
import { once } from '#engine/values';
import { syntaxOf } from './parse-expression.ts';

interface Written {
  readonly source: string;
}

/** What an expression that does not parse reads is not known. Each question about it is answered with yes. */
export interface ExpressionQuery {
  /** Whether one of these names is read, such as `oldObject` or `request.operation`. */
  reads(...names: readonly string[]): boolean;
  /** Whether a field with one of these names is selected from anything, or tested. */
  selects(...fields: readonly string[]): boolean;
  calls(...functions: readonly string[]): boolean;
  /** All nodes, for other questions. */
  readonly nodes: readonly Expr[];
  /** The literals, each once, in the order of the text. */
  listStrings(): readonly string[];
  listNumbers(): readonly number[];
}

/** Queries some expressions, together with those of the `variables` that they read. */
export function queryExpressions(
  expressions: readonly Written[],
  variables: readonly { readonly name: string; readonly expression: Written }[] = [],
): ExpressionQuery {
  const trees = expressions.map(({ source }) => syntaxOf(source));
  const used = new Set(variables.length > 0 ? trees.flat().flatMap(listVariables) : []);
  // A variable reads only earlier ones.
  for (const { name, expression } of variables.toReversed()) {
    if (!used.has(name) && !used.has(ANY_VARIABLE)) continue;

    const definition = syntaxOf(expression.source);
    trees.push(definition);
    for (const further of definition.flatMap(listVariables)) used.add(further);
  }

  const isKnown = trees.every(({ length }) => length > 0);
  const nodes = trees.flat().flatMap(partsOf);
  const fields = once(() => listFields(nodes));

  return {
    nodes,
    reads: (...names) => !isKnown || nodes.some((node) => names.includes(readPath(node) ?? '')),
    selects: (...wanted) => !isKnown || wanted.some((field) => fields().has(field)),
    calls: (...functions) => !isKnown || nodes.some((node) => node.kind === 'call' && functions.includes(node.name)),
    listStrings: () => listLiterals(nodes).filter((value) => typeof value === 'string'),
    listNumbers: () => listLiterals(nodes).filter((value) => typeof value === 'number'),
  };
}

/** Returns `a.b` for `a.b`, `has(a.b)`, `a.?b` and `a['b']`, and `undefined` for any other node. */
export function readPath(node: Expr | undefined): string | undefined {
  // A leading dot only says that a name is not that of a loop's variable.
  if (node?.kind === 'ident') return node.name.startsWith('.') ? node.name.slice(1) : node.name;

  const selection = node && selectionOf(node);
  const parent = selection && readPath(selection.operand);
  return parent && `${parent}.${selection?.field}`;
}

/** Returns the operator if a node compares the name `path` with the constant `value`. */
export function findComparison(node: Expr | undefined, path: string, value: string | null): '==' | '!=' | undefined {
  if (node?.kind !== 'call' || !['_==_', '_!=_'].includes(node.name)) return undefined;

  const hasName = node.args.some((operand) => readPath(operand) === path);
  const hasValue = node.args.some((operand) => operand.kind === 'const' && operand.value === value);
  if (!hasName || !hasValue) return undefined;
  return node.name === '_==_' ? '==' : '!=';
}

/** Stands for `variables` as a whole, as in `dyn(variables)[name]`. */
export const ANY_VARIABLE = '*';

/** Lists the names of the policy's variables that a tree reads directly. */
export function listVariables(node: Expr): readonly string[] {
  const isVariables = (part: Expr): boolean => part.kind === 'ident' && readPath(part) === 'variables';
  if (isVariables(node)) return [ANY_VARIABLE];

  return node.kind === 'select' && isVariables(node.operand) ? [node.field] : children(node).flatMap(listVariables);
}

/** With a computed key, as in `['containers', 'initContainers'].all(list, spec[list] …)`, each listed string counts. */
function listFields(nodes: readonly Expr[]): ReadonlySet<string | undefined> {
  const fields = new Set<string | undefined>();
  let hasComputedKey = false;

  for (const node of nodes) {
    fields.add(selectionOf(node)?.field);
    if (node.kind !== 'call') continue;

    if (node.name === '@in' && node.args[1]?.kind !== 'list') fields.add(constantString(node.args[0]));
    hasComputedKey ||= isSelecting(node.name) && node.args[1]?.kind !== 'const';
  }

  for (const node of hasComputedKey ? nodes : [])
    if (node.kind === 'list') for (const element of node.elements) fields.add(constantString(element));
  return fields;
}

function listLiterals(nodes: readonly Expr[]): readonly unknown[] {
  // The parser makes a string of the field in `a.?b`.
  const fields = new Set(
    nodes.map((node) => (node.kind === 'call' && node.name === '_?._' ? node.args[1] : undefined)),
  );
  return [...new Set(nodes.flatMap((node) => (node.kind === 'const' && !fields.has(node) ? [node.value] : [])))];
}

/** The fields of `object` on which some expressions of a policy depend. */

import { dottedNameOf, type Expr } from '#engine/cel';
import type { CompiledVariable } from '#engine/policy';
import { type JsonObject, memoFor } from '#engine/values';
import { syntaxOf } from '../expressions/parse-expression.ts';
import { ANY_VARIABLE, listVariables } from '../expressions/queries.ts';
import { FieldsRead } from '../lookups/fields-read.ts';
import { PossibleKeys } from '../lookups/possible-keys.ts';
import { deepestReads, type Path } from './paths.ts';

export interface Reads {
  /** Each field that is selected, also on the way to another. A last step `**` says that all below is read. */
  readonly paths: readonly Path[];
  /** The `paths` that are not only passed on the way to another, each once. */
  readonly deepest: readonly Path[];
  /** Those whose presence is tested. */
  readonly tested: readonly Path[];
  /** The syntax trees of the expressions. */
  readonly trees: readonly Expr[];
  /** Those of the variables that they use, in the order of their declaration. */
  readonly variables: ReadonlyMap<string, Expr>;
  /** The fields that a node of those trees can be. */
  fieldsAt(node: Expr): readonly Path[];
  /** The fields that the node reads as a whole. */
  wholeFieldsAt(node: Expr): readonly Path[];
}

/** All params that a policy can get. `undefined` if they are not known. */
export type KnownParams = readonly JsonObject[] | undefined;

export interface FieldReadOptions {
  /** The known params. With them, a key that comes from a param is not any key. */
  readonly params?: KnownParams;
  /** Leaves out what is read only to compare it with `oldObject`. */
  readonly isCreation?: boolean;
  /** Also follows the variables that no source uses. */
  readonly withAllVariables?: boolean;
}

/** All checks of a policy share its variables. */
const cachedDefinitions = memoFor<ReadonlyMap<string, Expr>>();

/** Follows `sources` and the variables that they use. Without `params`, the result holds for any param. */
export function readsOf(
  sources: readonly string[],
  declared: readonly CompiledVariable[] = [],
  { isCreation = false, withAllVariables = false, params }: FieldReadOptions = {},
): Reads {
  const definitions = cachedDefinitions(declared, String(isCreation), () => parseVariables(declared, isCreation));
  const simplified = (tree: Expr): Expr => (isCreation ? onCreation(tree, definitions) : tree);

  const trees = sources.flatMap(syntaxOf).map(simplified);
  const used = usedVariables(trees, definitions);
  const variables = new Map([...definitions].filter(([name]) => withAllVariables || used.has(name)));

  const keys = new PossibleKeys(params);
  const read = new FieldsRead(['object'], (key) => keys.of(key), { followsMaps: true });
  for (const [name, tree] of [...variables, ...trees.map((unnamed) => [undefined, unnamed] as const)]) {
    keys.add(tree, name);
    read.add(tree, name);
  }

  const paths = read.roots.get('object') ?? [];
  return {
    paths,
    deepest: deepestReads([...new Map(paths.map((path) => [JSON.stringify(path), path])).values()]),
    tested: read.tested,
    trees,
    variables,
    fieldsAt: (node) => read.fieldsAt(node, 'object'),
    wholeFieldsAt: (node) => read.wholeFieldsAt(node, 'object'),
  };
}

/** Returns the tree of each variable, by its name. */
function parseVariables(declared: readonly CompiledVariable[], isCreation: boolean): ReadonlyMap<string, Expr> {
  const definitions = new Map<string, Expr>();
  for (const { name, expression } of declared)
    for (const tree of syntaxOf(expression.source))
      definitions.set(name, isCreation ? onCreation(tree, definitions) : tree);
  return definitions;
}

/** `a` of `variables.a`. */
export function nameOfVariableRead(expr: Expr): string | undefined {
  return expr.kind === 'select' && dottedNameOf(expr.operand) === 'variables' ? expr.field : undefined;
}

function usedVariables(trees: readonly Expr[], definitions: ReadonlyMap<string, Expr>): ReadonlySet<string> {
  const namesIn = (expr: Expr): readonly string[] =>
    listVariables(expr).flatMap((name) => (name === ANY_VARIABLE ? [...definitions.keys()] : name));

  // A loop over a Set also visits what it adds.
  const used = new Set(trees.flatMap(namesIn));
  for (const name of used) {
    const definition = definitions.get(name);
    for (const further of definition ? namesIn(definition) : []) used.add(further);
  }
  return used;
}

/**
 * Simplifies an expression for a creation, whose `oldObject` is null. Many policies spare the containers that already
 * run, by `c.image in variables.running`. For a new Pod that list is empty, so its images decide nothing.
 */
function onCreation(original: Expr, variables: ReadonlyMap<string, Expr>): Expr {
  const expr = mapChildren(original, (child) => onCreation(child, variables));
  const constant = (value: boolean): Expr => ({ kind: 'const', id: expr.id, value });
  const resolved = (node: Expr): Expr => variables.get(nameOfVariableRead(node) ?? '') ?? node;
  const isConstant = (node: Expr, value: boolean | null): boolean => {
    const definition = resolved(node);
    return definition.kind === 'const' && definition.value === value;
  };
  const isEmpty = (node: Expr): boolean => {
    const definition = resolved(node);
    return definition.kind === 'list' && definition.elements.length === 0;
  };

  if (
    expr.kind === 'comprehension' &&
    isEmpty(expr.range) &&
    expr.result.kind === 'ident' &&
    expr.accumulator === '@result'
  )
    return expr.init;

  const [first, second, third] = expr.kind === 'call' ? expr.args : [];
  if (expr.kind !== 'call' || !first || !second) return expr;

  switch (expr.name) {
    case '_==_':
    case '_!=_':
      if (dottedNameOf(first) === 'request.operation' && second.kind === 'const')
        return constant((second.value === 'CREATE') === (expr.name === '_==_'));
      return dottedNameOf(first) === 'oldObject' && isConstant(second, null) ? constant(expr.name === '_==_') : expr;
    case '_||_':
    case '_&&_': {
      const deciding = expr.name === '_||_';
      return expr.args.some((operand) => isConstant(operand, deciding)) ? constant(deciding) : expr;
    }
    case '_?_:_':
      if (isConstant(first, true)) return second;
      return third && isConstant(first, false) ? third : expr;
    case '@in':
      return isEmpty(second) ? constant(false) : expr;
    default:
      return expr;
  }
}

/** A copy of a node with each child replaced. */
function mapChildren(expr: Expr, change: (child: Expr) => Expr): Expr {
  switch (expr.kind) {
    case 'const':
    case 'ident':
      return expr;
    case 'select':
      return { ...expr, operand: change(expr.operand) };
    case 'call':
      return { ...expr, target: expr.target && change(expr.target), args: expr.args.map(change) };
    case 'list':
      return { ...expr, elements: expr.elements.map(change) };
    case 'map':
      return {
        ...expr,
        entries: expr.entries.map((entry) => ({ ...entry, key: change(entry.key), value: change(entry.value) })),
      };
    case 'struct':
      return { ...expr, fields: expr.fields.map((field) => ({ ...field, value: change(field.value) })) };
    case 'comprehension': {
      const { range, init, step, result } = expr;
      return { ...expr, range: change(range), init: change(init), step: change(step), result: change(result) };
    }
  }
}

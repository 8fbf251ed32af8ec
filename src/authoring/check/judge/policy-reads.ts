/** The fields on which some expressions of a policy depend. */
import { syntaxOf } from '#compiler/compile/expressions/parse-expression.ts';
import { children, constantString, type Expr, isSelecting } from '#engine/cel';
import type { CompiledValidatingPolicy } from '#engine/policy';

export interface FieldReads {
  /** Each selected field, and each constant string, since that can be a key. */
  readonly names: ReadonlySet<string>;
  /** The fields that are read as a whole, or by a computed key: `labels` in `key in object.metadata.labels`. */
  readonly wholeFields: ReadonlySet<string>;
}

/** The syntax trees of a policy's variables, by name. */
type Variables = ReadonlyMap<string, readonly Expr[]>;

/** It follows the variables that `sources` use. With `isCreation`, it leaves out what is read only to compare it with `oldObject`. */
export function readsOf(
  sources: readonly string[],
  policy: Pick<CompiledValidatingPolicy, 'variables'>,
  isCreation: boolean,
): FieldReads {
  const variables: Variables = new Map(
    policy.variables.map(({ name, expression }) => [name, syntaxOf(expression.source)]),
  );

  // A loop over a Set also visits what it adds.
  const nodes = new Set(sources.flatMap(syntaxOf));
  for (const node of nodes) {
    const parts = variables.get(variableName(node)) ?? (isCreation ? partsOnCreation(node, variables) : children(node));
    for (const part of parts) nodes.add(part);
  }

  const all = [...nodes];
  const selections = all.flatMap((node) => selectionIn(node) ?? []);
  const fields = selections.map(({ field }) => field);
  const parents = fieldsBehind(
    selections.map(({ operand }) => operand),
    all,
    variables,
  );
  const searched = all
    .flatMap((node) => (node.kind === 'call' && node.name === '@in' && !selectionIn(node) ? node.args.slice(1) : []))
    .filter((collection) => nodes.has(collection));

  return {
    names: new Set([...fields, ...all.flatMap((node) => constantString(node) ?? [])]),
    wholeFields: new Set([
      ...fields.filter((field) => !parents.includes(field)),
      ...fieldsBehind(searched, all, variables),
    ]),
  };
}

/** The two sides of `a.b`, `a.?b`, `a['b']`, `a[?'b']` and `'b' in a`, unless `a` is `variables`. */
function selectionIn(expr: Expr): { readonly operand: Expr; readonly field: string } | undefined {
  if (expr.kind === 'select') return variableName(expr) ? undefined : expr;
  if (expr.kind !== 'call' || !(isSelecting(expr.name) || expr.name === '@in')) return undefined;

  const [operand, key] = expr.name === '@in' ? expr.args.toReversed() : expr.args;
  const field = constantString(key);
  return operand && field ? { operand, field } : undefined;
}

/** The fields from which some values come, through variables, loops and literals: `containers` for `c` in `spec.containers.all(c, …)`. */
function fieldsBehind(values: readonly Expr[], nodes: readonly Expr[], variables: Variables): readonly string[] {
  const loops = nodes.filter((node) => node.kind === 'comprehension');
  const sourcesOf = (expr: Expr): readonly Expr[] => {
    if (expr.kind === 'ident')
      return loops.filter((loop) => (loop.variable2 ?? loop.variable) === expr.name).map(({ range }) => range);
    if (expr.kind === 'call' && expr.name === '_?_:_') return expr.args.slice(1);
    return variables.get(variableName(expr)) ?? (selectionIn(expr) ? [] : children(expr));
  };

  const reached = new Set(values);
  for (const expr of reached) for (const source of sourcesOf(expr)) reached.add(source);
  return [...reached].flatMap((expr) => selectionIn(expr)?.field ?? []);
}

/**
 * The parts that decide an expression while `oldObject` is null. Many policies spare the containers that already run, by
 * `c.image in variables.running`. For a new Pod that list is empty, so its images decide nothing.
 */
function partsOnCreation(expr: Expr, variables: Variables): readonly Expr[] {
  const isEmpty = (list: Expr | undefined): boolean => {
    const [definition = list] = (list && variables.get(variableName(list))) ?? [];
    const value = branchOnCreation(definition);
    return value?.kind === 'list' && value.elements.length === 0;
  };

  const branch = branchOnCreation(expr);
  if (branch) return [branch];
  if (expr.kind === 'call' && expr.name === '@in' && isEmpty(expr.args[1])) return [];
  if (expr.kind === 'comprehension' && isEmpty(expr.range)) return [expr.init, expr.result];
  return isTrueOnCreation(expr) ? [] : children(expr);
}

/** `a` of `oldObject == null ? a : b`. */
function branchOnCreation(expr: Expr | undefined): Expr | undefined {
  return expr?.kind === 'call' && expr.name === '_?_:_' && isTrueOnCreation(expr.args[0]) ? expr.args[1] : undefined;
}

function isTrueOnCreation(expr: Expr | undefined): boolean {
  if (expr?.kind !== 'call') return false;
  if (expr.name === '_||_') return expr.args.some(isTrueOnCreation);

  const [left, right] = expr.args;
  const isOldObject = left?.kind === 'ident' && left.name === 'oldObject';
  return expr.name === '_==_' && isOldObject && right?.kind === 'const' && right.value === null;
}

/** `a` of `variables.a`; empty for any other expression. */
function variableName(expr: Expr): string {
  return expr.kind === 'select' && expr.operand.kind === 'ident' && expr.operand.name === 'variables' ? expr.field : '';
}

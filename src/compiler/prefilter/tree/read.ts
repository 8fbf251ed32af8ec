/**
 * Reads the source of an expression into a tree, with the names and overloads that the checker resolved.
 *
 * The parser expands a macro such as `exists` into a comprehension. This restores it as one `loop` node (node.ts),
 * which is what the translation and the passes work on. ../policy-trees.ts is the main caller.
 */

import { parseExpression } from '#compiler/compile/expressions/parse-expression.ts';
import { type CelType, checkExpression, type Env, type Expr, partsOf, unparse } from '#engine/cel';
import {
  call,
  constant,
  freshVariable,
  list,
  loop,
  type Node,
  type NodeParts,
  node,
  type PolicyLocation,
  unknown,
} from './node.ts';
import { hasLiteral } from './text.ts';

/**
 * Parses and checks an expression, and converts it to a tree. Returns `undefined` if it does not compile.
 *
 * A variable of the policy becomes a single `ident` named `variables.x`. A literal that is not JSON, such as `1u`,
 * becomes an `ident` too.
 *
 * `path` is the expression's field in the policy. It goes into the `place` of the nodes, for diagnostics.
 */
export function readTree(
  source: string,
  env: Env,
  path: PolicyLocation['path'],
): { readonly tree: Node; readonly type: CelType } | undefined {
  const parsing = parseExpression(source, env.dialect);
  if ('issues' in parsing) return undefined;
  const { parsed } = parsing;

  const checking = checkExpression(parsed, env);
  if ('issues' in checking) return undefined;
  const { checked } = checking;
  const resolved = new Map(partsOf(checked.expr).map((part) => [part.id, part]));

  // Converts the checked node with this id. `scope` maps the variables of the loops around it to their fresh names.
  const read = ({ id }: Expr, scope: ReadonlyMap<string, Node>): Node => {
    const expr = resolved.get(id) as Expr;
    const place = { path, offset: parsed.offsets.get(id) };
    const inner = (part: Expr): Node => read(part, scope);
    const readElement = (part: Expr, isOptional: boolean): Node => (isOptional ? call('?_', inner(part)) : inner(part));
    const placedNode = (kind: NodeParts['kind'], name: string, args: readonly Node[] = [], overload?: string): Node =>
      node({ kind, name, args, overload, place });

    const macro = parsed.macros.get(id);
    if (macro?.kind === 'call' && macro.target) {
      const count = expr.kind === 'comprehension' && expr.variable2 !== undefined ? 2 : 1;
      const names = macro.args.slice(0, count).map((argument) => (argument.kind === 'ident' ? argument.name : ''));
      const bound = new Map(names.map((name) => [name, freshVariable()]));
      const bodies = macro.args.slice(count).map((body) => read(body, new Map([...scope, ...bound])));
      return { ...loop(macro.name, inner(macro.target), [...bound.values()], ...bodies), place };
    }

    switch (expr.kind) {
      case 'const':
        return hasLiteral(expr.value) ? constant(expr.value) : placedNode('ident', unparse({ ...parsed, expr }));
      case 'ident':
        // k8s: a name whose value is a type is the name of a type, also where a loop binds it
        if (checked.types.get(id)?.kind === 'type') return placedNode('ident', expr.name);
        return scope.get(expr.name) ?? placedNode('ident', expr.name);

      case 'select': {
        const of = inner(expr.operand);
        if (of.text !== 'variables') return placedNode(expr.test ? 'has' : 'select', expr.field, [of]);
        const variable = placedNode('ident', `variables.${expr.field}`);
        // k8s: `has(variables.x)` evaluates the variable. It fails where that does, and is true elsewhere.
        return expr.test ? call('_>_', call('size', list(variable)), constant(0)) : variable;
      }

      case 'call': {
        // k8s: `a in []` is false and never fails, because `a` is not evaluated. This applies only to the literal `[]`.
        const [, among] = expr.name === '@in' ? expr.args : [];
        if (among?.kind === 'list' && among.elements.length === 0) return constant(false);

        const [overload, other] = checked.overloads.get(id) ?? [];
        const args = (expr.target ? [expr.target, ...expr.args] : expr.args).map(inner);
        const [first, field] = args;
        if (expr.name === '_?._' && first?.text === 'variables')
          return placedNode('call', 'optional.of', [placedNode('ident', `variables.${field?.value}`)]);
        return placedNode(expr.target ? 'method' : 'call', expr.name, args, other ? undefined : overload);
      }

      case 'list':
        return placedNode(
          'list',
          '',
          expr.elements.map((element, index) => readElement(element, expr.optional.includes(index))),
        );
      case 'map':
        return placedNode(
          'map',
          '',
          expr.entries.flatMap(({ key, value, optional }) => [readElement(key, optional), inner(value)]),
        );
      default:
        return unknown('it builds a struct', place);
    }
  };
  return { tree: read(checked.expr, new Map()), type: checked.type };
}

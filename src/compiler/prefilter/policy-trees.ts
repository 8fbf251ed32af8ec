/**
 * Reads the expressions of a policy into trees (tree/node.ts), with one param inlined and all constant parts evaluated.
 *
 * binding-filter.ts calls this once for each param of a binding, and translates the trees for each operation and
 * resource. The trees can still fail, like the policy: translate/ adds the guards.
 */
import { environment, type VariableDeclaration } from '#compiler/compile/expressions/compile-expression.ts';
import type { CelType } from '#engine/cel';
import { CelError, type Value } from '#engine/cel/runtime.ts';
import { type CompiledExpression, isExtension, NEEDS_PATCH } from '#engine/policy';
import { memoFor } from '#engine/values';
import type { ConstantEvaluator } from './constants.ts';
import type { BindingSubject } from './subject.ts';
import {
  arg,
  constant,
  findNode,
  isCall,
  mapArgs,
  method,
  type Node,
  type PolicyLocation,
  readsVariable,
  unknown,
} from './tree/node.ts';
import { readTree } from './tree/read.ts';
import { hasLiteral } from './tree/text.ts';

export interface PolicyTrees {
  /** The variables by their whole names, `variables.x`. */
  readonly variables: ReadonlyMap<string, Node>;
  /** The match conditions. This list and the next two have the policy's order, so an index identifies an item. */
  readonly conditions: readonly Node[];
  readonly validations: readonly Node[];
  readonly annotations: readonly Node[];
  /** The definition of the variable `NEEDS_PATCH`, if the policy has it. */
  readonly needsPatch: Node | undefined;
}

/**
 * A policy's author keeps a variable out of the filter by a name that begins like this. The function then decides each
 * request whose verdict depends on that variable.
 */
export const UNFILTERED_PREFIX = 'posternUnfiltered';
/** The name of the `unknown` node for such a variable. The author chose it, so it is not reported as an obstacle. */
export const LEFT_TO_FUNCTION = 'the policy leaves it to the function';

const REQUEST_NAMES = ['object', 'oldObject', 'request'];

/** Caches the trees before folding, by the path of the expression. They are the same for all bindings and params. */
const unfolded = memoFor<ReturnType<typeof readTree>>();

/**
 * Reads a policy's expressions for one param, which is `undefined` if the filter does not know it. With `max: 5` in the
 * param's `spec`, `object.spec.replicas <= params.spec.max` becomes `object.spec.replicas <= 5`.
 *
 * An expression that does not compile becomes an `unknown` node. A constant part that fails, or whose value is not
 * JSON, is not folded.
 */
export function policyTrees(
  { policy, kubernetes, scopes }: BindingSubject,
  param: BindingSubject['params'][number],
  evaluator: ConstantEvaluator,
): PolicyTrees {
  const declared: VariableDeclaration[] = [];
  const variables = new Map<string, Node>();
  const constants: Record<string, Value> = {};
  const names = { variables: constants, ...(param === undefined ? {} : { params: param }) };

  // Whether a node can differ between requests, so that no tree around it can be folded.
  const variesByRequest = ({ kind, name }: Node): boolean => {
    if (kind !== 'ident') return isExtension(name);
    return name.startsWith('variables') ? variables.get(name)?.kind !== 'const' : REQUEST_NAMES.includes(name);
  };

  // Reads one expression, and folds its largest constant parts. `images.inScope` becomes a call of `matches`.
  const read = (expression: CompiledExpression, ...path: PolicyLocation['path']): { tree: Node; type?: CelType } => {
    const env = environment('validation', { params: policy.paramKind !== undefined, variables: declared, kubernetes });
    const fold = (tree: Node): Node => {
      if (tree.kind === 'const') return tree;

      const scope = isCall(tree, 'images.inScope') ? scopes[String(tree.args[1]?.value ?? '')] : undefined;
      if (scope !== undefined) return method('matches', fold(arg(tree)), constant(scope));

      const isConstant = !readsVariable(tree) && !tree.hasUnknown && !findNode(tree, variesByRequest);
      const value = isConstant ? evaluator.evaluate(tree, env, names)?.value : undefined;
      const isFolded = value !== undefined && !(value instanceof CelError) && hasLiteral(value);
      return isFolded ? constant(value) : mapArgs(tree, fold);
    };

    const found = unfolded(policy, `${kubernetes} ${path}`, () =>
      'error' in expression ? undefined : readTree(expression.source, env, ['spec', ...path]),
    );
    if (!found) return { tree: unknown('an expression does not compile', { path: ['spec', ...path] }) };
    return { tree: fold(found.tree), type: found.type };
  };

  // In order, since a variable can read the earlier ones.
  for (const [index, { name, expression }] of policy.variables.entries()) {
    const { tree: written, type } = read(expression, 'variables', index, 'expression');
    const tree = name.startsWith(UNFILTERED_PREFIX) ? unknown(LEFT_TO_FUNCTION) : written;
    declared.push(type ? { name, type } : { name });

    const wholeName = `variables.${name}`;
    variables.set(wholeName, variables.has(wholeName) ? unknown('two variables have one name') : tree);
    if (tree.value !== undefined) constants[name] = tree.value;
  }

  const readAll = <Key extends string>(
    field: string,
    items: readonly Record<Key, CompiledExpression>[],
    key: Key,
  ): Node[] => items.map((item, index) => read(item[key], field, index, key).tree);
  const { validations = [], auditAnnotations = [] } = 'validations' in policy ? policy : {};
  return {
    variables,
    conditions: readAll('matchConditions', policy.matchConditions, 'expression'),
    validations: readAll('validations', validations, 'expression'),
    annotations: readAll('auditAnnotations', auditAnnotations, 'valueExpression'),
    needsPatch: variables.get(`variables.${NEEDS_PATCH}`),
  };
}

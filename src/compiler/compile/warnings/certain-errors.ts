/**
 * Finds the parts of a policy's expressions that each evaluation reaches, and the type errors among them.
 * test/compiler/compile/warnings/certain-errors.test.ts compares the tables here with the evaluator.
 */

import { type CelType, checkExpression, children, type Expr, type Issue, types } from '#engine/cel';
import { NEWEST_VERSION } from '#engine/kubernetes';
import type { CompiledPolicy } from '#engine/policy';
import type { VariableDeclaration } from '../expressions/compile-expression.ts';
import { explain } from '../expressions/explain.ts';
import { parseExpression, syntaxOf } from '../expressions/parse-expression.ts';
import { nameOfVariableRead } from '../fields/reads.ts';
import type { ObjectTypes } from '../kinds/object-types.ts';
import { typedEnvironment } from './type-warnings.ts';

/** These can have a value although an operand has an error, or is not evaluated. */
const ABSORBING: readonly string[] = ['_&&_', '_||_', 'or', 'orValue'];
/** These may evaluate only their first operand. An index does so after an absent optional. */
const LAZY: readonly string[] = ['_?_:_', '_[_]', '_[?_]'];

/** Lists the nodes whose error is that of a validation or a mutation, by the source of their expression. */
export function listReachedNodes(policy: CompiledPolicy): ReadonlyMap<string, readonly Expr[]> {
  const listIn = (node: Expr): readonly Expr[] => {
    if (node.kind === 'comprehension') return listIn(node.range);
    if (node.kind === 'call' && ABSORBING.includes(node.name)) return [];
    if (node.kind === 'call' && LAZY.includes(node.name)) return node.args.slice(0, 1).flatMap(listIn);
    if (node.kind === 'select' && node.test) return [];
    return [...children(node).flatMap(listIn), node];
  };

  // A loop over a Set also visits what it adds.
  const sources = new Set(listSteps(policy));
  const reached = new Map<string, readonly Expr[]>();
  for (const source of sources) {
    const nodes = syntaxOf(source).flatMap(listIn);
    reached.set(source, nodes);

    const used = nodes.map(nameOfVariableRead);
    for (const { name, expression } of policy.variables) if (used.includes(name)) sources.add(expression.source);
  }
  return reached;
}

function listSteps(policy: CompiledPolicy): readonly string[] {
  const steps = 'mutations' in policy ? policy.mutations : policy.validations;
  return steps.flatMap(({ expression }) => expression?.source ?? []);
}

/** These fail at run time for scalars that the checker refuses. `==`, `!=` and `in` do not: they compare any types. */
const STRICT = /^(?:_(?:[<>]=?|[-+*/%])_|!_|size|startsWith|endsWith|contains|matches)$/;
const SCALARS: readonly string[] = ['bool', 'double', 'int', 'string'];

function alwaysFails(issue: Issue): boolean {
  if (issue.code !== 'no-overload' || !STRICT.test(issue.name)) return false;
  return [...(issue.target ? [issue.target] : []), ...issue.args].every(({ kind }) => SCALARS.includes(kind));
}

/**
 * Describes the first reached call that cannot take its arguments, such as `object.spec.replicas <= params.data.max`.
 * `object` is the type of one matched kind, if that is known.
 */
export function findTypeError(
  policy: CompiledPolicy,
  object: CelType | undefined,
  known: ObjectTypes,
): string | undefined {
  const reached = listReachedNodes(policy);
  const params = policy.paramKind && known.typeOf(policy.paramKind);
  const kindTypes = { object: object ?? types.DYN, params, kubernetes: NEWEST_VERSION };
  const use = 'mutations' in policy ? 'jsonPatch' : 'validation';
  const variables: VariableDeclaration[] = [];

  const sources = [...policy.variables.map(({ expression }) => expression.source), ...listSteps(policy)];
  for (const [index, source] of sources.entries()) {
    const syntax = parseExpression(source, { quotedNames: true });
    if (!('parsed' in syntax)) return undefined;

    const env = typedEnvironment({ use }, kindTypes, variables, known);
    const result = checkExpression(syntax.parsed, env);
    const name = policy.variables[index]?.name;
    if (name) variables.push('checked' in result ? { name, type: result.checked.type } : { name });
    if ('checked' in result) continue;

    const offsets = reached.get(source)?.map(({ id }) => syntax.parsed.offsets.get(id));
    const issue = result.issues.filter(alwaysFails).find(({ offset }) => offsets?.includes(offset));
    if (issue) return explain(issue, { source, env, variables: [] }).message;
  }
  return undefined;
}

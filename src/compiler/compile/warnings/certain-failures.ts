/**
 * Finds the policies that refuse each request which they apply to, through an error. It knows a few causes that need no
 * request to be seen, so a policy that it does not find can still always fail.
 */
import { children, type Expr, qualifiedName } from '#engine/cel';
import { link } from '#engine/merge';
import type { CompiledMutatingPolicy, CompiledPolicies, CompiledValidatingPolicy } from '#engine/policy';
import { once } from '#engine/values';
import { syntaxOf } from '../expressions/parse-expression.ts';
import { variableName } from '../fields/reads.ts';
import { adviseOnParamKind } from '../kinds/param-kinds.ts';
import { findCertainFault } from './configuration-warnings.ts';

type Policy = CompiledValidatingPolicy | CompiledMutatingPolicy;

interface Cause {
  /** Completes "it fails, because …". */
  readonly message: string;
  readonly help?: string;
}

/** Returns the cause for each such policy, by its kind and name: `ValidatingAdmissionPolicy a`. */
export function findCertainFailures(compiled: CompiledPolicies): ReadonlyMap<string, Cause> {
  const schema = once(() => link(compiled.mergeSchema));
  const causes = new Map<string, Cause>();

  for (const policy of [...compiled.validating, ...compiled.mutating]) {
    if (policy.failurePolicy === 'Ignore' || policy.bindings.length === 0) continue;

    const isMutating = 'mutations' in policy;
    const cause =
      findParamFault(policy, compiled) ??
      (isMutating ? findCertainFault(policy, schema(), compiled.customResources) : undefined);
    if (cause) causes.set(`${isMutating ? 'Mutating' : 'Validating'}AdmissionPolicy ${policy.name}`, cause);
  }
  return causes;
}

function findParamFault(policy: Policy, { customResources }: CompiledPolicies): Cause | undefined {
  const { paramKind, bindings } = policy;
  if (!paramKind) return undefined;

  // k8s: these two errors deny whatever the actions of the binding are.
  if (!paramKind.resource)
    return {
      message: `its paramKind \`${paramKind.kind}\` is unknown`,
      help: adviseOnParamKind(paramKind, customResources),
    };
  const misplaced = paramKind.resource.namespaced ? undefined : bindings.find(({ paramRef }) => paramRef?.namespace);
  if (misplaced)
    return {
      message: `a ${paramKind.kind} has no namespace`,
      help: `remove \`paramRef.namespace\` from the binding ${misplaced.name}`,
    };

  const denying =
    'mutations' in policy
      ? policy.bindings
      : policy.bindings.filter(({ validationActions }) => validationActions.includes('Deny'));
  const withoutParam = denying.find(({ paramRef }) => !paramRef);
  if (!withoutParam || !alwaysReadsParam(policy)) return undefined;
  return { message: '`params` is null', help: `add a \`paramRef\` to the binding ${withoutParam.name}` };
}

/** These can have a value although an operand has an error, or is not evaluated. */
const ABSORBING: readonly string[] = ['_&&_', '_||_', '_?_:_', 'or', 'orValue'];

/** Whether each evaluation selects a field of `params`, in a place where nothing absorbs its error. */
function alwaysReadsParam(policy: Policy): boolean {
  const failingVariables = new Set<string>();
  const fails = (node: Expr): boolean => {
    if (node.kind === 'select' && !node.test && qualifiedName(node.operand) === 'params') return true;
    if (node.kind === 'comprehension') return fails(node.range);
    if (node.kind === 'call' && ABSORBING.includes(node.name)) return false;
    return failingVariables.has(variableName(node) ?? '') || children(node).some(fails);
  };
  for (const { name, expression } of policy.variables)
    if (syntaxOf(expression.source).some(fails)) failingVariables.add(name);

  // A condition such as `params != null` skips the policy.
  const mentionsParams = (node: Expr): boolean =>
    qualifiedName(node) === 'params' || children(node).some(mentionsParams);
  if (policy.matchConditions.some(({ expression }) => syntaxOf(expression.source).some(mentionsParams))) return false;

  const steps = 'mutations' in policy ? policy.mutations : policy.validations;
  return steps.some(({ expression }) => expression && syntaxOf(expression.source).some(fails));
}

/**
 * Finds the policies that refuse each request which they apply to, through an error. It knows a few causes that need no
 * request to be seen, so a policy that it does not find can still always fail.
 */

import { children, constantString, type Expr, partsOf, qualifiedName, selectionOf } from '#engine/cel';
import { linkNative, NEWEST_VERSION } from '#engine/kubernetes';
import { builtinNative } from '#engine/kubernetes/types/author.ts';
import { link } from '#engine/merge';
import type {
  CompiledBinding,
  CompiledMutatingPolicy,
  CompiledPolicies,
  CompiledValidatingPolicy,
} from '#engine/policy';
import { once } from '#engine/values';
import { syntaxOf } from '../expressions/parse-expression.ts';
import { variableName } from '../fields/reads.ts';
import { matchedKinds } from '../kinds/matched-kinds.ts';
import { servedResources } from '../kinds/mutated-kinds.ts';
import { objectTypes } from '../kinds/object-types.ts';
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
      findUnknownField(policy) ??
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

  // A condition such as `params != null` skips the policy.
  const withoutParam = listDenyingBindings(policy).find(({ paramRef }) => !paramRef);
  if (!withoutParam || listConditionNodes(policy).some((node) => qualifiedName(node) === 'params')) return undefined;
  if (!listCertainReads(policy).some((path) => path.startsWith('params.'))) return undefined;
  return { message: '`params` is null', help: `add a \`paramRef\` to the binding ${withoutParam.name}` };
}

const builtinTypes = once(() => objectTypes(linkNative(builtinNative(NEWEST_VERSION)), []));

/** Finds a field that none of the matched kinds has. Only built-in ones count: a definition in a file can be outdated. */
function findUnknownField(policy: Policy): Cause | undefined {
  const paths = listCertainReads(policy).filter((path) => path.startsWith('object.'));
  if (paths.length === 0 || listDenyingBindings(policy).length === 0) return undefined;

  const { kinds, complete } = matchedKinds(policy.matchConstraints, servedResources([]));
  if (!complete || kinds.length === 0) return undefined;

  // With a condition such as `has(object.spec.next)`, a policy can wait for the field of a later Kubernetes.
  const tested = listConditionNodes(policy).map((node) => selectionOf(node)?.field ?? constantString(node));
  const { typeOf, fieldsOf } = builtinTypes();
  const lacks = (struct: string | undefined, [field, ...rest]: readonly string[]): boolean => {
    const fields = fieldsOf(struct ?? '');
    if (!fields || field === undefined) return false;

    const type = fields.get(field)?.(`${struct}.${field}`);
    return type ? lacks(type.name, rest) : !tested.includes(field);
  };

  const unknown = paths.find((path) => kinds.every((kind) => lacks(typeOf(kind)?.name, path.split('.').slice(1))));
  if (unknown === undefined) return undefined;
  return {
    message: `no ${kinds[0]?.kind} has \`${unknown}\``,
    help: 'correct that, or test the field first with `has(…)`',
  };
}

/** Lists the bindings under which the error of an expression refuses the request. */
function listDenyingBindings(policy: Policy): readonly CompiledBinding[] {
  if ('mutations' in policy) return policy.bindings;
  return policy.bindings.filter(({ validationActions }) => validationActions.includes('Deny'));
}

function listConditionNodes({ matchConditions }: Policy): readonly Expr[] {
  return matchConditions.flatMap(({ expression }) => syntaxOf(expression.source)).flatMap(partsOf);
}

/** These can have a value although an operand has an error, or is not evaluated. */
const ABSORBING: readonly string[] = ['_&&_', '_||_', 'or', 'orValue'];

/** Lists the paths, such as `object.spec.replicas`, that each evaluation selects where nothing absorbs an error. */
function listCertainReads(policy: Policy): readonly string[] {
  const ofVariables = new Map<string, readonly string[]>();
  const listIn = (node: Expr): readonly string[] => {
    if (node.kind === 'comprehension') return listIn(node.range);
    if (node.kind === 'call' && ABSORBING.includes(node.name)) return [];
    if (node.kind === 'call' && node.name === '_?_:_') return node.args.slice(0, 1).flatMap(listIn);
    if (node.kind === 'select' && node.test) return [];

    const path = node.kind === 'select' ? qualifiedName(node) : undefined;
    return ofVariables.get(variableName(node) ?? '') ?? [...children(node).flatMap(listIn), ...(path ? [path] : [])];
  };
  for (const { name, expression } of policy.variables)
    ofVariables.set(name, [...new Set(syntaxOf(expression.source).flatMap(listIn))]);

  const steps = 'mutations' in policy ? policy.mutations : policy.validations;
  return steps.flatMap(({ expression }) => (expression ? syntaxOf(expression.source) : [])).flatMap(listIn);
}

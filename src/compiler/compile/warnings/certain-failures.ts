/**
 * Finds the policies that refuse each request which they apply to, through an error. It knows a few causes that need no
 * request to be seen, so a policy that it does not find can still always fail.
 */

import { types as celTypes, constantString, dottedNameOf, type Expr, partsOf, selectionOf } from '#engine/cel';
import { linkNative, NEWEST_VERSION, type ObjectKind } from '#engine/kubernetes';
import { builtinNative } from '#engine/kubernetes/types/author.ts';
import { link, type MergeSchema } from '#engine/merge';
import { allPolicies, type CompiledBinding, type CompiledPolicies, type CompiledPolicy } from '#engine/policy';
import { memoFor, once } from '#engine/values';
import { syntaxOf } from '../expressions/parse-expression.ts';
import { listExactKinds } from '../kinds/exact-kinds.ts';
import { servedResources } from '../kinds/mutated-kinds.ts';
import { objectTypes } from '../kinds/object-types.ts';
import { adviseOnParamKind } from '../kinds/param-kinds.ts';
import { findFailingPatch } from '../patches/failing-patches.ts';
import { findTypeError, listReachedNodes } from './certain-errors.ts';
import { findCertainFault } from './configuration-warnings.ts';

export interface Cause {
  /** Completes "it fails, because …". */
  readonly message: string;
  readonly help?: string | undefined;
}

/** Returns the cause for each such policy, by its kind and name: `ValidatingAdmissionPolicy a`. */
export function findCertainFailures(compiled: CompiledPolicies): ReadonlyMap<string, Cause> {
  const causes = new Map<string, Cause>();
  for (const policy of allPolicies(compiled)) {
    const cause = findCertainFailure(policy, compiled);
    if (cause) causes.set(policyText(policy), cause);
  }
  return causes;
}

/** Formats the kind and the name of a policy. */
export function policyText(policy: CompiledPolicy): string {
  return `${'mutations' in policy ? 'Mutating' : 'Validating'}AdmissionPolicy ${policy.name}`;
}

/** Whether a policy has no binding, or a condition that is always false. */
export function isSwitchedOff({ bindings, matchConditions }: CompiledPolicy): boolean {
  return bindings.length === 0 || matchConditions.some(({ expression }) => expression.source.trim() === 'false');
}

const mergeSchemas = memoFor<MergeSchema>();

/** Returns the linked merge schema of a bundle. Its views share one. */
export function mergeSchemaOf({ mergeSchema }: CompiledPolicies): MergeSchema {
  return mergeSchemas(mergeSchema, '', () => link(mergeSchema));
}

/** Returns the cause for one policy. `compiled` gives only the definitions and schemas. */
export function findCertainFailure(policy: CompiledPolicy, compiled: CompiledPolicies): Cause | undefined {
  if (isSwitchedOff(policy)) return undefined;

  // Only built-in kinds count: a definition in a file can be outdated.
  const kinds = listExactKinds(policy.matchConstraints, servedResources([]));
  const isMutating = 'mutations' in policy;
  const findError = (): Cause | undefined =>
    findParamFault(policy, compiled) ??
    findUnknownField(policy, kinds) ??
    findWrongTypes(policy, kinds) ??
    (isMutating ? findCertainFault(policy, mergeSchemaOf(compiled), compiled.customResources) : undefined);

  const cause = policy.failurePolicy === 'Ignore' ? undefined : findError();
  if (cause || !isMutating) return cause;

  return findFailingPatch(policy, {
    kinds,
    native: builtinSchema(),
    types: builtinTypes(),
    awaited: listAwaitedFields(policy),
  });
}

function findParamFault(policy: CompiledPolicy, { customResources }: CompiledPolicies): Cause | undefined {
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
  if (!withoutParam || listConditionNodes(policy).some((node) => dottedNameOf(node) === 'params')) return undefined;
  if (!listCertainReads(policy).some((path) => path.startsWith('params.'))) return undefined;
  return { message: '`params` is null', help: `add a \`paramRef\` to the binding ${withoutParam.name}` };
}

const builtinSchema = once(() => linkNative(builtinNative(NEWEST_VERSION)));
// A wrong use of a time or a quantity only gets a warning: policies that have one were always published.
const builtinTypes = once(() => objectTypes(builtinSchema(), [], celTypes.DYN));

/** Finds a call that fails for each of the kinds, or without known kinds for any object. */
function findWrongTypes(policy: CompiledPolicy, kinds: readonly ObjectKind[]): Cause | undefined {
  if (listDenyingBindings(policy).length === 0) return undefined;

  const types = builtinTypes();
  const [first, ...others] = kinds.map(types.typeOf);
  const message = findTypeError(policy, first, types);
  if (message === undefined || !others.every((object) => findTypeError(policy, object, types))) return undefined;
  return { message, help: 'convert a value, for example with `int(…)` or `string(…)`' };
}

/** Finds a field that none of the kinds has. */
function findUnknownField(policy: CompiledPolicy, kinds: readonly ObjectKind[]): Cause | undefined {
  const paths = listCertainReads(policy).filter((path) => path.startsWith('object.'));
  if (paths.length === 0 || kinds.length === 0 || listDenyingBindings(policy).length === 0) return undefined;

  const tested = listAwaitedFields(policy);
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
function listDenyingBindings(policy: CompiledPolicy): readonly CompiledBinding[] {
  if ('mutations' in policy) return policy.bindings;
  return policy.bindings.filter(({ validationActions }) => validationActions.includes('Deny'));
}

function listConditionNodes({ matchConditions }: CompiledPolicy): readonly Expr[] {
  return matchConditions.flatMap(({ expression }) => syntaxOf(expression.source)).flatMap(partsOf);
}

/**
 * With a condition such as `has(object.spec.next)`, a policy can wait for the field of a later Kubernetes. `!has(…)`
 * waits for nothing.
 */
function listAwaitedFields({ matchConditions }: CompiledPolicy): readonly string[] {
  const isAbsenceTest = (tree: Expr): boolean =>
    tree.kind === 'call' &&
    tree.name === '!_' &&
    tree.args.every((operand) => operand.kind === 'select' && operand.test);

  return matchConditions
    .flatMap(({ expression }) => syntaxOf(expression.source))
    .filter((tree) => !isAbsenceTest(tree))
    .flatMap(partsOf)
    .flatMap((node) => selectionOf(node)?.field ?? constantString(node) ?? []);
}

/** Lists the paths, such as `object.spec.replicas`, that each evaluation selects where nothing absorbs an error. */
function listCertainReads(policy: CompiledPolicy): readonly string[] {
  const nodes = [...listReachedNodes(policy).values()].flat();
  return nodes.flatMap((node) => (node.kind === 'select' && dottedNameOf(node)) || []);
}

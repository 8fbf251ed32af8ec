/**
 * Finds the resources for which a policy refuses every request, through an error. Unlike certain-failures.ts, it also
 * finds a policy that works for its other resources, and a mutation that the function cannot merge.
 */
import { BUILTIN_RESOURCES, hasGoTypes, type MatchResources, type NamedRule, splitResource } from '#engine/kubernetes';
import { lookup } from '#engine/merge';
import type { CompiledMutatingPolicy, CompiledPolicies, CompiledPolicy } from '#engine/policy';
import { memoFor } from '#engine/values';
import { syntaxOf } from '../expressions/parse-expression.ts';
import { BUILTIN_GROUPS, includes, OWN_KIND } from '../kinds/matched-kinds.ts';
import { mutatedKinds } from '../kinds/mutated-kinds.ts';
import { type Cause, findCertainFailure, isSwitchedOff, mergeSchemaOf } from './certain-failures.ts';
import { findCertainFault } from './configuration-warnings.ts';

export interface RefusedResource extends Cause {
  /** An entry of a rule, such as `pods` or `pods/status`. */
  readonly resource: string;
  /** The function cannot decide the requests, so only a webhook that fails closed refuses them. */
  readonly isUndecided: boolean;
}

const resultsByPolicy = memoFor<readonly RefusedResource[]>();

/** Lists the resources that a policy of `compiled` refuses. */
export function findRefusedResources(policy: CompiledPolicy, compiled: CompiledPolicies): readonly RefusedResource[] {
  if (isSwitchedOff(policy)) return [];

  const findIn = (part: CompiledPolicy): readonly RefusedResource[] => {
    const error = findCertainFailure(part, compiled) ?? findMergeError(part, compiled);
    const cause = error ?? findUnknownSchema(part, compiled);
    if (!cause) return [];

    const resources = rulesOf(part).flatMap(({ resources = [] }) => resources);
    return resources.map((resource) => ({ ...cause, resource, isUndecided: !error }));
  };
  return resultsByPolicy(policy, '', () => splitByResource(policy).flatMap(findIn));
}

function rulesOf({ matchConstraints }: CompiledPolicy): readonly NamedRule[] {
  return matchConstraints?.resourceRules ?? [];
}

/**
 * Makes a copy of the policy for each resource of its rules. It keeps the policy whole if a condition, a selector or
 * another rule may keep one of these resources from it.
 */
function splitByResource(policy: CompiledPolicy): readonly CompiledPolicy[] {
  const { matchConstraints, matchConditions, bindings } = policy;
  const excludes = ({ excludeResourceRules = [], objectSelector = {} }: MatchResources = {}): boolean =>
    excludeResourceRules.length > 0 ||
    Object.keys(objectSelector.matchLabels ?? {}).length > 0 ||
    Boolean(objectSelector.matchExpressions?.length);

  const isNarrowed =
    matchConditions.length > 0 ||
    excludes(matchConstraints) ||
    bindings.some(({ matchResources }) => excludes(matchResources) || matchResources?.resourceRules?.length);
  if (isNarrowed) return [policy];

  const rules = rulesOf(policy).flatMap((rule) => (rule.resources ?? []).map((one) => ({ ...rule, resources: [one] })));
  return rules
    .filter((rule) => !isOutOfScope(rule))
    .map((rule) => ({ ...policy, matchConstraints: { ...matchConstraints, resourceRules: [rule] } }));
}

/** Whether a rule's `scope` keeps it from matching its built-in resource, as `Namespaced` does for `nodes`. */
function isOutOfScope({ apiGroups = [], resources = [], scope }: NamedRule): boolean {
  const names = resources.map((entry) => splitResource(entry).resource);
  const rows = BUILTIN_RESOURCES.filter(
    ({ group, resource }) => includes(apiGroups, group) && names.includes(resource),
  );
  return rows.length > 0 && rows.every(({ namespaced }) => scope === (namespaced ? 'Cluster' : 'Namespaced'));
}

function isFailingMutation(policy: CompiledPolicy): policy is CompiledMutatingPolicy {
  return 'mutations' in policy && policy.failurePolicy !== 'Ignore';
}

/**
 * Finds an ApplyConfiguration that does not fit its schema. The function merges a custom resource by the definition
 * among the files, so it fails even if the cluster has a newer one.
 */
function findMergeError(policy: CompiledPolicy, compiled: CompiledPolicies): Cause | undefined {
  if (!isFailingMutation(policy)) return undefined;

  const { customResources } = compiled;
  const schema = mergeSchemaOf(compiled);
  const isCustom = rulesOf(policy).every(({ apiGroups = [] }) => !apiGroups.some(hasGoTypes));
  const codes = isCustom ? (['undeclared-field', 'wrong-scalar'] as const) : [];
  return findCertainFault(policy, schema, customResources, ['literal-item', ...codes]);
}

/** Finds an ApplyConfiguration that always writes more than `metadata` to custom resources without a usable schema. */
function findUnknownSchema(policy: CompiledPolicy, compiled: CompiledPolicies): Cause | undefined {
  if (!isFailingMutation(policy) || !lacksSchemas(policy, compiled)) return undefined;

  const field = policy.mutations
    .flatMap(({ patchType, expression }) =>
      patchType === 'ApplyConfiguration' && expression ? syntaxOf(expression.source) : [],
    )
    .flatMap((tree) => (tree.kind === 'struct' ? tree.fields : []))
    .find(({ name, optional }) => !optional && !['apiVersion', 'kind', 'metadata'].includes(name));
  if (!field) return undefined;

  return {
    message: `\`${field.name}\` cannot be merged without a valid CustomResourceDefinition, and the cluster fails closed`,
    help: 'add the definition to your files, or use a mutation with the patchType JSONPatch',
  };
}

/** Whether a policy is for custom resources, and the bundle has the schema of none of its kinds. */
function lacksSchemas(policy: CompiledMutatingPolicy, compiled: CompiledPolicies): boolean {
  const namesCustomResource = ({ apiGroups = [], resources = [] }: NamedRule): boolean =>
    apiGroups.some((group) => group === '*' || (group.includes('.') && !BUILTIN_GROUPS.has(group))) &&
    resources.some((entry) => OWN_KIND.has(splitResource(entry).subresource));
  if (!rulesOf(policy).some(namesCustomResource)) return false;

  const schema = mergeSchemaOf(compiled);
  const kinds = mutatedKinds([policy], compiled.customResources).filter(({ kind }) => kind !== '' && kind !== '*');
  return kinds.every(({ apiVersion, kind }) => lookup(schema, apiVersion, kind).kind !== 'found');
}

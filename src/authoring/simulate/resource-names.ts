/** The resources of kinds that are neither stable built-in ones nor defined by a CustomResourceDefinition at hand. */

import { type NamedRule, resourceCovers, splitResource } from '#engine/kubernetes';
import { allPolicies, type CompiledPolicies } from '#engine/policy';

export interface ResourceName {
  readonly resource: string;
  readonly namespaced: boolean;
}

const POLICY_KINDS =
  'MutatingAdmissionPolicy* MutatingAdmissionPolicyBinding* ValidatingAdmissionPolicy* ValidatingAdmissionPolicyBinding*';
const DEVICE_KINDS = 'DeviceClass* ResourceClaim ResourceClaimTemplate ResourceSlice*';

/** What an API server lists when its alpha and beta APIs are enabled. `*` marks cluster-scoped kinds. */
const OPTIONAL_KINDS: Readonly<Record<string, string>> = {
  'admissionregistration.k8s.io/v1alpha1': POLICY_KINDS,
  'admissionregistration.k8s.io/v1beta1': POLICY_KINDS,
  'certificates.k8s.io/v1alpha1': 'ClusterTrustBundle* PodCertificateRequest',
  'certificates.k8s.io/v1beta1': 'ClusterTrustBundle* PodCertificateRequest',
  'coordination.k8s.io/v1alpha2': 'LeaseCandidate',
  'coordination.k8s.io/v1beta1': 'LeaseCandidate',
  'internal.apiserver.k8s.io/v1alpha1': 'StorageVersion*',
  'networking.k8s.io/v1beta1': 'IPAddress* ServiceCIDR*',
  'resource.k8s.io/v1alpha3': 'DeviceTaintRule* ResourcePoolStatusRequest*',
  'resource.k8s.io/v1beta1': DEVICE_KINDS,
  'resource.k8s.io/v1beta2': `${DEVICE_KINDS} DeviceTaintRule*`,
  'scheduling.k8s.io/v1alpha2': 'PodGroup Workload',
  'storage.k8s.io/v1beta1': 'VolumeAttributesClass*',
  'storagemigration.k8s.io/v1beta1': 'StorageVersionMigration*',
};

const FLOW_KINDS = 'FlowSchema* PriorityLevelConfiguration*';

/** Beta APIs that only older supported versions serve, with the first and the last minor (Deprecated API Migration Guide). */
const REMOVED_KINDS: readonly (readonly [apiVersion: string, kinds: string, first: number, last: number])[] = [
  ['autoscaling/v2beta2', 'HorizontalPodAutoscaler', 12, 25],
  ['flowcontrol.apiserver.k8s.io/v1beta1', FLOW_KINDS, 20, 25],
  ['flowcontrol.apiserver.k8s.io/v1beta2', FLOW_KINDS, 23, 28],
  ['flowcontrol.apiserver.k8s.io/v1beta3', FLOW_KINDS, 26, 31],
  ['storage.k8s.io/v1beta1', 'CSIStorageCapacity', 21, 26],
];

export function optionalResource(apiVersion: string, kind: string, minor: number): ResourceName | undefined {
  const served = REMOVED_KINDS.filter(([, , first, last]) => first <= minor && minor <= last);
  const found = [...Object.entries(OPTIONAL_KINDS), ...served]
    .flatMap(([version, kinds]) => (version === apiVersion ? kinds.split(' ') : []))
    .find((one) => one.replace('*', '') === kind);
  return found === undefined ? undefined : { resource: regularPlural(kind.toLowerCase()), namespaced: found === kind };
}

/** The rules of the policies that have a binding. */
export function boundRules({ validating = [], mutating = [] }: Partial<CompiledPolicies>): readonly NamedRule[] {
  return allPolicies({ validating, mutating }).flatMap(({ bindings, matchConstraints }) =>
    bindings.length > 0 ? (matchConstraints?.resourceRules ?? []) : [],
  );
}

/**
 * The rules for which the ReplicaSet of a Deployment is worth a request. A policy that has seen the Deployment and cannot deny the
 * ReplicaSet would only warn its controller.
 */
export function replicaSetRules({ validating, mutating }: CompiledPolicies): readonly NamedRule[] {
  const relevant = validating.filter(
    ({ matchConstraints, bindings }) =>
      !couldMatch(matchConstraints?.resourceRules ?? [], 'apps', 'deployments') ||
      bindings.some(
        ({ validationActions, matchResources: { resourceRules = [] } = {} }) =>
          validationActions.includes('Deny') &&
          (resourceRules.length === 0 || couldMatch(resourceRules, 'apps', 'replicasets')),
      ),
  );
  return boundRules({ validating: relevant, mutating });
}

/** Whether one of the rules covers some request for a resource itself. */
export function couldMatch(rules: readonly NamedRule[], group: string, resource: string): boolean {
  return rules.some(
    ({ apiGroups = [], resources = [] }) =>
      (apiGroups.includes('*') || apiGroups.includes(group)) &&
      resources.some((entry) => resourceCovers(entry, resource, '')),
  );
}

export interface Guess extends ResourceName {
  /** A resource of the rules that could be the right one instead. */
  readonly rival?: string;
}

const IRREGULAR: readonly (readonly [RegExp, string])[] = [
  [/$/, ''],
  [/$/, 's'],
  [/$/, 'es'],
  [/y$/, 'ies'],
  [/fe?$/, 'ves'],
  [/is$/, 'es'],
  [/us$/, 'i'],
  [/(?:um|on)$/, 'a'],
  [/[ei]x$/, 'ices'],
];

/** The resource of a custom kind without its definition: the plural that a rule names, or else the regular one. */
export function guessResource(rules: readonly NamedRule[], group: string, kind: string, hasNamespace: boolean): Guess {
  const singular = kind.toLowerCase();
  const plurals = IRREGULAR.map(([ending, plural]) => singular.replace(ending, plural));
  const named = rules.flatMap(({ apiGroups = [], resources = [], scope }) =>
    apiGroups.includes(group) || apiGroups.includes('*')
      ? resources.map((entry) => ({ name: splitResource(entry).resource, scope, isOfGroup: apiGroups.includes(group) }))
      : [],
  );
  const found = named.find(({ name }) => plurals.includes(name.replaceAll('-', '')));
  const isClusterScoped = found?.scope === 'Cluster' || (found?.scope !== 'Namespaced' && /^Cluster[A-Z]/.test(kind));
  const namespaced = found?.scope !== 'Cluster' && (hasNamespace || !isClusterScoped);
  if (found) return { resource: found.name, namespaced };
  const rival = named.find(({ name, isOfGroup }) => isOfGroup && name !== '*' && couldBePlural(name, kind))?.name;
  return { resource: regularPlural(singular), namespaced, ...(rival === undefined ? {} : { rival }) };
}

/** A definition can choose any plural: `mice`, or `vms` for VirtualMachine. */
function couldBePlural(resource: string, kind: string): boolean {
  return !resource.endsWith('s') || resource === `${kind.replace(/[^A-Z]/g, '').toLowerCase()}s`;
}

function regularPlural(singular: string): string {
  return /(?:s|x|ch|sh)$/.test(singular) ? `${singular}es` : `${singular.replace(/(?<![aeiou])y$/, 'ie')}s`;
}

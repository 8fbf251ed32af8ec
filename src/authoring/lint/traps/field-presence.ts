/** Which fields an object can lack when a policy sees it. */
import { queryExpressions } from '#compiler/compile';
import type { NativeType } from '#engine/kubernetes';
import { NEEDS_PATCH } from '#engine/policy';
import type { ParsedExpression } from './readings.ts';
import type { TrapPolicy } from './trap.ts';

/** All kinds have the same metadata, so these maps and their keys are optional in a kind without a known type too. */
const METADATA_MAPS: readonly string[] = ['labels', 'annotations'];

/** Whether one of the kinds with the field can lack it. */
export function mayBeAbsent(steps: readonly string[], policy: TrapPolicy): boolean {
  const [first, map = '', ...keys] = steps;
  const isInMetadataMap = first === 'metadata' && METADATA_MAPS.includes(map) && keys.length <= 1;
  if (isInMetadataMap && matchesCustomKind(policy)) return true;

  return fieldsAt(steps, policy).some(({ optional }) => optional);
}

function matchesCustomKind({ matched, native }: TrapPolicy): boolean {
  return !matched.complete || matched.kinds.some(({ apiVersion, kind }) => !native.kinds.get(apiVersion)?.has(kind));
}

interface FoundField {
  readonly type: NativeType;
  readonly optional: boolean;
}

/** The field in each matched kind that has it. The steps are names, with `[]` for the items of a list: `containers[]`. */
export function fieldsAt(steps: readonly string[], { matched, native }: TrapPolicy): readonly FoundField[] {
  return matched.kinds.flatMap(({ apiVersion, kind }) => {
    const type = native.kinds.get(apiVersion)?.get(kind);
    return (type && fieldOf(steps, type)) ?? [];
  });
}

function fieldOf(steps: readonly string[], root: NativeType): FoundField | undefined {
  let type: NativeType | undefined = root;
  let optional = false;
  /** The structs on the way, each with the path from it. */
  let passed: readonly { readonly go: string; readonly path: readonly string[] }[] = [];
  for (const step of steps) {
    const name = step.replace(/(\[\])+$/, '');
    if (type?.kind === 'struct') passed = [...passed, { go: type.go, path: [] }];
    passed = passed.map(({ go, path }) => ({ go, path: [...path, name] }));
    const isSet = passed.some(({ go, path }) => isAlwaysSet(go, path.join('.')));
    if (type?.kind === 'map') {
      optional = !isSet;
      type = type.item;
    } else if (type?.kind === 'struct') {
      const field = type.fields.get(name);
      if (!field) return undefined;
      // kinds that can be in other objects have these fields in their types, as optional ones
      const isTypeMeta = type === root && (name === 'apiVersion' || name === 'kind');
      const hasDefault = type.defaults.some(([other]) => other === name);
      const isWritten = field.presence === 'always' || field.presence === 'nullable';
      optional = !(isSet || isTypeMeta || hasDefault || isWritten);
      type = field.type;
    } else return undefined;
    for (let items = (step.length - name.length) / 2; items > 0; items--) {
      type = type?.kind === 'list' || type?.kind === 'map' ? type.item : undefined;
    }
  }
  return type && { type, optional };
}

function isAlwaysSet(go: string, path: string): boolean {
  return Object.hasOwn(ALWAYS_SET, go) && (ALWAYS_SET[go]?.split(' ').includes(path) ?? false);
}

/**
 * Whether the policy tests a field before an expression uses it, or only gets objects with it. The test can be in that expression, in a
 * match condition or in a variable. Variables are only evaluated where they are used, so for them any test will do.
 */
export function isTested(field: string, policy: TrapPolicy, user: ParsedExpression): boolean {
  if (isTestedBefore([`object.${field}`, `oldObject.${field}`], policy, user)) return true;

  const { matchLabels = {}, matchExpressions = [] } = policy.spec.matchConstraints?.objectSelector ?? {};
  const selected =
    Object.keys(matchLabels).length > 0 || matchExpressions.some(({ operator }) => ['In', 'Exists'].includes(operator));
  return selected && field.startsWith('metadata.labels');
}

/** Whether one of these whole paths, such as `request.name`, is tested where that guards the expression `user`. */
export function isTestedBefore(paths: readonly string[], { tests }: TrapPolicy, user: ParsedExpression): boolean {
  // Only a prefilter evaluates `posternNeedsPatch`, so its tests guard nothing unless an expression reads it.
  const guards = ({ variable }: ParsedExpression): boolean =>
    variable !== NEEDS_PATCH ||
    user.variable === NEEDS_PATCH ||
    queryExpressions([user]).reads(`variables.${NEEDS_PATCH}`);
  const testing = paths.flatMap((path) => tests.get(path) ?? []).filter(guards);
  const isBefore = (one: ParsedExpression): boolean =>
    one === user || one.use === 'matchCondition' || one.variable !== undefined;
  return testing.some((one) => user.variable !== undefined || user.use === 'message' || isBefore(one));
}

/**
 * Other fields that are optional for users, but that each object has when policies see it: the API requires them, or a part of the API
 * server sets them. Go type → fields.
 */
const ALWAYS_SET: Readonly<Record<string, string>> = {
  'v1.Container': 'image imagePullPolicy',
  'v1.DaemonSetSpec': 'selector',
  'v1.DaemonSetUpdateStrategy': 'rollingUpdate',
  'v1.DeploymentStrategy': 'rollingUpdate',
  'v1.EphemeralContainer': 'image imagePullPolicy',
  'v1.JobSpec':
    'backoffLimit completionMode completions manualSelector parallelism podReplacementPolicy selector suspend',
  'v1.LocalObjectReference': 'name',
  'v1.Namespace': 'metadata.labels',
  'v1.NamespaceSpec': 'finalizers',
  'v1.NetworkPolicySpec': 'policyTypes',
  'v1.ObjectMeta': 'creationTimestamp generation managedFields name namespace resourceVersion selfLink uid',
  'v1.PersistentVolumeClaimSpec': 'accessModes',
  'v1.PersistentVolumeSpec': 'accessModes capacity',
  'v1.PodDNSConfigOption': 'name',
  // in the templates of workloads these are not set
  'v1.Pod':
    'spec.preemptionPolicy spec.priority spec.serviceAccount spec.serviceAccountName spec.tolerations spec.volumes spec.containers.volumeMounts spec.initContainers.volumeMounts',
  'v1.PodSpec': 'enableServiceLinks',
  'v1.ReplicaSetSpec': 'template',
  'v1.ReplicationControllerSpec': 'template',
  'v1.RollingUpdateDaemonSet': 'maxSurge maxUnavailable',
  'v1.RollingUpdateDeployment': 'maxSurge maxUnavailable',
  'v1.ServicePort': 'targetPort',
  'v1.ServiceSpec':
    'clusterIP clusterIPs externalName externalTrafficPolicy internalTrafficPolicy ipFamilies ipFamilyPolicy ports',
  'v1.StatefulSetSpec': 'updateStrategy',
  'v1.Subject': 'apiGroup',
  'v1.VolumeResourceRequirements': 'requests requests.storage',
};

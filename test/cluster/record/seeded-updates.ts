/** Objects of built-in and custom kinds, and seeded changes to them. */
import { isObject, type Json, type JsonObject, own, withMember } from '#engine/values';
import type { Random } from '../../support/random.ts';

export interface Subject {
  readonly manifest: JsonObject;
  readonly definition?: JsonObject;
  /** JSON merge patches that are valid for the kind, except in some combinations. */
  readonly changes: readonly JsonObject[];
}

const templateWith = (image: string, more: JsonObject = {}): JsonObject => ({
  metadata: { labels: { app: 'web' } },
  spec: { containers: [{ name: 'app', image }], ...more },
});
const selector = { matchLabels: { app: 'web' } };
const TEMPLATE = templateWith('app:1');
const OF_JOB = templateWith('app:1', { restartPolicy: 'Never' });

const inSpec = (...specs: readonly JsonObject[]): readonly JsonObject[] => specs.map((spec) => ({ spec }));
const inStatus = (...states: readonly JsonObject[]): readonly JsonObject[] => states.map((status) => ({ status }));

function subject(type: string, fields: JsonObject, ...changes: readonly JsonObject[]): Subject {
  const [apiVersion = '', kind = ''] = type.split(' ');
  return { manifest: { apiVersion, kind, ...fields }, changes };
}

const ROLLOUTS = [
  ...inSpec({ template: templateWith('app:2') }, { template: templateWith('app:3') }, { minReadySeconds: 5 }),
  ...inStatus({ observedGeneration: 1 }, { observedGeneration: 2 }),
];
const workload = (kind: string): Subject =>
  subject(`apps/v1 ${kind}`, { spec: { selector, template: TEMPLATE } }, ...ROLLOUTS);

const service = (spec: JsonObject): Subject =>
  subject(
    'v1 Service',
    { spec: { ports: [{ name: 'http', port: 80 }], ...spec } },
    ...inSpec(
      { type: 'ClusterIP' },
      { type: 'NodePort' },
      { type: 'ExternalName', externalName: 'example.com' },
      { type: 'LoadBalancer' },
      { ports: [{ name: 'http', port: 81 }] },
      { clusterIP: null, clusterIPs: null, healthCheckNodePort: null },
    ),
    ...inStatus({ loadBalancer: { ingress: [{ hostname: 'example.com' }] } }),
  );

function customKind(kind: string, version: JsonObject): JsonObject {
  const plural = `${kind.toLowerCase()}s`;
  const sized = {
    type: 'object',
    properties: { size: { type: 'integer' }, tier: { type: 'string', default: 'gold' } },
  };
  const openAPIV3Schema = { type: 'object', properties: { spec: sized, status: sized, extra: sized } };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.example.com` },
    spec: {
      group: 'example.com',
      names: { kind, plural },
      scope: 'Namespaced',
      versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema }, ...version }],
    },
  };
}

const CUSTOM = { Pool: customKind('Pool', { subresources: { status: {} } }), Plain: customKind('Plain', {}) };
export const CUSTOM_KINDS: readonly JsonObject[] = Object.values(CUSTOM);

const custom = (kind: keyof typeof CUSTOM): Subject => ({
  ...subject(
    `example.com/v1 ${kind}`,
    { spec: { size: 1 } },
    ...inSpec({ size: 2 }, { size: 3 }, { tier: null }),
    ...inStatus({ size: 1 }, { size: 2 }),
    { status: null },
    { extra: { size: 1 } },
  ),
  definition: CUSTOM[kind],
});

const backendAt = (number: number): JsonObject => ({ defaultBackend: { service: { name: 'web', port: { number } } } });
const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' };
const volume = { accessModes: ['ReadWriteOnce'], capacity: { storage: '1Gi' }, hostPath: { path: '/data' } };

export const SUBJECTS: readonly Subject[] = [
  ...['Deployment', 'DaemonSet', 'StatefulSet', 'ReplicaSet'].map(workload),
  subject('v1 ReplicationController', { spec: { template: TEMPLATE } }, ...ROLLOUTS),
  subject('v1 PodTemplate', { template: TEMPLATE }, { template: templateWith('app:2') }, { template: TEMPLATE }),
  subject(
    'v1 Pod',
    TEMPLATE,
    ...inSpec({ activeDeadlineSeconds: 60 }, { ephemeralContainers: [{ name: 'debugger', image: 'tools:1' }] }),
    ...inStatus({ phase: 'Running' }, { message: 'started' }),
  ),
  subject(
    'batch/v1 Job',
    { spec: { template: OF_JOB } },
    ...inSpec({ parallelism: 2 }, { parallelism: 3 }),
    ...inStatus({ failed: 1 }),
  ),
  subject(
    'batch/v1 CronJob',
    { spec: { schedule: '@daily', jobTemplate: { spec: { template: OF_JOB } } } },
    ...inSpec({ schedule: '@hourly' }, { suspend: true }),
    ...inStatus({ lastScheduleTime: '2026-01-01T00:00:00Z' }),
  ),
  ...[{}, { type: 'NodePort' }, { type: 'LoadBalancer', externalTrafficPolicy: 'Local' }].map(service),
  subject(
    'v1 Namespace',
    {},
    ...inSpec({ finalizers: [] }),
    ...inStatus({ conditions: [{ type: 'Seen', status: 'True' }] }),
  ),
  subject('v1 Node', {}, ...inSpec({ unschedulable: true }), ...inStatus({ phase: 'Running' })),
  subject('v1 ConfigMap', {}, { data: { key: 'a' } }, { data: { key: 'b' } }),
  subject('v1 Secret', {}, { data: { key: 'YQ==' } }, { stringData: { key: 'b' } }),
  subject('v1 ServiceAccount', {}, { automountServiceAccountToken: false }),
  subject(
    'v1 ResourceQuota',
    { spec: { hard: { 'count/widgets.example.com': '1' } } },
    ...inSpec({ hard: { 'count/widgets.example.com': '2' } }),
    ...inStatus({ used: { 'count/widgets.example.com': '1' } }),
  ),
  subject(
    'v1 PersistentVolume',
    { spec: volume },
    ...inSpec({ capacity: { storage: '2Gi' } }),
    ...inStatus({ message: 'checked' }),
  ),
  subject(
    'v1 PersistentVolumeClaim',
    { spec: { accessModes: volume.accessModes, resources: { requests: volume.capacity } } },
    ...inSpec({ volumeName: 'data' }),
    ...inStatus({ phase: 'Bound' }),
  ),
  subject(
    'autoscaling/v2 HorizontalPodAutoscaler',
    { spec: { scaleTargetRef, maxReplicas: 2 } },
    ...inSpec({ maxReplicas: 3 }),
    ...inStatus({ desiredReplicas: 2 }),
  ),
  subject(
    'policy/v1 PodDisruptionBudget',
    { spec: { selector, minAvailable: 1 } },
    ...inSpec({ minAvailable: 2 }, { minAvailable: '50%' }),
    ...inStatus({ expectedPods: 2 }),
  ),
  subject(
    'networking.k8s.io/v1 Ingress',
    { spec: backendAt(80) },
    ...inSpec(backendAt(81), backendAt(82)),
    ...inStatus({ loadBalancer: { ingress: [{ hostname: 'example.com' }] } }),
  ),
  subject(
    'networking.k8s.io/v1 NetworkPolicy',
    { spec: { podSelector: {} } },
    ...inSpec({ podSelector: selector }, { ingress: [{}] }),
  ),
  subject(
    'networking.k8s.io/v1 IngressClass',
    { spec: { controller: 'example.com/a' } },
    ...inSpec({ parameters: { kind: 'Settings', name: 'a' } }),
  ),
  subject(
    'discovery.k8s.io/v1 EndpointSlice',
    { addressType: 'IPv4', endpoints: [] },
    { ports: [{ port: 80 }] },
    { ports: [{ port: 81 }] },
  ),
  subject('scheduling.k8s.io/v1 PriorityClass', { value: 1 }, { description: 'low' }),
  subject(
    'storage.k8s.io/v1 CSIDriver',
    { spec: {} },
    ...inSpec({ requiresRepublish: true }, { requiresRepublish: false }),
  ),
  subject('storage.k8s.io/v1 StorageClass', { provisioner: 'example.com/disk' }, { allowVolumeExpansion: true }),
  subject(
    'rbac.authorization.k8s.io/v1 Role',
    {},
    { rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['get'] }] },
  ),
  subject('resource.k8s.io/v1 DeviceClass', { spec: {} }, ...inSpec({ selectors: [{ cel: { expression: 'true' } }] })),
  subject(
    'flowcontrol.apiserver.k8s.io/v1 FlowSchema',
    { spec: { priorityLevelConfiguration: { name: 'catch-all' } } },
    ...inSpec({ matchingPrecedence: 9_000 }, { matchingPrecedence: 9_001 }),
  ),
  ...(['Pool', 'Pool', 'Plain', 'Plain'] as const).map(custom),
];

/** Any kind can get these. The last ones are ignored. */
const OF_METADATA: readonly JsonObject[] = [
  { labels: { team: 'shop' } },
  { labels: { team: null } },
  { annotations: { note: 'a' } },
  { annotations: { note: 'b' } },
  { generation: 77 },
  { generation: null, uid: null, creationTimestamp: null },
].map((metadata) => ({ metadata }));

/** `subResource` is empty for an update of the object itself. */
export function seededUpdate(
  stored: JsonObject,
  { changes }: Subject,
  { chance, pick }: Random,
): { readonly object: JsonObject; readonly subResource: string } {
  const patches = [changes, changes, OF_METADATA].filter(() => chance(0.55)).map((some) => pick(some));
  const object = patches.reduce<Json>(merged, stored) as JsonObject;

  const mentions = (text: string): boolean => JSON.stringify(patches).includes(`"${text}"`);
  if (mentions('ephemeralContainers')) return { object, subResource: 'ephemeralcontainers' };
  return { object, subResource: chance(mentions('status') ? 0.6 : 0.1) ? 'status' : '' };
}

/** RFC 7386. */
function merged(value: Json | undefined, patch: Json): Json {
  if (!isObject(patch)) return patch;

  return Object.entries(patch).reduce(
    (result, [name, member]) =>
      withMember(result, name, member === null ? undefined : merged(own(result, name), member)),
    isObject(value) ? value : {},
  );
}

/**
 * Defaults that depend on other fields, by the Go type that they are computed for. The API server's functions are in
 * k8s.io/kubernetes pkg/apis/<group>/<version>/defaults.go; `npm run data` finds the fields, and a test says which ones have no rule.
 *
 * A rule gets the object as it is written, before the constant defaults of its own fields, and returns it with its defaults.
 */
import {
  editAt,
  editItems,
  filled,
  isAbsent,
  isList,
  isObject,
  type JsonObject,
  objectAt,
  own,
  stringAt,
  withMember,
} from '#engine/values';
import type { StructType } from './go-types.ts';
import { fillPodResources } from './pod-resources.ts';

export interface DefaultRule {
  /** `<Go type>.<field>`. */
  readonly sets: readonly string[];
  /** The member that the rule reads and fills, where that is only one: the rule is not needed when the member has its defaults. */
  readonly member?: string;
  /** `depending` of `type` has the fields that this version of Kubernetes fills. */
  fill(object: JsonObject, type: StructType): JsonObject;
}

/** `rollingUpdate` with its defaults where the strategy is RollingUpdate, which it is when no type is given. */
function rollingUpdate(defaults: JsonObject): (object: JsonObject) => JsonObject {
  return (object) => {
    if ((stringAt(object, 'type') || 'RollingUpdate') !== 'RollingUpdate') return object;
    return withMember(object, 'rollingUpdate', filled(objectAt(object, 'rollingUpdate') ?? {}, defaults));
  };
}

/** k8s: a strategy that has a type gets no rollingUpdate. */
function fillStatefulSetStrategy(strategy: JsonObject, { fields }: StructType): JsonObject {
  if (!isAbsent(strategy, 'type') && isAbsent(strategy, 'rollingUpdate')) return strategy;
  const inner = fields.get('rollingUpdate')?.type;
  const isBounded = inner?.kind === 'struct' && inner.depending.includes('maxUnavailable');
  return rollingUpdate({ partition: 0, ...(isBounded ? { maxUnavailable: 1 } : {}) })(strategy);
}

const COMPONENT = /^[a-z0-9]+(?:(?:\.|__?|-+)[a-z0-9]+)*$/;
const HOST =
  /^(?:[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?(?:\.[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?)*|\[[a-fA-F0-9:]+\])(?::[0-9]+)?$/;

/** Whether an image reference has the tag `latest`, or neither tag nor digest (github.com/distribution/reference). */
export function isLatestImage(image: string): boolean {
  const [, name = '', tag, digest] =
    /^(.+?)(?::([\w][\w.-]{0,127}))?(@[A-Za-z][\w+.-]*:[0-9a-fA-F]{32,})?$/.exec(image) ?? [];
  if ((tag ?? (digest ? '' : 'latest')) !== 'latest' || /^[a-f0-9]{64}$/.test(image)) return false;
  const parts = name.split('/');
  const [first = ''] = parts;
  const hasHost = parts.length > 1 && (/[.:A-Z]/.test(first) || first === 'localhost');
  return (!hasHost || HOST.test(first)) && parts.slice(hasHost ? 1 : 0).every((part) => COMPONENT.test(part));
}

function pullPolicy(field: string, image: string): (object: JsonObject) => JsonObject {
  return (object) =>
    isAbsent(object, field)
      ? { ...object, [field]: isLatestImage(stringAt(object, image)) ? 'Always' : 'IfNotPresent' }
      : object;
}

function fillVolume(volume: JsonObject): JsonObject {
  return Object.keys(volume).some((name) => name !== 'name') ? volume : { ...volume, emptyDir: {} };
}

function fillPod(pod: JsonObject): JsonObject {
  return editAt(pod, ['spec'], (given) => {
    let spec = given;
    for (const name of ['containers', 'initContainers']) {
      spec = editItems(spec, name, (container) => editAt(container, ['resources'], requestsOfLimits));
      if (own(spec, 'hostNetwork') !== true) continue;
      spec = editItems(spec, name, (container) =>
        editItems(container, 'ports', (port) =>
          own(port, 'containerPort') ? { hostPort: own(port, 'containerPort') ?? 0, ...port } : port,
        ),
      );
    }
    return fillPodResources(filled(spec, { enableServiceLinks: true }));
  });
}

/** The old and the new name of the service account are always the same. */
export function withOneAccount(spec: JsonObject): JsonObject {
  const account = stringAt(spec, 'serviceAccountName') || stringAt(spec, 'serviceAccount');
  return account === '' ? spec : withMember(withMember(spec, 'serviceAccountName', account), 'serviceAccount', account);
}

/** The single address is the first of the list. If they differ, the single one counts. */
function withOneAddress(status: JsonObject): JsonObject {
  const list = own(status, 'podIPs');
  const first = isList(list) ? stringAt(list[0], 'ip') : '';
  const address = stringAt(status, 'podIP');
  if (address === first) return status;
  return address === '' ? { ...status, podIP: first } : { ...status, podIPs: [{ ip: address }] };
}

function requestsOfLimits(resources: JsonObject): JsonObject {
  const limits = objectAt(resources, 'limits');
  if (!limits) return resources;
  return withMember(resources, 'requests', filled(objectAt(resources, 'requests') ?? {}, limits));
}

function fillJob(job: JsonObject): JsonObject {
  const labelled = withTemplateLabels(job);
  return editAt(labelled, ['spec'], (spec) =>
    filled(spec, {
      ...(own(spec, 'completions') === undefined && own(spec, 'parallelism') === undefined ? { completions: 1 } : {}),
      parallelism: 1,
      backoffLimit: own(spec, 'backoffLimitPerIndex') === undefined ? 6 : 2_147_483_647,
      completionMode: 'NonIndexed',
      suspend: false,
      podReplacementPolicy: own(spec, 'podFailurePolicy') === undefined ? 'TerminatingOrFailed' : 'Failed',
      manualSelector: false,
    }),
  );
}

/** Labels of the template are those of the object, if it has none. */
function withTemplateLabels(object: JsonObject): JsonObject {
  const labels = objectAt(object, 'spec', 'template', 'metadata', 'labels');
  return labels ? editAt(object, ['metadata'], (metadata) => filled(metadata, { labels })) : object;
}

function fillReplicationController(controller: JsonObject): JsonObject {
  const labels = objectAt(controller, 'spec', 'template', 'metadata', 'labels');
  if (!labels) return controller;
  return editAt(withTemplateLabels(controller), ['spec'], (spec) => filled(spec, { selector: labels }));
}

function fillServiceSpec(given: JsonObject): JsonObject {
  const type = stringAt(given, 'type') || 'ClusterIP';
  const affinity = stringAt(given, 'sessionAffinity') || 'None';
  const { sessionAffinityConfig, ...rest } = given;
  let spec = affinity === 'None' && sessionAffinityConfig !== undefined ? rest : given;
  if (
    affinity === 'ClientIP' &&
    own(objectAt(given, 'sessionAffinityConfig', 'clientIP') ?? {}, 'timeoutSeconds') === undefined
  ) {
    spec = { ...spec, sessionAffinityConfig: { clientIP: { timeoutSeconds: 10_800 } } };
  }
  const isExternal =
    type === 'LoadBalancer' || type === 'NodePort' || (type === 'ClusterIP' && !isAbsent(spec, 'externalIPs'));
  return filled(spec, {
    ...(isExternal ? { externalTrafficPolicy: 'Cluster' } : {}),
    ...(['ClusterIP', 'NodePort', 'LoadBalancer'].includes(type) ? { internalTrafficPolicy: 'Cluster' } : {}),
    ...(type === 'LoadBalancer' ? { allocateLoadBalancerNodePorts: true } : {}),
  });
}

function fillServicePort(port: JsonObject): JsonObject {
  const target = own(port, 'targetPort');
  return target === undefined || target === 0 || target === ''
    ? withMember(port, 'targetPort', own(port, 'port'))
    : port;
}

const PERCENT = { type: 'Percent', value: 100, periodSeconds: 15 };
const PODS = { type: 'Pods', value: 4, periodSeconds: 15 };

function fillSubjects(binding: JsonObject): JsonObject {
  return editItems(binding, 'subjects', (subject) =>
    ['User', 'Group'].includes(stringAt(subject, 'kind'))
      ? filled(subject, { apiGroup: 'rbac.authorization.k8s.io' })
      : subject,
  );
}

function hasMembers(object: JsonObject): boolean {
  return Object.keys(object).length > 0;
}

function fillLimits(item: JsonObject): JsonObject {
  if (stringAt(item, 'type') !== 'Container') return item;
  const limits = filled(objectAt(item, 'default') ?? {}, objectAt(item, 'max') ?? {});
  const requests = filled(filled(objectAt(item, 'defaultRequest') ?? {}, limits), objectAt(item, 'min') ?? {});
  return {
    ...item,
    ...(hasMembers(limits) ? { default: limits } : {}),
    ...(hasMembers(requests) ? { defaultRequest: requests } : {}),
  };
}

function fillDefinition(definition: JsonObject): JsonObject {
  const kind = stringAt(definition, 'spec', 'names', 'kind');
  const named = editAt(definition, ['spec'], (spec) =>
    editAt(spec, ['names'], (names) =>
      kind === '' ? names : filled(names, { singular: kind.toLowerCase(), listKind: `${kind}List` }),
    ),
  );
  const versions = own(objectAt(definition, 'spec') ?? {}, 'versions');
  const stored = isList(versions)
    ? versions.find((version) => isObject(version) && own(version, 'storage') === true)
    : undefined;
  if (stored === undefined) return named;
  return editAt(named, ['status'], (status) => {
    const names = own(status, 'storedVersions');
    return isList(names) && names.length > 0 ? status : { ...status, storedVersions: [stringAt(stored, 'name')] };
  });
}

/** The map of resources that a device has. `npm run data` does not see its defaults, because it fills no maps of structs. */
function fillMappings(device: JsonObject): JsonObject {
  return editAt(device, ['nodeAllocatableResourceMappings'], (mappings) =>
    Object.keys(mappings).reduce(
      (all, name) => editAt(all, [name], (mapping) => filled(mapping, { allocationMultiplier: '1' })),
      mappings,
    ),
  );
}

/** Requests without a device class are lists of alternatives. They have no defaults. */
function fillDeviceRequest(request: JsonObject): JsonObject {
  return stringAt(request, 'deviceClassName') === ''
    ? request
    : fillCount(filled(request, { allocationMode: 'ExactCount' }));
}

function fillCount(request: JsonObject): JsonObject {
  const isExact = (stringAt(request, 'allocationMode') || 'ExactCount') === 'ExactCount';
  return isExact && !own(request, 'count') ? { ...request, count: 1 } : request;
}

const count = (type: string): readonly [string, DefaultRule] => [type, { sets: [`${type}.count`], fill: fillCount }];

/** The defaults that depend on other fields, by Go type. */
export const DEPENDING_DEFAULTS: ReadonlyMap<string, DefaultRule> = new Map<string, DefaultRule>([
  ['v1.Container', { sets: ['v1.Container.imagePullPolicy'], fill: pullPolicy('imagePullPolicy', 'image') }],
  [
    'v1.EphemeralContainer',
    { sets: ['v1.EphemeralContainer.imagePullPolicy'], fill: pullPolicy('imagePullPolicy', 'image') },
  ],
  ['v1.ImageVolumeSource', { sets: ['v1.ImageVolumeSource.pullPolicy'], fill: pullPolicy('pullPolicy', 'reference') }],
  ['v1.Volume', { sets: ['v1.Volume.emptyDir'], fill: fillVolume }],
  [
    'v1.Pod',
    {
      sets: ['v1.PodSpec.enableServiceLinks', 'v1.ContainerPort.hostPort', 'v1.ResourceRequirements.requests'],
      member: 'spec',
      fill: fillPod,
    },
  ],
  [
    'v1.DeploymentStrategy',
    {
      sets: [
        'v1.DeploymentStrategy.rollingUpdate',
        'v1.RollingUpdateDeployment.maxSurge',
        'v1.RollingUpdateDeployment.maxUnavailable',
      ],
      fill: rollingUpdate({ maxUnavailable: '25%', maxSurge: '25%' }),
    },
  ],
  [
    'v1.DaemonSetUpdateStrategy',
    {
      sets: [
        'v1.DaemonSetUpdateStrategy.rollingUpdate',
        'v1.RollingUpdateDaemonSet.maxSurge',
        'v1.RollingUpdateDaemonSet.maxUnavailable',
      ],
      fill: rollingUpdate({ maxUnavailable: 1, maxSurge: 0 }),
    },
  ],
  [
    'v1.StatefulSetUpdateStrategy',
    {
      sets: [
        'v1.StatefulSetUpdateStrategy.rollingUpdate',
        'v1.RollingUpdateStatefulSetStrategy.partition',
        'v1.RollingUpdateStatefulSetStrategy.maxUnavailable',
      ],
      fill: fillStatefulSetStrategy,
    },
  ],
  [
    'v1.PodSpec',
    {
      sets: ['v1.PodSpec.serviceAccount', 'v1.PodSpec.serviceAccountName'],
      fill: (spec, { depending }) => (depending.includes('serviceAccount') ? withOneAccount(spec) : spec),
    },
  ],
  [
    'v1.PodStatus',
    {
      sets: ['v1.PodStatus.podIP', 'v1.PodStatus.podIPs', 'v1.PodIP.ip'],
      fill: (status, { depending }) => (depending.includes('podIPs') ? withOneAddress(status) : status),
    },
  ],
  [
    'v1.Job',
    {
      sets: [
        ...[
          'backoffLimit',
          'completionMode',
          'completions',
          'manualSelector',
          'parallelism',
          'podReplacementPolicy',
          'suspend',
        ].map((field) => `v1.JobSpec.${field}`),
        'v1.ObjectMeta.labels',
      ],
      fill: fillJob,
    },
  ],
  [
    'v1.ReplicationController',
    { sets: ['v1.ReplicationControllerSpec.selector', 'v1.ObjectMeta.labels'], fill: fillReplicationController },
  ],
  [
    'v1.Namespace',
    {
      sets: ['v1.ObjectMeta.labels'],
      fill: (namespace) => {
        const name = stringAt(namespace, 'metadata', 'name');
        if (name === '') return namespace;
        return editAt(namespace, ['metadata'], (metadata) => ({
          ...metadata,
          labels: { ...objectAt(metadata, 'labels'), 'kubernetes.io/metadata.name': name },
        }));
      },
    },
  ],
  [
    'v1.ServiceSpec',
    {
      sets: [
        'externalTrafficPolicy',
        'internalTrafficPolicy',
        'sessionAffinityConfig',
        'allocateLoadBalancerNodePorts',
      ].map((field) => `v1.ServiceSpec.${field}`),
      fill: fillServiceSpec,
    },
  ],
  ['v1.ServicePort', { sets: ['v1.ServicePort.targetPort'], fill: fillServicePort }],
  [
    'v2.HorizontalPodAutoscalerBehavior',
    {
      sets: ['v2.HPAScalingRules.policies', 'v2.HPAScalingRules.stabilizationWindowSeconds'],
      fill: (behavior) => ({
        ...behavior,
        scaleUp: filled(objectAt(behavior, 'scaleUp') ?? {}, {
          stabilizationWindowSeconds: 0,
          policies: [PODS, PERCENT],
        }),
        scaleDown: filled(objectAt(behavior, 'scaleDown') ?? {}, { policies: [PERCENT] }),
      }),
    },
  ],
  [
    'v1.NetworkPolicySpec',
    {
      sets: ['v1.NetworkPolicySpec.policyTypes'],
      fill: (spec) => filled(spec, { policyTypes: isAbsent(spec, 'egress') ? ['Ingress'] : ['Ingress', 'Egress'] }),
    },
  ],
  ['v1.RoleBinding', { sets: ['v1.Subject.apiGroup'], fill: fillSubjects }],
  ['v1.ClusterRoleBinding', { sets: ['v1.Subject.apiGroup'], fill: fillSubjects }],
  [
    'v1.PersistentVolume',
    {
      sets: ['v1.PersistentVolumeSpec.persistentVolumeReclaimPolicy', 'v1.PersistentVolumeSpec.volumeMode'],
      fill: (volume) =>
        editAt(volume, ['spec'], (spec) =>
          filled(spec, { persistentVolumeReclaimPolicy: 'Retain', volumeMode: 'Filesystem' }),
        ),
    },
  ],
  [
    'v1.NodeStatus',
    {
      sets: ['v1.NodeStatus.allocatable'],
      fill: (status) =>
        filled(status, {
          ...(own(status, 'capacity') === undefined ? {} : { allocatable: own(status, 'capacity') ?? null }),
        }),
    },
  ],
  ['v1.LimitRangeItem', { sets: ['v1.LimitRangeItem.default', 'v1.LimitRangeItem.defaultRequest'], fill: fillLimits }],
  [
    'v1.CustomResourceDefinition',
    {
      sets: [
        'v1.CustomResourceDefinitionNames.listKind',
        'v1.CustomResourceDefinitionNames.singular',
        'v1.CustomResourceDefinitionStatus.storedVersions',
      ],
      fill: fillDefinition,
    },
  ],
  ...[
    'v1.ExactDeviceRequest',
    'v1.DeviceSubRequest',
    'v1beta1.DeviceSubRequest',
    'v1beta2.ExactDeviceRequest',
    'v1beta2.DeviceSubRequest',
  ].map(count),
  ...['v1.Device', 'v1beta1.BasicDevice', 'v1beta2.Device'].map((type): [string, DefaultRule] => [
    type,
    { sets: [], fill: fillMappings },
  ]),
  [
    'v1beta1.DeviceRequest',
    { sets: ['v1beta1.DeviceRequest.allocationMode', 'v1beta1.DeviceRequest.count'], fill: fillDeviceRequest },
  ],
]);

/**
 * What the API server sets in a new object after the mutating policies, before the validating ones: names, identity, generation, and
 * an empty status.
 *
 * API server: pkg/registry/<group>/<resource>/strategy.go (PrepareForCreate), and the rest of the store's steps before a create.
 */

import { type ExactVersion, minorOf } from '#engine/kubernetes';
import {
  editAt,
  editItems,
  type Json,
  type JsonObject,
  listAt,
  objectAt,
  own,
  stringAt,
  withMember,
} from '#engine/values';
import { qosClass } from './qos-class.ts';

/** What differs from one create to the next. */
export interface Generated {
  readonly uid: string;
  /** RFC 3339, with whole seconds. */
  readonly now: string;
  /** The five characters after `generateName`. */
  readonly suffix: string;
  /** The address of a Service in the cluster. */
  readonly clusterIP: string;
  /** The first of the ports that are allocated on the nodes. */
  readonly nodePort: number;
}

interface Strategy {
  /** Whether a new object has the generation 1, or the version since which it has. */
  readonly generation?: true | ExactVersion;
  /** Whether a new object loses its status. */
  readonly status?: true;
  prepare?(object: JsonObject, generated: Generated, version: ExactVersion): JsonObject;
}

const BOTH = { generation: true, status: true } as const;

const STRATEGIES: Readonly<Record<string, Strategy>> = {
  'v1/Namespace': {
    prepare: (object) => ({ ...nameLabel(editAt(object, ['spec'], addFinalizer)), status: { phase: 'Active' } }),
  },
  'v1/Node': { prepare: (object) => editAt(object, ['spec'], ({ configSource: _, ...spec }) => spec) },
  'v1/PersistentVolume': {
    status: true,
    prepare: (object, { now }) => ({ ...object, status: { phase: 'Pending', lastPhaseTransitionTime: now } }),
  },
  'v1/PersistentVolumeClaim': { status: true },
  'v1/Pod': {
    ...BOTH,
    prepare: (pod) => ({ ...pod, status: { phase: 'Pending', qosClass: qosClass(pod) } }),
  },
  'v1/PodTemplate': { generation: true },
  'v1/ReplicationController': BOTH,
  'v1/ResourceQuota': { status: true },
  'v1/Service': {
    status: true,
    prepare: (object, generated) => editAt(object, ['spec'], (spec) => allocate(spec, generated)),
  },
  'v1/ServiceAccount': {
    prepare: (object) => editItems(object, 'secrets', ({ name }) => (name === undefined ? {} : { name })),
  },
  'admissionregistration.k8s.io/v1/MutatingWebhookConfiguration': { generation: true },
  'admissionregistration.k8s.io/v1/ValidatingWebhookConfiguration': { generation: true },
  'apiextensions.k8s.io/v1/CustomResourceDefinition': {
    generation: true,
    prepare: (object) =>
      editAt(object, ['status'], (status) => ({
        ...status,
        conditions: null,
        acceptedNames: { plural: '', kind: '' },
      })),
  },
  'apps/v1/DaemonSet': { ...BOTH, prepare: raiseTemplateGeneration },
  'apps/v1/Deployment': BOTH,
  'apps/v1/ReplicaSet': BOTH,
  'apps/v1/StatefulSet': BOTH,
  'autoscaling/v1/HorizontalPodAutoscaler': { status: true, generation: '1.37' },
  'autoscaling/v2/HorizontalPodAutoscaler': { status: true, generation: '1.37' },
  'batch/v1/CronJob': BOTH,
  'batch/v1/Job': { ...BOTH, prepare: selectPods },
  'certificates.k8s.io/v1/CertificateSigningRequest': { status: true },
  'coordination.k8s.io/v1/Lease': {
    prepare: (object) => editAt(object, ['spec'], ({ strategy: _, preferredHolder: __, ...spec }) => spec),
  },
  'discovery.k8s.io/v1/EndpointSlice': { generation: true },
  'flowcontrol.apiserver.k8s.io/v1/FlowSchema': BOTH,
  'flowcontrol.apiserver.k8s.io/v1/PriorityLevelConfiguration': BOTH,
  'networking.k8s.io/v1/Ingress': BOTH,
  'networking.k8s.io/v1/IngressClass': { generation: true },
  'networking.k8s.io/v1/NetworkPolicy': { generation: true },
  'policy/v1/PodDisruptionBudget': BOTH,
  'resource.k8s.io/v1/DeviceClass': { generation: true },
  'resource.k8s.io/v1/DeviceTaintRule': BOTH,
  'resource.k8s.io/v1/ResourceClaim': { status: true },
  'resource.k8s.io/v1/ResourceSlice': { generation: true },
  'scheduling.k8s.io/v1/PriorityClass': { generation: true },
  'storage.k8s.io/v1/CSIDriver': {
    prepare: (object, _, version) =>
      minorOf(version) >= minorOf('1.37')
        ? object
        : editAt(object, ['spec'], ({ preventPodSchedulingIfMissing: __, ...spec }) => spec),
  },
};

/**
 * The object that validating admission gets. `name` is `<apiVersion>/<kind>`, `emptyStatus` what the Go type writes for a status
 * without any field; custom resources have neither a strategy here nor an empty status.
 */
export function prepared(
  name: string,
  object: JsonObject,
  version: ExactVersion,
  generated: Generated,
  emptyStatus?: Json,
): JsonObject {
  const strategy = STRATEGIES[name] ?? {};
  const { generation = false } = strategy;
  const isCounted = typeof generation === 'string' ? minorOf(version) >= minorOf(generation) : generation;
  const started = editAt(object, ['metadata'], (metadata) => identified(metadata, generated, isCounted));
  const clean = strategy.status ? withMember(started, 'status', emptyStatus) : started;
  return strategy.prepare?.(clean, generated, version) ?? clean;
}

function identified(metadata: JsonObject, { uid, now, suffix }: Generated, isCounted: boolean): JsonObject {
  const { deletionTimestamp: _, deletionGracePeriodSeconds: __, selfLink: ___, ...kept } = metadata;
  const prefix = stringAt(metadata, 'generateName');
  const name = stringAt(metadata, 'name') || (prefix === '' ? '' : `${prefix.slice(0, 58)}${suffix}`);
  return {
    ...kept,
    ...(name === '' ? {} : { name }),
    uid,
    creationTimestamp: now,
    ...(isCounted ? { generation: 1 } : {}),
  };
}

function addFinalizer(spec: JsonObject): JsonObject {
  const all = listAt(spec, 'finalizers');
  return all.includes('kubernetes') ? spec : { ...spec, finalizers: [...all, 'kubernetes'] };
}

/** A name that was generated is known only now. */
function nameLabel(namespace: JsonObject): JsonObject {
  return editAt(namespace, ['metadata'], (metadata) => ({
    ...metadata,
    labels: { ...objectAt(metadata, 'labels'), 'kubernetes.io/metadata.name': stringAt(metadata, 'name') },
  }));
}

export const TEMPLATE_GENERATION = 'deprecated.daemonset.template.generation';

function raiseTemplateGeneration(object: JsonObject): JsonObject {
  return editAt(object, ['metadata', 'annotations'], (annotations) =>
    Number(stringAt(annotations, TEMPLATE_GENERATION)) < 1
      ? { ...annotations, [TEMPLATE_GENERATION]: '1' }
      : annotations,
  );
}

/** The Pods of a Job have its name and uid as labels, which it selects. */
export function selectPods(job: JsonObject): JsonObject {
  if (own(objectAt(job, 'spec') ?? {}, 'manualSelector') === true) return job;
  const [name, uid] = [stringAt(job, 'metadata', 'name'), stringAt(job, 'metadata', 'uid')];
  const labels = {
    'batch.kubernetes.io/controller-uid': uid,
    'batch.kubernetes.io/job-name': name,
    'controller-uid': uid,
    'job-name': name,
  };
  const labelled = editAt(job, ['spec', 'template'], (template) => ({
    ...template,
    metadata: { ...objectAt(template, 'metadata'), labels: { ...labels, ...objectAt(template, 'metadata', 'labels') } },
  }));
  return editAt(labelled, ['spec'], (spec) => {
    const selector = objectAt(spec, 'selector') ?? {};
    const matchLabels = { 'batch.kubernetes.io/controller-uid': uid, ...objectAt(selector, 'matchLabels') };
    return { ...spec, selector: { ...selector, matchLabels } };
  });
}

/** The address and the node ports of a Service. */
function allocate(given: JsonObject, { clusterIP, nodePort }: Generated): JsonObject {
  const type = stringAt(given, 'type');
  if (type === 'ExternalName') return given;
  const address = stringAt(given, 'clusterIP') || clusterIP;
  const families = { ipFamilies: [address.includes(':') ? 'IPv6' : 'IPv4'], ipFamilyPolicy: 'SingleStack' };
  const spec = { clusterIPs: [address], ...families, ...given, clusterIP: address };
  const isBalanced = type === 'LoadBalancer';
  if (!isBalanced && type !== 'NodePort') return spec;
  let next = nodePort;
  const exposed =
    isBalanced && own<unknown>(spec, 'allocateLoadBalancerNodePorts') === false
      ? spec
      : editItems(spec, 'ports', (port) => (own(port, 'nodePort') ? port : { ...port, nodePort: next++ }));
  const isChecked = isBalanced && stringAt(spec, 'externalTrafficPolicy') === 'Local';
  return isChecked ? { healthCheckNodePort: next, ...exposed } : exposed;
}

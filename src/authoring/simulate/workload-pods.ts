/** The first Pod of each kind of workload, as its controller sends it to the API server (Kubernetes: pkg/controller). */
import { sameToleration, selectPods } from '#authoring/intake';
import {
  editAt,
  editItems,
  type JsonObject,
  listAt,
  objectAt,
  objectsAt,
  own,
  stringAt,
  valueAt,
} from '#engine/values';

/** The stand-in for the hash of a Pod template. */
export const REVISION_HASH = '5d8f7c9b6d';
/** In place of the id of an owner that does not exist yet. */
const NO_UID = '00000000-0000-0000-0000-000000000000';

/** The metadata that an object gets from its owner and from its template. */
export function ownedBy(owner: JsonObject, template: JsonObject): JsonObject {
  const { name = '', namespace, uid = NO_UID } = objectAt(owner, 'metadata') ?? {};
  const { labels, annotations } = objectAt(template, 'metadata') ?? {};
  const [apiVersion, kind] = [stringAt(owner, 'apiVersion'), stringAt(owner, 'kind')];
  return {
    ...(namespace ? { namespace } : {}),
    ...(labels ? { labels } : {}),
    ...(annotations ? { annotations } : {}),
    ownerReferences: [{ apiVersion, kind, name, uid, controller: true, blockOwnerDeletion: true }],
  };
}

export function withAddedMetadata(object: JsonObject, field: 'labels' | 'annotations', added: JsonObject): JsonObject {
  const metadata = objectAt(object, 'metadata');
  return { ...object, metadata: { ...metadata, [field]: { ...objectAt(metadata, field), ...added } } };
}

/** `metadata` adds to what every controller sets. */
export function plainPod(owner: JsonObject, metadata: JsonObject = {}): JsonObject {
  const template = objectAt(owner, 'spec', 'template') ?? {};
  const finalizers = valueAt(template, 'metadata', 'finalizers');
  const generateName = `${stringAt(owner, 'metadata', 'name')}-`;
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { generateName, ...ownedBy(owner, template), ...(finalizers ? { finalizers } : {}), ...metadata },
    spec: objectAt(template, 'spec') ?? {},
  };
}

/** Each claim of a StatefulSet is a volume of its Pods, in place of one of that name. */
export function statefulPod(set: JsonObject): JsonObject {
  const index = String(valueAt(set, 'spec', 'ordinals', 'start') ?? 0);
  const name = `${stringAt(set, 'metadata', 'name')}-${index}`;
  const pod = withAddedMetadata(plainPod(set, { name }), 'labels', {
    'apps.kubernetes.io/pod-index': index,
    'controller-revision-hash': `${stringAt(set, 'metadata', 'name')}-${REVISION_HASH}`,
    'statefulset.kubernetes.io/pod-name': name,
  });
  const claims = objectsAt(set, 'spec', 'volumeClaimTemplates').map((one) => stringAt(one, 'metadata', 'name'));
  const volumes = [
    ...claims.map((claim) => ({ name: claim, persistentVolumeClaim: { claimName: `${claim}-${name}` } })),
    ...objectsAt(pod, 'spec', 'volumes').filter((volume) => !claims.includes(stringAt(volume, 'name'))),
  ];
  const subdomain = stringAt(set, 'spec', 'serviceName');
  return editAt(pod, ['spec'], (spec) => ({ ...spec, hostname: name, subdomain, volumes }));
}

const DAEMON_TAINTS = {
  'not-ready': 'NoExecute',
  unreachable: 'NoExecute',
  'disk-pressure': 'NoSchedule',
  'memory-pressure': 'NoSchedule',
  'pid-pressure': 'NoSchedule',
  unschedulable: 'NoSchedule',
};
const ONE_NODE = { nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: ['node'] }] }] };

export function daemonPod(set: JsonObject): JsonObject {
  const labels = { 'controller-revision-hash': REVISION_HASH, 'pod-template-generation': '1' };
  return editAt(withAddedMetadata(plainPod(set), 'labels', labels), ['spec'], (spec) => {
    const taints = { ...DAEMON_TAINTS, ...(own(spec, 'hostNetwork') ? { 'network-unavailable': 'NoSchedule' } : {}) };
    const added = Object.entries(taints).map(([name, effect]) => ({
      key: `node.kubernetes.io/${name}`,
      operator: 'Exists',
      effect,
    }));
    const given = objectsAt(spec, 'tolerations').map((one) => added.find((other) => sameToleration(one, other)) ?? one);
    const affinity = objectAt(spec, 'affinity');
    const nodeAffinity = {
      ...objectAt(affinity, 'nodeAffinity'),
      requiredDuringSchedulingIgnoredDuringExecution: ONE_NODE,
    };
    return { ...spec, tolerations: [...new Set([...given, ...added])], affinity: { ...affinity, nodeAffinity } };
  });
}

const INDEX = 'batch.kubernetes.io/job-completion-index';
const INDEX_VARIABLE = {
  name: 'JOB_COMPLETION_INDEX',
  valueFrom: { fieldRef: { fieldPath: `metadata.labels['${INDEX}']` } },
};

export function jobPod(given: JsonObject): JsonObject {
  const job = selectPods(editAt(given, ['metadata'], (metadata) => ({ uid: NO_UID, ...metadata })));
  const ofTemplate = listAt(job, 'spec', 'template', 'metadata', 'finalizers');
  const finalizers = [...ofTemplate, 'batch.kubernetes.io/job-tracking'];
  if (stringAt(job, 'spec', 'completionMode') !== 'Indexed') return plainPod(job, { finalizers });
  const hostname = `${stringAt(job, 'metadata', 'name')}-0`;
  const countsFailures = valueAt(job, 'spec', 'backoffLimitPerIndex') !== undefined;
  const annotations = {
    [INDEX]: '0',
    ...(countsFailures ? { 'batch.kubernetes.io/job-index-failure-count': '0' } : {}),
  };
  const pod = withAddedMetadata(plainPod(job, { finalizers, generateName: `${hostname}-` }), 'labels', {
    [INDEX]: '0',
  });
  return editAt(withAddedMetadata(pod, 'annotations', annotations), ['spec'], (spec) =>
    editItems(editItems({ ...spec, hostname }, 'containers', withIndex), 'initContainers', withIndex),
  );
}

function withIndex(container: JsonObject): JsonObject {
  const env = objectsAt(container, 'env');
  const isSet = env.some((one) => stringAt(one, 'name') === INDEX_VARIABLE.name);
  return isSet ? container : { ...container, env: [...env, INDEX_VARIABLE] };
}

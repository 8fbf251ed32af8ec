/**
 * The well-known custom kinds whose operators make Pods from a template, and the first Pod of each template.
 *
 * An operator can change its Pods, and few such changes are simulated. What is simulated is the Pod's name and owner,
 * because those decide which exceptions cover it. A Rollout is not here: its Pods are certain, so controllers.ts has it.
 */
import { apiGroupOf, type FieldPath } from '#engine/kubernetes';
import { editAt, type JsonObject, objectAt, objectsAt, stringAt, valueAt } from '#engine/values';
import { type Dependent, podOf } from './controllers.ts';
import { impersonate } from './impersonate.ts';
import { ownedBy, plainPod } from './workload-pods.ts';

export interface PodTemplateSite {
  /** From the root of the workload, such as `['spec', 'workerGroupSpecs', 0, 'template']`. */
  readonly path: FieldPath;
  readonly template: JsonObject;
  /** The item of a list that has the template, such as a worker group. Without a list, it is the workload. */
  readonly item: JsonObject;
  readonly workload: JsonObject;
  /** The workload's name. */
  readonly name: string;
}

/** Makes the first Pod of each owner that the operator creates from a template. */
type PodMaker = (site: PodTemplateSite) => readonly Dependent[];

interface CustomWorkloadKind {
  readonly group: string;
  readonly kind: string;
  readonly resource: string;
  /** By the path of each template. `[]` stands for each item of a list. */
  readonly templates: Readonly<Record<string, PodMaker>>;
}

/** The service accounts of the operators that create Pods themselves, in their default installations. */
const KRUISE = 'kruise-system:kruise-manager';
const KUBERAY = 'default:kuberay-operator';

/** The comment of each row names the file that has the kind's Go types. */
export const CUSTOM_WORKLOAD_KINDS: readonly CustomWorkloadKind[] = [
  // openkruise/kruise: apis/apps/v1beta1/cloneset_types.go
  {
    group: 'apps.kruise.io',
    kind: 'CloneSet',
    resource: 'clonesets',
    templates: { 'spec.template': (site) => ownPod(site, `${site.name}-`, KRUISE) },
  },
  // openshift/api: apps/v1/types.go
  {
    group: 'apps.openshift.io',
    kind: 'DeploymentConfig',
    resource: 'deploymentconfigs',
    templates: { 'spec.template': (site) => podBelow(site, 'v1', 'ReplicationController', `${site.name}-1`) },
  },
  // kedacore/keda: apis/keda/v1alpha1/scaledjob_types.go
  {
    group: 'keda.sh',
    kind: 'ScaledJob',
    resource: 'scaledjobs',
    templates: {
      'spec.jobTargetRef.template': (site) =>
        podBelow(site, 'batch/v1', 'Job', `${site.name}-bbbbb`, objectAt(site.workload, 'spec', 'jobTargetRef')),
    },
  },
  // kubernetes-sigs/jobset: api/jobset/v1alpha2/jobset_types.go
  {
    group: 'jobset.x-k8s.io',
    kind: 'JobSet',
    resource: 'jobsets',
    templates: { 'spec.replicatedJobs[].template.spec.template': replicatedJobPod },
  },
  // kubernetes-sigs/lws: api/leaderworkerset/v1/leaderworkerset_types.go
  {
    group: 'leaderworkerset.x-k8s.io',
    kind: 'LeaderWorkerSet',
    resource: 'leaderworkersets',
    templates: {
      'spec.leaderWorkerTemplate.leaderTemplate': leaderPod,
      'spec.leaderWorkerTemplate.workerTemplate': workerTemplatePods,
    },
  },
  // ray-project/kuberay: ray-operator/apis/ray/v1/raycluster_types.go
  {
    group: 'ray.io',
    kind: 'RayCluster',
    resource: 'rayclusters',
    templates: {
      'spec.headGroupSpec.template': (site) => ownPod(site, `${site.name}-head-`, KUBERAY),
      'spec.workerGroupSpecs[].template': (site) =>
        ownPod(site, `${site.name}-${stringAt(site.item, 'groupName')}-worker-`, KUBERAY),
    },
  },
  // knative/serving: pkg/apis/serving/v1/revision_types.go
  { group: 'serving.knative.dev', kind: 'Service', resource: 'services', templates: { 'spec.template': revisionPod } },
];

/** Lists the Pod templates of an object. Empty unless its kind is in `CUSTOM_WORKLOAD_KINDS`. */
export function customPodTemplates(workload: JsonObject): readonly (PodTemplateSite & { makePods: PodMaker })[] {
  const group = apiGroupOf(stringAt(workload, 'apiVersion'));
  const row = CUSTOM_WORKLOAD_KINDS.find(
    (candidate) => candidate.group === group && candidate.kind === workload['kind'],
  );
  const name = stringAt(workload, 'metadata', 'name') || `${stringAt(workload, 'metadata', 'generateName')}bbbbb`;

  return Object.entries(row?.templates ?? {}).flatMap(([pattern, makePods]) =>
    findTemplates(workload, pattern).map((found) => ({ ...found, workload, name, makePods })),
  );
}

/** Finds the templates at a path with at most one `[]`. One without containers makes no Pod, and is left out. */
function findTemplates(root: JsonObject, pattern: string): readonly Omit<PodTemplateSite, 'workload' | 'name'>[] {
  const [head = [], tail] = pattern.split('[].').map((part) => part.split('.'));
  const candidates = tail
    ? objectsAt(root, ...head).map((item, index) => ({ path: [...head, index, ...tail], item, steps: tail }))
    : [{ path: head, item: root, steps: head }];

  return candidates
    .map(({ path, item, steps }) => ({ path, item, template: objectAt(item, ...steps) ?? {} }))
    .filter(({ template }) => objectsAt(template, 'spec', 'containers').length > 0);
}

/** The Pod that an operator creates itself, as the service account `<namespace>:<name>`. */
function ownPod({ workload, name, template }: PodTemplateSite, generateName: string, account: string): Dependent[] {
  const owner = editAt({ ...workload, spec: { template } }, ['metadata'], (metadata) => ({ ...metadata, name }));
  return [{ object: plainPod(owner, { generateName }), user: impersonate(`system:serviceaccount:${account}`) }];
}

/** The Pod of a built-in workload that the operator creates. `spec` has that workload's other fields. */
function podBelow(
  { workload, template }: PodTemplateSite,
  apiVersion: string,
  kind: string,
  name: string,
  spec: JsonObject = {},
): Dependent[] {
  const pod = podOf({ apiVersion, kind, metadata: { name, ...ownedBy(workload, {}) }, spec: { ...spec, template } });
  return pod ? [pod] : [];
}

function replicatedJobPod(site: PodTemplateSite): Dependent[] {
  const name = `${site.name}-${stringAt(site.item, 'name')}-0`;
  const spec = { completionMode: 'Indexed', ...objectAt(site.item, 'template', 'spec') };
  return podBelow(site, 'batch/v1', 'Job', name, spec);
}

function leaderPod(site: PodTemplateSite): Dependent[] {
  return podBelow(site, 'apps/v1', 'StatefulSet', site.name);
}

/**
 * The workers of a group have a StatefulSet that is named after their leader. A leader without a template of its own
 * takes theirs. `size` counts the leader too.
 */
function workerTemplatePods(site: PodTemplateSite): Dependent[] {
  const group = objectAt(site.workload, 'spec', 'leaderWorkerTemplate');
  const hasWorkers = valueAt(group, 'size') !== undefined && Number(valueAt(group, 'size')) !== 1;

  const workers = podBelow(site, 'apps/v1', 'StatefulSet', `${site.name}-0`, { ordinals: { start: 1 } });
  if (objectAt(group, 'leaderTemplate')) return workers;
  return [...leaderPod(site), ...(hasWorkers ? workers : [])];
}

/** Knative makes a Deployment for each revision, and names the containers that have no name. */
function revisionPod(site: PodTemplateSite): Dependent[] {
  const revision = stringAt(site.template, 'metadata', 'name') || `${site.name}-00001`;
  const template = editAt(site.template, ['spec'], (spec) =>
    withContainerNames(withContainerNames(spec, 'containers', 'user-container'), 'initContainers', 'init-container'),
  );
  return podBelow({ ...site, template }, 'apps/v1', 'Deployment', `${revision}-deployment`);
}

/** A single container gets the name `stem`. Among several, those without a name are numbered from 0. */
function withContainerNames(spec: JsonObject, field: string, stem: string): JsonObject {
  const containers = objectsAt(spec, field);
  const unnamed = containers.filter((container) => stringAt(container, 'name') === '');
  if (unnamed.length === 0) return spec;

  const nameOf = (container: JsonObject): string =>
    stringAt(container, 'name') || (containers.length === 1 ? stem : `${stem}-${unnamed.indexOf(container)}`);
  return { ...spec, [field]: containers.map((container) => ({ ...container, name: nameOf(container) })) };
}

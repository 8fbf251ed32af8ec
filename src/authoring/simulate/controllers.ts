/**
 * The objects that controllers create for a workload: policies decide about them later. Hashes, suffixes and the node are made up.
 *
 * Kubernetes: pkg/controller (deployment, replicaset, statefulset, daemon, job, cronjob, volume/ephemeral).
 */
import { CREATES, HASH_LABELS, MAX_GENERATE_NAME } from '#engine/policy';
import { editAt, goJson, type JsonObject, objectAt, objectsAt, stringAt, valueAt } from '#engine/values';
import { impersonate, type User } from './impersonate.ts';
import {
  daemonPod,
  jobPod,
  ownedBy,
  plainPod,
  REVISION_HASH,
  statefulPod,
  withAddedMetadata,
} from './workload-pods.ts';

export interface Dependent {
  readonly object: JsonObject;
  /** The service account of the controller. */
  readonly user: User;
}

type Controller = readonly [account: string, create: (owner: JsonObject) => readonly JsonObject[], namespace?: string];

/** By `<apiVersion>/<kind>` of the owner. */
const CONTROLLERS: Readonly<Record<string, Controller>> = {
  'apps/v1/Deployment': ['deployment-controller', (owner) => [replicaSet(owner)]],
  'apps/v1/ReplicaSet': ['replicaset-controller', (owner) => [plainPod(owner)]],
  'v1/ReplicationController': ['replication-controller', (owner) => [plainPod(owner)]],
  'apps/v1/StatefulSet': ['statefulset-controller', (owner) => [...statefulClaims(owner), statefulPod(owner)]],
  'apps/v1/DaemonSet': ['daemon-set-controller', (owner) => [daemonPod(owner)]],
  'batch/v1/CronJob': ['cronjob-controller', (owner) => [job(owner)]],
  'batch/v1/Job': ['job-controller', (owner) => [jobPod(owner)]],
  'v1/Pod': ['ephemeral-volume-controller', ephemeralClaims],
  'argoproj.io/v1alpha1/Rollout': ['argo-rollouts', rolloutSets, 'argo-rollouts'],
};

/** The resources whose controllers are simulated, as kubectl names them: `deployments.apps`. */
export const WORKLOAD_RESOURCES: readonly string[] = /* @__PURE__ */ Object.keys(CONTROLLERS).map((type) => {
  const [kind = '', , ...group] = type.split('/').reverse();
  return [`${kind.toLowerCase()}s`, ...group].join('.');
});

/** What a controller creates directly for an object; of many replicas, the first. */
export function dependentsOf(owner: JsonObject): readonly Dependent[] {
  const controller = controllerFor(owner);
  if (!controller) return [];
  const [, create] = controller;
  return create(owner).map((object) => ({ object, user: userOf(controller) }));
}

/** Who creates an object of a kind for the owner of this reference; `undefined` if no simulated controller does. */
export function controllerUser(reference: JsonObject, kind: string): User | undefined {
  const controller = controllerFor(reference);
  return controller && CREATES.get(stringAt(reference, 'kind'))?.includes(kind) ? userOf(controller) : undefined;
}

function controllerFor(owner: JsonObject): Controller | undefined {
  return CONTROLLERS[`${stringAt(owner, 'apiVersion')}/${stringAt(owner, 'kind')}`];
}

function userOf([account, , namespace = 'kube-system']: Controller): User {
  return impersonate(`system:serviceaccount:${namespace}:${account}`);
}

/** The Pod that a workload leads to, if no policy changes the objects between them; `undefined` for other objects. */
export function podOf(workload: JsonObject): Dependent | undefined {
  const last = dependentsOf(workload).at(-1);
  return !last || stringAt(last.object, 'kind') === 'Pod' ? last : podOf(last.object);
}

/** Whether an update makes a controller create objects: it changes a template, scales up, or resumes. */
export function createsAnew(before: JsonObject, after: JsonObject): boolean {
  const both = (field: string) => [valueAt(before, 'spec', field), valueAt(after, 'spec', field)] as const;
  return (
    ['template', 'jobTemplate', 'volumeClaimTemplates', 'ordinals']
      .map(both)
      .some(([was = null, now = null]) => goJson(was) !== goJson(now)) ||
    ['replicas', 'parallelism', 'completions'].map(both).some(([was, now]) => Number(now ?? 1) > Number(was ?? 1)) ||
    ['suspend', 'paused'].map(both).some(([was, now]) => was === true && now !== true)
  );
}

/** A Rollout with a `workloadRef` has no template of its own. */
function rolloutSets(rollout: JsonObject): readonly JsonObject[] {
  return objectAt(rollout, 'spec', 'template', 'spec') ? [replicaSet(rollout, HASH_LABELS.Rollout)] : [];
}

function replicaSet(deployment: JsonObject, hashLabel = HASH_LABELS.Deployment): JsonObject {
  const hash = { [hashLabel]: REVISION_HASH };
  const template = withAddedMetadata(objectAt(deployment, 'spec', 'template') ?? {}, 'labels', hash);
  const selector = objectAt(deployment, 'spec', 'selector');
  const replicas = Number(valueAt(deployment, 'spec', 'replicas') ?? 1);
  const { 'kubectl.kubernetes.io/last-applied-configuration': _, ...copied } =
    objectAt(deployment, 'metadata', 'annotations') ?? {};
  const annotations = {
    ...copied,
    'deployment.kubernetes.io/revision': '1',
    'deployment.kubernetes.io/desired-replicas': String(replicas),
    'deployment.kubernetes.io/max-replicas': String(replicas + surgeOf(deployment, replicas)),
  };
  const name = `${stringAt(deployment, 'metadata', 'name')}-${REVISION_HASH}`;
  return {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: { name, ...ownedBy(deployment, template), annotations },
    spec: {
      replicas,
      minReadySeconds: valueAt(deployment, 'spec', 'minReadySeconds') ?? 0,
      selector: { ...selector, matchLabels: { ...objectAt(selector, 'matchLabels'), ...hash } },
      template,
    },
  };
}

function surgeOf(deployment: JsonObject, replicas: number): number {
  const surge = valueAt(deployment, 'spec', 'strategy', 'rollingUpdate', 'maxSurge') ?? 0;
  return typeof surge === 'string' ? Math.ceil((replicas * Number.parseInt(surge, 10)) / 100) : Number(surge);
}

const SCHEDULED = '2026-01-01T00:00:00Z';

function job(cronJob: JsonObject): JsonObject {
  const template = withAddedMetadata(objectAt(cronJob, 'spec', 'jobTemplate') ?? {}, 'annotations', {
    'batch.kubernetes.io/cronjob-scheduled-timestamp': SCHEDULED,
  });
  const name = `${stringAt(cronJob, 'metadata', 'name')}-${Date.parse(SCHEDULED) / 60_000}`;
  return { apiVersion: 'batch/v1', kind: 'Job', ...template, metadata: { name, ...ownedBy(cronJob, template) } };
}

const CLAIM = { apiVersion: 'v1', kind: 'PersistentVolumeClaim' };

function statefulClaims(set: JsonObject): readonly JsonObject[] {
  const pod = stringAt(statefulPod(set), 'metadata', 'name');
  const labels = objectAt(set, 'spec', 'selector', 'matchLabels') ?? {};
  return objectsAt(set, 'spec', 'volumeClaimTemplates').map((template) =>
    editAt(withAddedMetadata({ ...template, ...CLAIM }, 'labels', labels), ['metadata'], (metadata) => ({
      ...metadata,
      name: `${stringAt(metadata, 'name')}-${pod}`,
      namespace: stringAt(set, 'metadata', 'namespace'),
    })),
  );
}

function ephemeralClaims(given: JsonObject): readonly JsonObject[] {
  const generated = `${stringAt(given, 'metadata', 'generateName').slice(0, MAX_GENERATE_NAME)}xxxxx`;
  const pod = editAt(given, ['metadata'], (metadata) => ({ name: generated, ...metadata }));
  return objectsAt(pod, 'spec', 'volumes').flatMap((volume) => {
    const template = objectAt(volume, 'ephemeral', 'volumeClaimTemplate');
    if (!template) return [];
    const name = `${stringAt(pod, 'metadata', 'name')}-${stringAt(volume, 'name')}`;
    return [{ ...CLAIM, ...template, metadata: { name, ...ownedBy(pod, template) } }];
  });
}

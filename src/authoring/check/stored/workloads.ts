/** Which stored objects stand for a workload, and which workload an object belongs to. */
import { hash } from 'node:crypto';
import { CREATES, workloadsOf } from '#engine/policy';
import { editAt, type JsonObject, objectAt, objectsAt, stringAt, stringifyJson, valueAt } from '#engine/values';

export interface StoredWorkload {
  readonly apiVersion: string;
  readonly kind: string;
  /** Empty for a cluster-scoped object. */
  readonly namespace: string;
  readonly name: string;
}

/** What controllers and network plugins (Calico, Multus, OVN) write into each Pod, with another value each time. */
const PER_POD_KEY =
  /^(?:apps\.kubernetes\.io\/pod-index|batch\.kubernetes\.io\/job-completion-index|cni\.projectcalico\.org\/(?:containerID|podIPs?)|k8s\.v1\.cni\.cncf\.io\/networks?-status|k8s\.ovn\.org\/pod-networks)$/;
/** k8s: the ServiceAccount admission plugin gives this volume a random suffix. */
const TOKEN_VOLUME = /"kube-api-access-\w{5}"/g;

/**
 * Creates a filter that picks the objects of one cluster that are worth judging. It returns `undefined` for a Pod whose
 * template it has already seen, and for what a controller keeps only as history.
 *
 * It returns a controller's Pod without `nodeName`, because that is how the controller creates it. A static Pod, whose
 * controller is its Node, is returned unchanged.
 */
export function representatives(): (object: JsonObject) => JsonObject | undefined {
  const templates = new Set<string>();
  return (object) => {
    const controller = controllerOf(object);
    if (!controller) return object;
    if (isHistory(object)) return undefined;
    if (object['apiVersion'] !== 'v1' || object['kind'] !== 'Pod' || controller['kind'] === 'Node') return object;

    const pod = editAt(object, ['spec'], ({ nodeName: _, ...spec }) => spec);
    const template = replicaDigest(pod, controller);
    if (templates.has(template)) return undefined;
    templates.add(template);
    return pod;
  };
}

/** The workload of a Pod, a ReplicaSet or a Job. Any other object stands for itself. */
export function workloadOf(object: JsonObject): StoredWorkload {
  const apiVersion = stringAt(object, 'apiVersion');
  const kind = stringAt(object, 'kind');
  const namespace = stringAt(object, 'metadata', 'namespace');
  const controller = controllerOf(object);

  // `CREATES` maps the kind of a controller to the kinds that it creates. `workloadsOf` lists the outermost owner last.
  const canHaveWorkload =
    kind === 'Pod' || (['ReplicaSet', 'Job'].includes(kind) && CREATES.has(stringAt(controller, 'kind')));
  const workload = canHaveWorkload ? workloadsOf(object, kind, true).at(-1) : undefined;
  if (!workload) return { apiVersion, kind, namespace, name: stringAt(object, 'metadata', 'name') };

  // The workload can be the controller's own owner. A Deployment and a CronJob have the API version of what they
  // create, but Argo's Rollout does not.
  const workloadApiVersion = workload.kind === 'Rollout' ? 'argoproj.io/v1alpha1' : stringAt(controller, 'apiVersion');
  return { apiVersion: workloadApiVersion, kind: workload.kind, namespace, name: workload.name };
}

/** Formats a workload: `Deployment shop/web`. The text is also used as a key, so it must tell workloads apart. */
export function workloadText({ kind, namespace, name }: Omit<StoredWorkload, 'apiVersion'>): string {
  return `${kind} ${namespace === '' ? '' : `${namespace}/`}${name}`;
}

/** Returns the owner reference that names the object's controller, if it has one. */
export function controllerOf(object: JsonObject): JsonObject | undefined {
  return objectsAt(object, 'metadata', 'ownerReferences').find((reference) => reference['controller'] === true);
}

/**
 * Whether an object is an old revision of a Deployment, a finished run of a CronJob, or a Pod that has ended. It need
 * not be judged, because its workload is.
 */
function isHistory(object: JsonObject): boolean {
  const kind = stringAt(object, 'kind');
  const owner = stringAt(controllerOf(object), 'kind');
  if (!CREATES.get(owner)?.includes(kind)) return false;
  if (kind === 'ReplicaSet') return valueAt(object, 'spec', 'replicas') === 0;
  if (kind === 'Pod') return ['Succeeded', 'Failed'].includes(stringAt(object, 'status', 'phase'));
  return (
    kind === 'Job' &&
    objectsAt(object, 'status', 'conditions').some(
      ({ type, status }) => (type === 'Complete' || type === 'Failed') && status === 'True',
    )
  );
}

/**
 * Computes a digest that is equal for identical replicas of a controller. It covers the Pod's content and not only its
 * owner, because a sidecar or an edit can make one replica differ.
 */
function replicaDigest(pod: JsonObject, controller: JsonObject): string {
  const shared = (field: string): readonly unknown[] =>
    Object.entries(objectAt(pod, 'metadata', field) ?? {}).filter(([key]) => !PER_POD_KEY.test(key));
  // k8s: a DaemonSet binds each Pod to its node by this affinity.
  const spec =
    controller['kind'] === 'DaemonSet'
      ? editAt(pod, ['spec', 'affinity', 'nodeAffinity'], () => ({}))['spec']
      : pod['spec'];
  const namespace = stringAt(pod, 'metadata', 'namespace');
  const text = stringifyJson([namespace, controller, shared('labels'), shared('annotations'), spec]);
  // k8s: a StatefulSet writes the name of each Pod into its host name, a label and its claims.
  const anonymous = text.replaceAll(`${stringAt(pod, 'metadata', 'name')}"`, '"').replace(TOKEN_VOLUME, '""');
  return hash('sha256', anonymous, 'base64');
}

/** Which stored objects are worth judging: one Pod of each template, and nothing that is kept only as history. */
import { hash } from 'node:crypto';
import { CREATES } from '#engine/policy';
import { editAt, type JsonObject, objectAt, objectsAt, stringAt, stringifyJson, valueAt } from '#engine/values';
import { controllerOf } from './workloads.ts';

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

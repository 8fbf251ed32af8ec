/** Which workload an object belongs to. */
import { CREATES, workloadsOf } from '#engine/policy';
import { type JsonObject, objectsAt, stringAt } from '#engine/values';

export interface StoredWorkload {
  readonly apiVersion: string;
  readonly kind: string;
  /** Empty for a cluster-scoped object. */
  readonly namespace: string;
  readonly name: string;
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

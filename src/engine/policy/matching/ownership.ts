/** Which objects belong to a workload, by their `ownerReferences` (Kubernetes: pkg/controller). */
import { BUILTIN_RESOURCES } from '#engine/kubernetes';
import { type JsonObject, objectsAt, stringAt } from '#engine/values';

export interface NamedObject {
  readonly kind: string;
  readonly name: string;
}

/** The kinds that the controller of a kind creates. Rollout is that of Argo. */
export const CREATES: ReadonlyMap<string, readonly string[]> = new Map([
  ['CronJob', ['Job']],
  ['DaemonSet', ['Pod', 'ControllerRevision']],
  ['Deployment', ['ReplicaSet']],
  ['Endpoints', ['EndpointSlice']],
  ['Job', ['Pod']],
  ['Pod', ['PersistentVolumeClaim', 'ResourceClaim']],
  ['ReplicaSet', ['Pod']],
  ['ReplicationController', ['Pod']],
  ['Rollout', ['ReplicaSet', 'Pod', 'AnalysisRun', 'Experiment']],
  ['Service', ['EndpointSlice']],
  ['StatefulSet', ['Pod', 'PersistentVolumeClaim', 'ControllerRevision']],
]);

/** A workload names its ReplicaSets `<name>-<hash>`, and their Pods have the hash in this label. */
export const HASH_LABELS = { Deployment: 'pod-template-hash', Rollout: 'rollouts-pod-template-hash' };

/** A regular expression for what follows a CronJob's name in that of its Job: a time, or the mark of a run by hand. */
export const JOB_SUFFIX = '-(?:[0-9]{8,}|manual(?:-[a-z0-9]+)?)';
const JOB_NAME = new RegExp(`^(.+)${JOB_SUFFIX}$`);

/** What an unknown controller creates is unknown. These kinds grant rights, so they never inherit from one. */
export const NEVER_INHERITING: readonly string[] = ['Role', 'RoleBinding', 'Namespace'];

/** Whether a kind is a custom one that `CREATES` lacks. */
export function hasUnknownController(kind: string): boolean {
  return !CREATES.has(kind) && !BUILTIN_RESOURCES.some((row) => row.kind === kind);
}

export function controllerReference(object: JsonObject | null): JsonObject | undefined {
  return objectsAt(object, 'metadata', 'ownerReferences').find((one) => one['controller'] === true);
}

/**
 * The controller of an object of a kind, if it creates that kind; and last the workload above it. An unknown kind can be
 * cluster-scoped, so that every namespace could claim it: it counts only if the namespace `isTrusted`.
 */
export function workloadsOf(object: JsonObject | null, child: string, isTrusted: boolean): readonly NamedObject[] {
  const owner = controllerReference(object);
  if (!owner) return [];
  const [kind, name] = [stringAt(owner, 'kind'), stringAt(owner, 'name')];
  const found = [{ kind, name }];
  if (hasUnknownController(kind)) return isTrusted && !NEVER_INHERITING.includes(child) ? found : [];
  if (!CREATES.get(kind)?.includes(child)) return [];
  for (const [workload, label] of kind === 'ReplicaSet' ? Object.entries(HASH_LABELS) : []) {
    const suffix = `-${stringAt(object, 'metadata', 'labels', label)}`;
    if (name.endsWith(suffix)) found.push({ kind: workload, name: name.slice(0, -suffix.length) });
  }
  const cronJob = kind === 'Job' ? JOB_NAME.exec(name)?.[1] : undefined;
  return cronJob === undefined ? found : [...found, { kind: 'CronJob', name: cronJob }];
}

/** The names that the resource of a kind can have. */
export function pluralsOf(kind: string): readonly string[] {
  const builtin = BUILTIN_RESOURCES.find((row) => row.kind === kind);
  const word = kind.toLowerCase();
  return builtin ? [builtin.resource] : [`${word}s`, `${word}es`, word.replace(/y$/, 'ies')];
}

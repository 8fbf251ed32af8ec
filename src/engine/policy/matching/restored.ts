/**
 * Which workload an object from a backup belongs to. Velero creates it under its old name and with its old labels, but
 * without `ownerReferences` (`resetMetadata` in its pkg/restore). The label that a controller gave it tells the kind of
 * that controller, and so which end of the name was generated. The regular expressions mean the same in JavaScript and
 * in RE2.
 */
import { type JsonObject, valueAt } from '#engine/values';
import { HASH, MAX_HASH, ORDINAL, RANDOM } from './generated-names.ts';
import { HASH_LABELS, type NamedObject } from './ownership.ts';

/** Velero puts it on each object that it restores. */
export const RESTORE_LABEL = 'velero.io/restore-name';

const STATEFUL_LABEL = 'statefulset.kubernetes.io/pod-name';
const DAEMON_LABEL = 'pod-template-generation';
const INDEX_LABEL = 'batch.kubernetes.io/job-completion-index';
const JOB_LABEL = 'job-name';
const NO_LABEL = '';

/** The labels that controllers give. Of those that an object has, the first counts. */
export const CONTROLLER_LABELS: readonly string[] = [
  STATEFUL_LABEL,
  HASH_LABELS.Rollout,
  HASH_LABELS.Deployment,
  DAEMON_LABEL,
  INDEX_LABEL,
  JOB_LABEL,
];

const OF_TEMPLATE = `-${HASH}{1,${MAX_HASH}}`;
const OF_SCHEDULE = '-[0-9]{8,}';

type RestoredForm = readonly [kind: string, label: string, workload: string, suffix: string];

/**
 * The labels and name suffixes that tie an object to its workload. In the long name of a Deployment's Pod, Kubernetes
 * cuts the hash and the dash after it.
 */
export const RESTORED_FORMS: readonly RestoredForm[] = [
  ['Pod', STATEFUL_LABEL, 'StatefulSet', `${ORDINAL}$`],
  ['Pod', HASH_LABELS.Rollout, 'Rollout', `${OF_TEMPLATE}-?${RANDOM}$`],
  ['Pod', HASH_LABELS.Deployment, 'Deployment', `${OF_TEMPLATE}-?${RANDOM}$`],
  ['Pod', HASH_LABELS.Deployment, 'ReplicaSet', `-${RANDOM}$`],
  ['Pod', DAEMON_LABEL, 'DaemonSet', `-${RANDOM}$`],
  ['Pod', INDEX_LABEL, 'Job', `${ORDINAL}-${RANDOM}$`],
  ['Pod', INDEX_LABEL, 'CronJob', `${OF_SCHEDULE}${ORDINAL}-${RANDOM}$`],
  ['Pod', JOB_LABEL, 'Job', `-${RANDOM}$`],
  ['Pod', JOB_LABEL, 'CronJob', `${OF_SCHEDULE}-${RANDOM}$`],
  ['Pod', NO_LABEL, 'ReplicaSet', `-${RANDOM}$`],
  ['Pod', NO_LABEL, 'ReplicationController', `-${RANDOM}$`],
  ['ReplicaSet', HASH_LABELS.Rollout, 'Rollout', `${OF_TEMPLATE}$`],
  ['ReplicaSet', HASH_LABELS.Deployment, 'Deployment', `${OF_TEMPLATE}$`],
  ['Job', JOB_LABEL, 'CronJob', `${OF_SCHEDULE}$`],
  ['Job', NO_LABEL, 'CronJob', `${OF_SCHEDULE}$`],
];

export function isRestored(object: JsonObject | null): boolean {
  return hasLabel(object, RESTORE_LABEL);
}

/** The workloads above a restored object that no controller has adopted yet. None for any other object. */
export function restoredWorkloads(object: JsonObject | null, child: NamedObject): readonly NamedObject[] {
  if (!isRestored(object)) return [];
  const own = CONTROLLER_LABELS.find((label) => hasLabel(object, label)) ?? NO_LABEL;

  return RESTORED_FORMS.flatMap(([kind, label, workload, suffix]) => {
    const generated = kind === child.kind && label === own ? new RegExp(suffix).exec(child.name) : null;
    return generated ? [{ kind: workload, name: child.name.slice(0, generated.index) }] : [];
  });
}

function hasLabel(object: JsonObject | null, label: string): boolean {
  return valueAt(object, 'metadata', 'labels', label) !== undefined;
}

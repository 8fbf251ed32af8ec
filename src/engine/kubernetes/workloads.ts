/** The built-in kinds that have a Pod template, and where it is. */

export interface TemplateKind {
  readonly apiVersion: string;
  readonly kind: string;
  readonly resource: string;
  /** The path of the object that has the Pod's `metadata` and `spec`. */
  readonly templatePath: readonly string[];
}

const IN_SPEC = ['spec', 'template'];

/** A Pod counts as its own template. */
export const POD_KIND: TemplateKind = { apiVersion: 'v1', kind: 'Pod', resource: 'pods', templatePath: [] };

/** The kinds from which controllers make Pods. Those that people write most often come first. */
export const WORKLOAD_KINDS: readonly TemplateKind[] = [
  { apiVersion: 'apps/v1', kind: 'Deployment', resource: 'deployments', templatePath: IN_SPEC },
  { apiVersion: 'apps/v1', kind: 'DaemonSet', resource: 'daemonsets', templatePath: IN_SPEC },
  { apiVersion: 'apps/v1', kind: 'StatefulSet', resource: 'statefulsets', templatePath: IN_SPEC },
  { apiVersion: 'batch/v1', kind: 'Job', resource: 'jobs', templatePath: IN_SPEC },
  {
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    resource: 'cronjobs',
    templatePath: ['spec', 'jobTemplate', 'spec', 'template'],
  },
  { apiVersion: 'apps/v1', kind: 'ReplicaSet', resource: 'replicasets', templatePath: IN_SPEC },
  { apiVersion: 'v1', kind: 'ReplicationController', resource: 'replicationcontrollers', templatePath: IN_SPEC },
];

/** All kinds with a template. The Pod is last, because its path fits any object. */
export const TEMPLATE_KINDS: readonly TemplateKind[] = [
  { apiVersion: 'v1', kind: 'PodTemplate', resource: 'podtemplates', templatePath: ['template'] },
  ...WORKLOAD_KINDS,
  POD_KIND,
];

export function findTemplateKind(kind: string): TemplateKind | undefined {
  return TEMPLATE_KINDS.find((row) => row.kind === kind);
}

/** Returns the path of a kind's template. A custom workload, such as a Rollout, is taken to have it where most do. */
export function guessTemplatePath(kind: string): readonly string[] {
  return findTemplateKind(kind)?.templatePath ?? IN_SPEC;
}

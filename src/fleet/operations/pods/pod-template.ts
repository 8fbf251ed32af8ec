/** What all of postern's Pods have in common, and how a cluster's setting `pod` changes them. */
import type { JsonObject } from '#engine/values';
import type { DeclaredCluster } from '#fleet/project';
import { OWN_NAMESPACE } from '../documents/connection.ts';
import { mergeResources, type Resources } from './resources.ts';

/** The setting `pod` of a cluster. It applies to both its sender and its local copy. */
export type PodSettings = NonNullable<DeclaredCluster['pod']>;

/** The Pod of the sender or of a local copy, before the common fields and the user's settings are added. */
export interface BasePod {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  /** The Pod's spec, without `containers`. */
  readonly spec: JsonObject & { readonly volumes: readonly JsonObject[]; readonly affinity?: JsonObject };
  readonly container: JsonObject & {
    readonly env: readonly JsonObject[];
    readonly volumeMounts: readonly JsonObject[];
    readonly resources: Resources;
  };
}

/** Every cluster has this class, and it is higher than any that a user can create. */
const PRIORITY_CLASS = 'system-cluster-critical';
export const PRIORITY_QUOTA = 'postern-priority';

/** It sets no user ID, because OpenShift gives each namespace its own range. Elsewhere the image's user applies. */
const POD_SECURITY = { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } };

const CONTAINER_SECURITY = {
  // The files of a Secret belong to group 0. `fsGroup` would change that, but OpenShift refuses any fixed value for it.
  runAsGroup: 0,
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ['ALL'] },
};

/** A volume whose files only their owner and their group can read. */
export function secretVolume(name: string, secretName: string): JsonObject {
  return { name, secret: { secretName, defaultMode: 0o440 } };
}

/** A probe or a hook that runs a script. Node is the only program that every image of postern has. */
export function nodeAction(script: string, ...args: readonly string[]): JsonObject {
  return { exec: { command: ['node', '-e', script, ...args] } };
}

/**
 * Builds the ResourceQuota that a `system-` priority class needs, and nothing for another class. GKE admits a Pod of
 * such a class only in a namespace where a quota names the class. This quota limits nothing.
 */
export function priorityQuota({ priorityClassName = PRIORITY_CLASS }: PodSettings = {}): readonly JsonObject[] {
  if (!priorityClassName.startsWith('system-')) return [];
  const scope = { scopeName: 'PriorityClass', operator: 'In', values: [priorityClassName] };
  return [
    {
      apiVersion: 'v1',
      kind: 'ResourceQuota',
      metadata: { name: PRIORITY_QUOTA, namespace: OWN_NAMESPACE },
      spec: { scopeSelector: { matchExpressions: [scope] } },
    },
  ];
}

/**
 * Builds the `template` of a Deployment from postern's own Pod and the cluster's setting `pod`. In a conflict,
 * postern's labels and annotations win, because the selector needs them. In everything else the setting wins. Throws
 * `InputError` if `mergeResources` does.
 */
export function podTemplate(base: BasePod, pod: PodSettings = {}): JsonObject {
  const { tolerations, imagePullSecrets, caConfigMap, priorityClassName = PRIORITY_CLASS } = pod;
  const { labels, annotations, spec, container } =
    caConfigMap === undefined ? base : withAuthorities(base, caConfigMap);
  const allAnnotations = { ...pod.annotations, ...annotations };
  const affinity = { ...spec.affinity, ...pod.affinity };
  const resources = mergeResources(container.resources, pod.resources);
  // Keep only the last variable of each name, because server-side apply refuses a name that occurs twice.
  const env = [
    ...new Map([...container.env, ...(pod.env ?? [])].map((variable) => [variable['name'], variable])).values(),
  ];

  return {
    metadata: {
      labels: { ...pod.labels, ...labels },
      ...(Object.keys(allAnnotations).length > 0 && { annotations: allAnnotations }),
    },
    spec: {
      ...spec,
      ...(priorityClassName !== '' && { priorityClassName }),
      nodeSelector: { 'kubernetes.io/os': 'linux', ...pod.nodeSelector },
      ...(Object.keys(affinity).length > 0 && { affinity }),
      ...(tolerations && { tolerations }),
      ...(imagePullSecrets && { imagePullSecrets }),
      securityContext: POD_SECURITY,
      containers: [{ ...container, env, resources, securityContext: CONTAINER_SECURITY }],
    },
  };
}

/** Makes Node trust the certificates in the field `ca.crt` of a ConfigMap, besides the public authorities. */
function withAuthorities({ spec, container, ...rest }: BasePod, name: string): BasePod {
  return {
    ...rest,
    spec: { ...spec, volumes: [...spec.volumes, { name: 'ca', configMap: { name } }] },
    container: {
      ...container,
      env: [...container.env, { name: 'NODE_EXTRA_CA_CERTS', value: '/ca/ca.crt' }],
      volumeMounts: [...container.volumeMounts, { name: 'ca', mountPath: '/ca', readOnly: true }],
    },
  };
}

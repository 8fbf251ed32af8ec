/** Makes the workloads that `add --workloads` tries, from the objects of a policy's tests. */

import { withAddedMetadata } from '#authoring/simulate';
import { guessTemplatePath } from '#engine/kubernetes';
import { editAt, editItems, type JsonObject, listAt, objectAt, objectsAt, stringAt, stringsAt } from '#engine/values';
import type { Identity } from './situations.ts';

/** What a workload ran before an update. No test has this container or image, so all of a new template is new. */
export const EARLIER_TEMPLATE: JsonObject = { spec: { containers: [{ name: 'earlier', image: 'earlier:1' }] } };

function templatePath(workload: JsonObject): readonly string[] {
  return guessTemplatePath(stringAt(workload, 'kind'));
}

/** The template of a workload, or a Pod as a template. `undefined` for any other object. */
export function workloadTemplate(object: JsonObject): JsonObject | undefined {
  if (stringAt(object, 'kind') !== 'Pod') return objectAt(object, ...templatePath(object));

  const maps = Object.entries(objectAt(object, 'metadata') ?? {}).filter(([field]) =>
    MAPS.some((map) => map === field),
  );
  const { ephemeralContainers: _, ...spec } = objectAt(object, 'spec') ?? {};
  return { ...(maps.length > 0 && { metadata: Object.fromEntries(maps) }), spec };
}

const MAPS = ['labels', 'annotations'] as const;

/** k8s: with `hostNetwork`, each port of a Pod becomes a host port, but not that of a template. This writes them out. */
function withHostPorts(podSpec: JsonObject): JsonObject {
  if (podSpec['hostNetwork'] !== true) return podSpec;

  const withPorts = (container: JsonObject): JsonObject =>
    editItems(container, 'ports', (port) => ({ hostPort: port['containerPort'] ?? 0, ...port }));
  return editItems(editItems(podSpec, 'containers', withPorts), 'initContainers', withPorts);
}

/** The workload in a namespace, with the name, the labels and the values of an identity. */
export function withIdentity(workload: JsonObject, namespace: string, identity: Identity): JsonObject {
  const { name = 'web', ofWorkload, ofPods, serviceAccountName, excepted } = identity;
  const placed = editAt(workload, ['metadata'], (metadata) => ({ ...metadata, name, namespace }));

  return editAt(withMaps(placed, ofWorkload), templatePath(workload), (template) =>
    editAt(withMaps(template, ofPods), ['spec'], (spec) => ({
      ...withHostPorts(excepted ? withExceptedValues(spec, excepted) : spec),
      ...(serviceAccountName && { serviceAccountName }),
    })),
  );
}

function withMaps(object: JsonObject, added: JsonObject = {}): JsonObject {
  return MAPS.reduce((result, field) => {
    const map = objectAt(added, field);
    return map ? withAddedMetadata(result, field, map) : result;
  }, object);
}

/** Gives the first container of a Pod the name, the image and the values that an exception lists. */
function withExceptedValues(podSpec: JsonObject, exception: JsonObject): JsonObject {
  const [name] = stringsAt(exception, 'containers').map((pattern) => pattern.replaceAll('*', 'x'));
  const [image] = stringsAt(exception, 'images').map((pattern) => pattern.replaceAll('*', 'x'));
  const capabilities = listAt(exception, 'allow', 'capabilities');
  const ports = listAt(exception, 'allow', 'hostPorts').map((port) => ({ containerPort: port, hostPort: port }));
  const sysctls = listAt(exception, 'allow', 'sysctls').map((sysctl) => ({ name: sysctl, value: '1' }));
  const volumes = objectsAt(exception, 'allow', 'hostPaths').map((entry, index) => ({
    name: `host-${index}`,
    hostPath: { path: stringAt(entry, 'path') },
  }));
  const volumeMounts = volumes.map((volume) => ({ name: volume.name, mountPath: `/${volume.name}`, readOnly: true }));

  const [first = {}, ...others] = objectsAt(podSpec, 'containers');
  const container = {
    ...first,
    ...(name && { name }),
    ...(image && { image }),
    ...(ports.length > 0 && { ports }),
    ...(volumes.length > 0 && { volumeMounts }),
    ...(capabilities.length > 0 && {
      securityContext: { ...objectAt(first, 'securityContext'), capabilities: { add: capabilities } },
    }),
  };
  return {
    ...podSpec,
    containers: [container, ...others],
    ...(volumes.length > 0 && { volumes }),
    ...(sysctls.length > 0 && { securityContext: { ...objectAt(podSpec, 'securityContext'), sysctls } }),
  };
}

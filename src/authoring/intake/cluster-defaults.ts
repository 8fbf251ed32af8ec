/**
 * The admission plugins that fill in a new object from other objects of the cluster. What these plugins refuse is not simulated.
 *
 * API server: plugin/pkg/admission (limitranger, priority, runtimeclass, storage/storageclass, network/defaultingressclass).
 */
import {
  editAt,
  editItems,
  filled,
  type JsonObject,
  objectAt,
  objectsAt,
  order,
  own,
  stringAt,
  valueAt,
  withMember,
} from '#engine/values';

/** The stored objects of a kind (`<apiVersion>/<kind>`) in a namespace, which is empty for cluster-scoped kinds. */
export type FindStoredObjects = (kind: string, namespace: string) => readonly JsonObject[];

/** The kinds that admission plugins read. */
export const PLUGIN_KINDS = {
  limitRanges: 'v1/LimitRange',
  serviceAccounts: 'v1/ServiceAccount',
  priorityClasses: 'scheduling.k8s.io/v1/PriorityClass',
  runtimeClasses: 'node.k8s.io/v1/RuntimeClass',
  storageClasses: 'storage.k8s.io/v1/StorageClass',
  ingressClasses: 'networking.k8s.io/v1/IngressClass',
} as const;

const PLUGINS: Readonly<Record<string, (object: JsonObject, lookup: FindStoredObjects) => JsonObject>> = {
  'v1/Pod': (pod, lookup) =>
    editAt(withLimitRanges(pod, lookup), ['spec'], (spec) => withRuntimeClass(withPriority(spec, lookup), lookup)),
  'v1/PersistentVolumeClaim': defaultClass(
    PLUGIN_KINDS.storageClasses,
    'storageClassName',
    'volume.beta.kubernetes.io/storage-class',
  ),
  'networking.k8s.io/v1/Ingress': defaultClass(
    PLUGIN_KINDS.ingressClasses,
    'ingressClassName',
    'kubernetes.io/ingress.class',
  ),
};

/** `name` is `<apiVersion>/<kind>`. */
export function withClusterDefaults(name: string, object: JsonObject, lookup: FindStoredObjects): JsonObject {
  return PLUGINS[name]?.(object, lookup) ?? object;
}

/** The ServiceAccount of a Pod, if the cluster has it. */
export function accountOf(pod: JsonObject, lookup: FindStoredObjects): JsonObject | undefined {
  const accounts = lookup(PLUGIN_KINDS.serviceAccounts, stringAt(pod, 'metadata', 'namespace'));
  return named(accounts, stringAt(pod, 'spec', 'serviceAccountName') || 'default');
}

function named(objects: readonly JsonObject[], name: string): JsonObject | undefined {
  return objects.find((object) => stringAt(object, 'metadata', 'name') === name);
}

export function withLimitRanges(pod: JsonObject, lookup: FindStoredObjects): JsonObject {
  return lookup(PLUGIN_KINDS.limitRanges, stringAt(pod, 'metadata', 'namespace')).reduce(withLimitRange, pod);
}

const RANGE_FIELDS = [
  ['defaultRequest', 'requests', 'request'],
  ['default', 'limits', 'limit'],
] as const;

function withLimitRange(pod: JsonObject, range: JsonObject): JsonObject {
  const limits = objectsAt(range, 'spec', 'limits').find((one) => stringAt(one, 'type') === 'Container');
  const notes: string[] = [];
  const fill = (role: string) => (container: JsonObject) => {
    let resources = objectAt(container, 'resources') ?? {};
    for (const [source, field, word] of RANGE_FIELDS) {
      const [given, defaults] = [objectAt(resources, field) ?? {}, objectAt(limits, source) ?? {}];
      const added = Object.keys(defaults).filter((name) => own(given, name) === undefined);
      if (added.length === 0) continue;
      notes.push(`${added.sort().join(', ')} ${word} for ${role} ${stringAt(container, 'name')}`);
      resources = { ...resources, [field]: filled(given, defaults) };
    }
    return withMember(container, 'resources', resources);
  };
  const changed = editAt(pod, ['spec'], (spec) =>
    editItems(editItems(spec, 'containers', fill('container')), 'initContainers', fill('init container')),
  );
  if (notes.length === 0) return pod;
  const note = { 'kubernetes.io/limit-ranger': `LimitRanger plugin set: ${notes.join('; ')}` };
  return editAt(changed, ['metadata'], (metadata) => ({
    ...metadata,
    annotations: { ...objectAt(metadata, 'annotations'), ...note },
  }));
}

function withPriority(spec: JsonObject, lookup: FindStoredObjects): JsonObject {
  const [classes, name] = [lookup(PLUGIN_KINDS.priorityClasses, ''), stringAt(spec, 'priorityClassName')];
  const chosen = name === '' ? classes.find((one) => own(one, 'globalDefault') === true) : named(classes, name);
  if (!chosen) return spec;
  return {
    ...spec,
    priorityClassName: stringAt(chosen, 'metadata', 'name'),
    priority: own(chosen, 'value') ?? 0,
    preemptionPolicy: stringAt(chosen, 'preemptionPolicy'),
  };
}

function withRuntimeClass(spec: JsonObject, lookup: FindStoredObjects): JsonObject {
  const chosen = named(lookup(PLUGIN_KINDS.runtimeClasses, ''), stringAt(spec, 'runtimeClassName'));
  if (!chosen) return spec;
  const [overhead, selector] = [
    objectAt(chosen, 'overhead', 'podFixed'),
    objectAt(chosen, 'scheduling', 'nodeSelector'),
  ];
  const given = objectsAt(spec, 'tolerations');
  const added = objectsAt(chosen, 'scheduling', 'tolerations').filter(
    (one) => !given.some((other) => sameToleration(one, other)),
  );
  return {
    ...spec,
    ...(overhead ? { overhead } : {}),
    ...(selector ? { nodeSelector: { ...objectAt(spec, 'nodeSelector'), ...selector } } : {}),
    tolerations: [...given, ...added],
  };
}

/** Whether two tolerations are for the same taints. */
export function sameToleration(one: JsonObject, other: JsonObject): boolean {
  return ['key', 'operator', 'value', 'effect'].every((field) => stringAt(one, field) === stringAt(other, field));
}

const IS_DEFAULT = ['storageclass', 'storageclass.beta', 'ingressclass'].map(
  (name) => `${name}.kubernetes.io/is-default-class`,
);

/** An object that names no class, in `field` or in its older `annotation`, gets the newest default class. */
function defaultClass(
  kind: string,
  field: string,
  annotation: string,
): (object: JsonObject, lookup: FindStoredObjects) => JsonObject {
  const of = (object: JsonObject, name: string): string => stringAt(object, 'metadata', name);
  return (object, lookup) => {
    const [chosen] = lookup(kind, '')
      .filter((one) => IS_DEFAULT.some((key) => stringAt(one, 'metadata', 'annotations', key) === 'true'))
      .sort(
        (a, b) => order(of(b, 'creationTimestamp'), of(a, 'creationTimestamp')) || order(of(a, 'name'), of(b, 'name')),
      );
    if (!chosen || valueAt(object, 'metadata', 'annotations', annotation) !== undefined) return object;
    return editAt(object, ['spec'], (spec) => filled(spec, { [field]: of(chosen, 'name') }));
  };
}

/**
 * Tells an object that a cluster would accept from a patch, which has only the fields that it changes. unused-files.ts
 * asks this for files with names like `patch.yaml`, and a patch's violations are not reported. So list only fields that
 * every valid object has.
 */
import { findTemplateKind } from '#engine/kubernetes';
import { isList, isObject, type Json, type JsonObject, objectAt, objectsAt, stringAt, valueAt } from '#engine/values';
import { builtinResourceOf } from './builtin-kinds.ts';

/** By built-in kind: fields that the API server requires. Patches of other kinds cannot be told from objects. */
const REQUIRED_FIELDS: Readonly<Record<string, readonly string[]>> = {
  ClusterRoleBinding: ['roleRef'],
  CronJob: ['spec.schedule'],
  CustomResourceDefinition: ['spec.names', 'spec.versions'],
  DaemonSet: ['spec.selector'],
  Deployment: ['spec.selector'],
  HorizontalPodAutoscaler: ['spec.scaleTargetRef', 'spec.maxReplicas'],
  PersistentVolumeClaim: ['spec.accessModes', 'spec.resources'],
  ReplicaSet: ['spec.selector'],
  RoleBinding: ['roleRef'],
  StatefulSet: ['spec.selector'],
};

/** By kind: fields of which the API server requires one. */
const ALTERNATIVE_FIELDS: Readonly<Record<string, readonly string[]>> = {
  Ingress: ['spec.rules', 'spec.defaultBackend'],
  Service: ['spec.ports', 'spec.externalName', 'spec.clusterIP'],
};

/**
 * Whether an object has the fields that its kind requires, unlike a patch. In doubt the answer is yes, so that the
 * object is judged.
 */
export function isWholeObject(object: JsonObject): boolean {
  const kind = builtinResourceOf(object)?.kind ?? '';
  const has = (field: string): boolean => (valueAt(object, ...field.split('.')) ?? null) !== null;
  const ofKind = (table: typeof REQUIRED_FIELDS): readonly string[] | undefined =>
    Object.hasOwn(table, kind) ? table[kind] : undefined;

  const template = findTemplateKind(kind)?.templatePath;
  return (
    ['metadata.name', 'metadata.generateName'].some(has) &&
    (ofKind(REQUIRED_FIELDS)?.every(has) ?? true) &&
    (ofKind(ALTERNATIVE_FIELDS)?.some(has) ?? true) &&
    (!template || hasImages(objectAt(object, ...template, 'spec'))) &&
    !hasDirective(object)
  );
}

function hasImages(podSpec: JsonObject | undefined): boolean {
  const containers = objectsAt(podSpec, 'containers');
  return containers.length > 0 && containers.every((container) => stringAt(container, 'image') !== '');
}

/** Whether a value has a directive of a strategic merge patch, such as `$patch: delete`, at any depth. */
function hasDirective(value: Json): boolean {
  if (isList(value)) return value.some(hasDirective);
  return isObject(value) && (Object.hasOwn(value, '$patch') || Object.values(value).some(hasDirective));
}

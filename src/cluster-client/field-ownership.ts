/**
 * Both kinds of apply remove only the fields that they set themselves. An entry or a condition that is left over in a webhook
 * configuration would switch policies off. So each kind is told of all fields, and either can follow the other.
 */
import { isObject, type JsonObject, objectAt, objectsAt, stringAt, stringifyJson } from '#engine/values';

export const FIELD_MANAGER = 'postern';

/** Controllers fill in these kinds, and their fields must stay. */
const SHARED_KINDS = ['Namespace', 'ServiceAccount', 'Secret', 'Deployment'];

/** The merge patch that makes postern the owner of an object's content; `undefined` when nobody else owns any of it. */
export function ownershipPatch(object: JsonObject): JsonObject | undefined {
  if (SHARED_KINDS.includes(stringAt(object, 'kind'))) return undefined;
  const managers = objectsAt(object, 'metadata', 'managedFields').filter((one) => !one['subresource']);
  if (managers.every((one) => one['manager'] === FIELD_MANAGER)) return undefined;
  // Labels and annotations stay without an owner, and so they are kept.
  const { 'f:metadata': _, ...fieldsV1 } = managers.map((one) => objectAt(one, 'fieldsV1') ?? {}).reduce(union, {});
  const own = {
    manager: FIELD_MANAGER,
    operation: 'Apply',
    apiVersion: stringAt(object, 'apiVersion'),
    fieldsType: 'FieldsV1',
    fieldsV1,
  };
  return { metadata: { managedFields: [own] } };
}

/** A webhook configuration with the annotation from which a later `kubectl apply` learns what to remove. */
export function withLastApplied(object: JsonObject): JsonObject {
  if (!stringAt(object, 'kind').endsWith('WebhookConfiguration')) return object;
  const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': stringifyJson(object) };
  return { ...object, metadata: { ...objectAt(object, 'metadata'), annotations } };
}

function union(one: JsonObject, other: JsonObject): JsonObject {
  const both = Object.entries(other).map(([key, value]) => [
    key,
    isObject(value) ? union(objectAt(one, key) ?? {}, value) : value,
  ]);
  return { ...one, ...Object.fromEntries(both) };
}

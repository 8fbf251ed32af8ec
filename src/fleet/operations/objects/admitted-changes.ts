/**
 * Recognises what a cluster changes in a Deployment while postern writes it. GKE Autopilot and the safeguards of AKS
 * raise requests, set limits and add tolerations. The API server also writes a quantity such as `0.5` as `500m`.
 *
 * Applying the Deployment again would give the same result, so such a change does not count as drift. A user's edit
 * does count. The two can be told apart, because only an edit records its own field manager on the field.
 */
import { isOwnEntry } from '#cluster-client';
import { isObject, type Json, type JsonObject, objectAt, objectsAt, stringAt, valueAt } from '#engine/values';
import { canonicalJson } from '#runtime/bundle';

const POD_SPEC = ['spec', 'template', 'spec'] as const;
const POD_SPEC_FIELDS = ['fieldsV1', 'f:spec', 'f:template', 'f:spec'] as const;

/** Returns a stored object with the wanted resources and tolerations, where only the cluster has changed those. */
export function withoutAdmittedChanges(actual: JsonObject, wanted: JsonObject): JsonObject {
  const [actualPod, wantedPod] = [objectAt(actual, ...POD_SPEC), objectAt(wanted, ...POD_SPEC)];
  if (stringAt(wanted, 'kind') !== 'Deployment' || !actualPod || !wantedPod) return actual;

  const editedFields = objectsAt(actual, 'metadata', 'managedFields')
    .filter((entry) => !isOwnEntry(entry))
    .map((entry) => objectAt(entry, ...POD_SPEC_FIELDS));
  const isEdited = (...path: readonly string[]): boolean => editedFields.some((fields) => valueAt(fields, ...path));

  const containers = objectsAt(actualPod, 'containers').map((container, index) => {
    const resources = objectAt(objectsAt(wantedPod, 'containers')[index], 'resources');
    const key = `k:${JSON.stringify({ name: stringAt(container, 'name') })}`;
    const isAdmitted =
      resources && hasKeysOf(container['resources'], resources) && !isEdited('f:containers', key, 'f:resources');
    return isAdmitted ? { ...container, resources } : container;
  });

  const tolerations = objectsAt(wantedPod, 'tolerations');
  const hasWantedTolerations = tolerations.every((toleration) =>
    isAmong(toleration, objectsAt(actualPod, 'tolerations')),
  );
  const spec = { ...actualPod, containers, ...(hasWantedTolerations && !isEdited('f:tolerations') && { tolerations }) };

  const template = { ...objectAt(actual, 'spec', 'template'), spec };
  return { ...actual, spec: { ...objectAt(actual, 'spec'), template } };
}

/** Whether `actual` has each key of `wanted` at any depth. An edit that removes a field leaves no manager on it. */
function hasKeysOf(actual: Json | undefined, wanted: Json | undefined): boolean {
  if (!isObject(wanted)) return actual !== undefined;
  return Object.entries(wanted).every(([key, value]) => hasKeysOf(valueAt(actual, key), value));
}

/** The API server drops a toleration's empty fields. */
function isAmong(toleration: JsonObject, tolerations: readonly JsonObject[]): boolean {
  const textOf = (fields: JsonObject): string =>
    canonicalJson(Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== '')));
  return tolerations.map(textOf).includes(textOf(toleration));
}

/** The writes of a Pod to its own API server. Both can be repeated without harm. */
import { type JsonObject, stringifyJson } from '#engine/values';
import { collectionPath } from '#runtime/facts';
import { type ObjectReference, referenceOf } from './client.ts';
import { FIELD_MANAGER } from './field-ownership.ts';
import { exchange, type PodApi, statusError } from './pod-api.ts';

/** A sender writes only reports, whose kinds have a regular plural. */
function pathOfObject({ name, kind, ...place }: ObjectReference): string {
  return `${collectionPath({ ...place, resource: `${kind.toLowerCase()}s` })}/${encodeURIComponent(name)}`;
}

/** Server-side apply. Rejects with `ClusterError`. */
export async function applyInPod(api: PodApi, objects: readonly JsonObject[]): Promise<void> {
  for (const object of objects) {
    const path = `${pathOfObject(referenceOf(object))}?fieldManager=${FIELD_MANAGER}&force=true`;
    const result = await exchange(api, path, { method: 'PATCH', body: stringifyJson(object) });
    if (![200, 201].includes(result.response.statusCode ?? 0)) throw statusError(path, result);
  }
}

/** Passes over objects that do not exist. Rejects with `ClusterError`. */
export async function deleteInPod(api: PodApi, references: readonly ObjectReference[]): Promise<void> {
  for (const path of references.map(pathOfObject)) {
    const result = await exchange(api, path, { method: 'DELETE' });
    if (![200, 202, 404].includes(result.response.statusCode ?? 0)) throw statusError(path, result);
  }
}

/** Patches the objects of one kind as the API server does (API server: plugin/policy/mutating/patch). */
import type { Value } from '#engine/cel/runtime.ts';
import { applyPatch, type JsonPatchOperation } from '#engine/jsonpatch';
import { internalError, type Status } from '#engine/kubernetes';
import type { Json, JsonObject, PlainObject, Work } from '#engine/values';
import type { Expression } from '../evaluation/expression.ts';

/** The changed object, an error of the policy, or a status that ends the request whatever the failure policy is. */
export type Mutated =
  | { readonly object: JsonObject; readonly error?: undefined; readonly status?: undefined }
  | { readonly error: string; readonly status?: undefined }
  | { readonly status: Status; readonly error?: undefined };

/** The last result of each mutation. The second pass often applies the same value to the same object. */
export type AppliedMutations = Map<
  Expression,
  { readonly value: Value; readonly live: JsonObject; readonly mutated: Mutated }
>;

/** A patcher remembers its last results: parts that an object shares with them are not validated again. */
export interface Patcher {
  /** Whether the API server has a schema document for the kind. Without one it refuses to patch. */
  readonly served: boolean;
  /** Whether the API server holds the objects as a Go type, not as unstructured data. */
  readonly typed: boolean;
  applyConfiguration(live: JsonObject, patch: PlainObject): Mutated;
  applyJsonPatch(live: JsonObject, operations: readonly JsonPatchOperation[]): Mutated;
  /** A mutated object in the patcher's kind, since a patch can change its apiVersion; or the API server's error. */
  restoreVersion(object: JsonObject): { readonly object: JsonObject } | { readonly error: string };
  /** A mutated object as it is after it was written as JSON and read again. */
  asJson(object: JsonObject): JsonObject;
}

/** Applies operations to a document and decodes the result. A failing `test` leaves `live` as it is. */
export function patchDocument(
  live: JsonObject,
  document: JsonObject,
  operations: readonly JsonPatchOperation[],
  decode: (document: Json) => Mutated,
  work: Work,
): Mutated {
  const result = applyPatch(document, operations, work);
  switch (result.kind) {
    case 'patched':
      return decode(result.document);
    case 'test-failed':
      return { object: live };
    case 'error':
      return { error: `JSON Patch: ${result.error}` };
    case 'panic':
      return { status: internalError('runtime error: invalid memory address or nil pointer dereference') };
  }
}

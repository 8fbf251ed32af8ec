/** Reads what callers pass to `decide` and `review`. A parsed body has the type `any`, so it can be anything. */

import { addImpliedGroups } from '#authoring/simulate';
import { InputError } from '#engine/diagnostics';
import { isObject, type Json, type JsonObject, parseJson, stringAt, valueAt } from '#engine/values';
import type { DecideOptions, OwnOperation } from './api.d.ts';

/**
 * A caller's own words for an operation, in upper case. `decide` refuses any other word: `prune` or `evict` would be
 * judged as a creation, and a forbidden deletion would be allowed.
 */
const WRITE_WORDS = /^(APPLY|UPSERT|PUT|SAVE|WRITE|DEPLOY|SYNC|CHECK|VALIDATE)?$/;
const OWN_WORDS = {
  CREATE: /^(CREATED?|ADD(ED)?|NEW|INSERT|INSTALL|POST)$/,
  UPDATE: /^((UPDATE|REPLACE|CHANGE|UPGRADE|SCALE)D?|(PATCH|EDIT)(ED)?|MODIF(Y|IED))$/,
} as const;

/** Whether the `operation` of a caller's options names the request that its other arguments describe. */
function namesOperation(given: unknown, operation: keyof typeof OWN_WORDS): boolean {
  const word = typeof given === 'string' ? given.trim().toUpperCase() : (given ?? '');
  return typeof word === 'string' && (WRITE_WORDS.test(word) || OWN_WORDS[operation].test(word));
}

/** Returns the arguments of `decide` in the form that `submit` takes. Throws `InputError`. */
export function readDecideInput(manifest: object, options: DecideOptions | OwnOperation): JsonObject {
  const { operation, subResource, user } = options;
  // k8s: a deletion has its object as `oldObject`.
  const isDeletion = operation === 'DELETE';
  const object = isDeletion ? undefined : manifest;
  const oldObject = isDeletion ? (options.oldObject ?? manifest) : options.oldObject;

  if (!object && !oldObject) throw new InputError('`decide` needs a manifest');

  const isNamedRight = object ? namesOperation(operation, oldObject ? 'UPDATE' : 'CREATE') : isDeletion || !operation;
  if (!isNamedRight)
    throw new InputError('`operation` must be `DELETE`, `CREATE` without `oldObject`, or `UPDATE` with it');
  if (subResource && subResource !== 'status')
    throw new InputError('`subResource` must be `status`: for another one, pass an AdmissionReview to `review`');
  if (subResource && !(object && oldObject))
    throw new InputError('a change of the status is an update: give a manifest and its `oldObject`');

  // Through JSON, as a client would send it: without `undefined`, and with dates as strings.
  const input = parseJson(encodeJson({ object, oldObject, subResource, user })) as JsonObject;
  requireManifest(input['object']);
  requireManifest(input['oldObject']);

  const completed = addImpliedGroups(input['user']);
  return completed ? { ...input, user: completed } : input;
}

/** Refuses what only wraps a manifest. No policy matches the wrapper, so a violator in it would be allowed. */
function requireManifest(value: Json | undefined): void {
  if (value === undefined || value === null) return;
  if (!isObject(value)) throw new InputError('`decide` takes one parsed manifest, not text or an array');

  const kind = stringAt(value, 'kind');
  if (kind === 'AdmissionReview' || stringAt(value, 'apiVersion').startsWith('admission.k8s.io/'))
    throw new InputError('`decide` takes a manifest: pass an AdmissionReview to `review`');
  if (kind.endsWith('List') && Array.isArray(valueAt(value, 'items')))
    throw new InputError(`\`decide\` takes one manifest: call it for each of the \`items\` of this ${kind}`);
}

/** Throws `InputError` for a field that the manifest's kind does not have. `warning` names it. */
export function refuseUnknownField(manifest: JsonObject, warning: string): never {
  const advice = 'correct it, or pass an AdmissionReview to `review`, which takes an object as it is';
  throw new InputError(`${stringAt(manifest, 'kind')}: ${warning}; ${advice}`);
}

/** `JSON.stringify`, but it throws `InputError` for a cycle or a bigint. */
export function encodeJson(value: unknown): string {
  try {
    return JSON.stringify(value) ?? 'null';
  } catch (error) {
    throw new InputError(`the input is not JSON: ${(error as Error).message}`, { cause: error });
  }
}

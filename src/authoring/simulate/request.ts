/** Makes a request as the API server sends it: from manifests, an operation and a user. */

import { withGeneratedValues, withStoredIdentity } from '#authoring/intake';
import { InputError } from '#engine/diagnostics';
import {
  type AdmissionRequest,
  apiVersionOf,
  BUILTIN_RESOURCES,
  builtinResource,
  hasGoTypes,
  hasMetadata,
} from '#engine/kubernetes';
import { subresourceTargets } from '#engine/kubernetes/types/author.ts';
import {
  editAt,
  filled,
  isObject,
  type Json,
  type JsonObject,
  objectAt,
  own,
  stringAt,
  stringifyJson,
  withBareNumbers,
  withMember,
} from '#engine/values';
import { decodeReview } from '#runtime/admission';
import type { Kinds } from './kinds.ts';
import { optionalResource } from './resource-names.ts';

/** The request cannot be made: its kind is unknown or not served in that version, or the API server refuses the object. */
export class RequestError extends InputError {
  readonly reason: 'unknown-kind' | 'unknown-resource' | 'unknown-version' | 'refused';

  constructor(message: string, reason: RequestError['reason']) {
    super(message);
    this.reason = reason;
  }
}

const UID = '00000000-0000-4000-8000-000000000000';

const OPTIONS: Readonly<Record<string, string>> = {
  CREATE: 'CreateOptions',
  UPDATE: 'UpdateOptions',
  DELETE: 'DeleteOptions',
};

/** Makes the request that mutating admission gets. Throws `InputError`, or `RequestError`. */
export function buildRequest(test: JsonObject, kinds: Kinds): AdmissionRequest {
  const given = own(test, 'request');
  if (isObject(given)) return decodeRequest({ uid: UID, ...given });
  if (given !== undefined) throw new InputError('`request` is not an object');
  const { object, oldObject, ...head } = requestFields(test, kinds);
  // The objects need no trip through JSON text, only its effect on their numbers.
  const asSent = (value: Json | undefined): JsonObject | null => (isObject(value) ? withBareNumbers(value) : null);
  return { ...decodeRequest(head), object: asSent(object), oldObject: asSent(oldObject) };
}

function decodeRequest(request: JsonObject): AdmissionRequest {
  const review = decodeReview(stringifyJson({ kind: 'AdmissionReview', apiVersion: 'admission.k8s.io/v1', request }));
  if (review.kind === 'rejection') throw new InputError(review.message);
  return review.request;
}

function requestFields(test: JsonObject, kinds: Kinds): JsonObject {
  const object = objectAt(test, 'object');
  const oldObject = objectAt(test, 'oldObject');
  const subject = object ?? oldObject;
  if (!subject) throw new InputError('it has no `request`, no `object` and no `oldObject`');
  const kind = kindOf(subject);
  const operation =
    stringAt(test, 'operation') ||
    (hasMetadata(kind) ? (object ? (oldObject ? 'UPDATE' : 'CREATE') : 'DELETE') : 'CONNECT');
  const subResource = stringAt(test, 'subResource');
  const { resource, namespaced } = resourceOf(subject, stringAt(test, 'resource'), subResource, kinds);
  const name = stringAt(subject, 'metadata', 'name');
  const itself = kind.group === '' && kind.kind === 'Namespace' ? name : '';
  const namespace =
    stringAt(test, 'namespace') || (namespaced ? stringAt(subject, 'metadata', 'namespace') || 'default' : itself);
  const options =
    own(test, 'options') ?? (OPTIONS[operation] ? { kind: OPTIONS[operation], apiVersion: 'meta.k8s.io/v1' } : null);
  const isRaw = own<Json>(test, 'raw') === true;
  const objectInRequest = (manifest: JsonObject | undefined, stored?: JsonObject | null): JsonObject | null => {
    if (!manifest) return null;
    if (!hasMetadata(kind)) return withMember(manifest, 'metadata', undefined);
    if (isRaw)
      return namespaced ? { ...manifest, metadata: { namespace, ...objectAt(manifest, 'metadata') } } : manifest;
    if (operation === 'CREATE') return createdObject(manifest, namespace, kinds);
    return stored ? updatedObject(manifest, stored, namespace, kinds) : storedObject(manifest, namespace, kinds);
  };
  const stored = objectInRequest(oldObject);
  return {
    uid: UID,
    kind,
    resource,
    subResource,
    requestKind: kind,
    requestResource: resource,
    requestSubResource: subResource,
    name,
    namespace,
    operation,
    userInfo: userOf(own(test, 'user')),
    object: objectInRequest(object, stored),
    oldObject: stored,
    dryRun: own(test, 'dryRun') ?? false,
    options,
  };
}

/** What mutating admission gets for a manifest. Throws `RequestError`. */
export function createdObject(manifest: JsonObject, namespace: string, { intake, onUnknownField }: Kinds): JsonObject {
  const decoded = intake.create(manifest, namespace);
  const kind = stringAt(manifest, 'kind');
  if ('error' in decoded) throw new RequestError(`the API server refuses the ${kind}: ${decoded.error}`, 'refused');
  const [unknown] = decoded.warnings;
  if (unknown !== undefined && !onUnknownField)
    throw new RequestError(`${kind}: ${unknown}; \`raw: true\` takes an object as it is`, 'refused');
  for (const warning of decoded.warnings) onUnknownField?.(manifest, warning);
  return decoded.object;
}

/** A manifest can state these, although the API server sets them. */
const STATED: readonly string[] = [
  'generation',
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
];

/** What the cluster has after it created an object of a manifest, with the status, generation and times of the manifest. */
export function storedObject(manifest: JsonObject, namespace: string, kinds: Kinds): JsonObject {
  const object = createdObject(manifest, namespace, kinds);
  const kept = Object.entries(objectAt(object, 'metadata') ?? {}).filter(
    ([field, value]) => STATED.includes(field) && value !== null,
  );
  const prepared = editAt(kinds.intake.prepare(object), ['metadata'], (metadata) => ({
    ...metadata,
    ...Object.fromEntries(kept),
  }));
  return own(manifest, 'status') === undefined ? prepared : { ...prepared, status: own(object, 'status') ?? null };
}

/** What mutating admission gets for an update. As in a patch, the stored metadata stands where the manifest has none. */
function updatedObject(manifest: JsonObject, stored: JsonObject, namespace: string, kinds: Kinds): JsonObject {
  const versions = Object.entries(objectAt(stored, 'metadata') ?? {}).filter(([field]) =>
    ['generation', 'resourceVersion'].includes(field),
  );
  const whole = editAt(withGeneratedValues(manifest, stored), ['metadata'], (metadata) =>
    filled(metadata, Object.fromEntries(versions)),
  );
  return withStoredIdentity(storedObject(whole, namespace, kinds), stored);
}

type Kind = { readonly group: string; readonly version: string; readonly kind: string };

function kindOf(object: JsonObject): Kind {
  const apiVersion = stringAt(object, 'apiVersion');
  const kind = stringAt(object, 'kind');
  if (apiVersion === '' || kind === '') throw new InputError('the object has no `apiVersion` or no `kind`');
  const [group = '', version = ''] = apiVersion.includes('/') ? apiVersion.split('/') : ['', apiVersion];
  return { group, version, kind };
}

interface Place {
  readonly resource: { readonly group: string; readonly version: string; readonly resource: string };
  readonly namespaced: boolean;
}

/** The resource of a manifest. Throws `RequestError`. */
export function resourceOfObject(object: JsonObject, kinds: Kinds): Place {
  return resourceOf(object, '', '', kinds);
}

/** A subresource has the scope of its resource, whatever its own kind is: `nodes/proxy` has no namespace. */
function builtinRowOf({ group, resource }: Place['resource']): Pick<Place, 'namespaced'> | undefined {
  return BUILTIN_RESOURCES.find((row) => row.group === group && row.resource === resource);
}

function resourceOf(object: JsonObject, named: string, subResource: string, kinds: Kinds): Place {
  const kind = kindOf(object);
  const hasNamespace = stringAt(object, 'metadata', 'namespace') !== '';
  const { group, version } = kind;
  const known =
    builtinResource(kind) ??
    kinds.custom(group, kind.kind) ??
    optionalResource(apiVersionOf(kind), kind.kind, kinds.minor);
  if (subResource !== '') {
    const targets = subresourceTargets(kinds.version, subResource, apiVersionOf(kind), kind.kind).filter(
      ({ resource }) => named === '' || resource === named,
    );
    const [target, ...others] = targets.filter(({ resource }) => !known || named !== '' || resource === known.resource);
    if (target && others.length === 0)
      return { resource: target, namespaced: (builtinRowOf(target) ?? known)?.namespaced ?? true };
    if (target) {
      const names = [target, ...others].map(({ resource }) => resource).join(', ');
      throw new RequestError(
        `\`${subResource}\` of what? Write one of these in \`resource\`: ${names}`,
        'unknown-kind',
      );
    }
  }
  // An object with a uid was stored, and has a namespace if its kind has one.
  const isNamespaced = hasNamespace || stringAt(object, 'metadata', 'uid') === '';
  if (named !== '')
    return { resource: { group, version, resource: named }, namespaced: known?.namespaced ?? isNamespaced };
  const [other] = known ? [] : otherVersionsOf(kind);
  if (other) {
    const [given, served] = [apiVersionOf(kind), apiVersionOf(other)];
    throw new RequestError(
      `the API server has no ${kind.kind} of \`${given}\`; write \`${served}\``,
      'unknown-version',
    );
  }
  if (known) return { resource: { group, version, resource: known.resource }, namespaced: known.namespaced };
  if (hasGoTypes(group) || (!group.includes('.') && BUILTIN_RESOURCES.some((row) => row.kind === kind.kind)))
    throw new RequestError(`unknown kind \`${kind.kind}\` in \`${apiVersionOf(kind)}\``, 'unknown-kind');
  const { resource, namespaced, rival } = kinds.guess(group, kind.kind, hasNamespace);
  if (rival === undefined) return { resource: { group, version, resource }, namespaced };
  const message = `a policy matches \`${rival}\`, which may be the resource of \`${kind.kind}\`: add its CustomResourceDefinition`;
  throw new RequestError(message, 'unknown-resource');
}

/** Built-in kinds that were in another version once; the first ones were in the group `extensions`. */
function otherVersionsOf({ group, kind }: Kind): readonly Kind[] {
  return BUILTIN_RESOURCES.filter((row) => row.kind === kind && (row.group === group || group === 'extensions'));
}

function userOf(user: Json | undefined): JsonObject {
  if (user === undefined) return { username: 'tester', groups: ['system:authenticated'] };
  if (typeof user === 'string') return { username: user, groups: ['system:authenticated'] };
  if (isObject(user)) return user;
  throw new InputError('`user` must be a name or an object');
}

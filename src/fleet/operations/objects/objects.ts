/** Compares the objects that a cluster should have with those that it has. */
import { createHash } from 'node:crypto';
import {
  type ClusterReader,
  type ObjectReference,
  objectReferenceText,
  referenceOf,
  referenceText,
} from '#cluster-client';
import { NO_AKS_EXEMPTIONS } from '#compiler/webhook';
import { InputError } from '#engine/diagnostics';
import {
  isList,
  isObject,
  type Json,
  type JsonObject,
  memo,
  objectAt,
  objectsAt,
  stringAt,
  stringifyJson,
} from '#engine/values';
import { CLUSTER_KEY_FILES, canonicalJson } from '#runtime/bundle';
import { withoutAdmittedChanges } from './admitted-changes.ts';
import { type Exemptions, withoutManagedNamespaces } from './managed-namespaces.ts';
import { withoutVariables } from './manifest-text.ts';

/**
 * The annotation that marks an object as postern's. Its value is a digest of the wanted object. Webhook configurations
 * and the Secret with the sender's key do not have it: see `isOwn`.
 *
 * Installed objects have this name. With another, a sync would refuse them as foreign. The digest makes a removed field
 * show, although `isCurrent` allows extra fields.
 */
export const DIGEST_ANNOTATION = 'postern/digest';

/**
 * Matches the path of one of postern's webhooks. The groups are the cluster, its token, and what follows the phase,
 * which `parseCaller` reads.
 */
export const REVIEW_PATH: RegExp = /\/v1\/clusters\/([^/]+)\/([^/]+)\/\w+(?:\/(.+))?/;

export interface ObjectChanges {
  /** The objects to apply, in order. Namespaces that are missing come first. */
  readonly apply: readonly JsonObject[];
  /** Objects among `apply` that exist, and that postern did not make. */
  readonly foreign: readonly ObjectReference[];
  /** The objects that postern made and no longer wants, in the order in which to delete them. */
  readonly prune: readonly ObjectReference[];
}

/**
 * Caches digests, since canonical JSON is slow to write. A cluster has about twenty objects, mostly like all others'.
 */
const digests = memo<string>(500);

/** Returns the object with the annotation `DIGEST_ANNOTATION`, by which postern recognises it later. */
export function marked(object: JsonObject): JsonObject {
  const digest = digests(stringifyJson(object), () =>
    createHash('sha256').update(canonicalJson(object)).digest('hex').slice(0, 16),
  );
  const annotations = { ...objectAt(object, 'metadata', 'annotations'), [DIGEST_ANNOTATION]: digest };
  return { ...object, metadata: { ...objectAt(object, 'metadata'), annotations } };
}

/** Objects of a cluster, by `referenceText`. */
export type ExistingObjects = ReadonlyMap<string, JsonObject>;

export function indexObjects(objects: readonly JsonObject[]): ExistingObjects {
  return new Map(objects.map((object) => [objectReferenceText(object), object]));
}

/** Reads what `objectChanges` needs. Throws `InputError`. */
export async function readExistingObjects(
  client: ClusterReader,
  wanted: readonly JsonObject[],
  owned: readonly ObjectReference[] = [],
): Promise<ExistingObjects> {
  return indexObjects(
    await client.get(joinReferences([...namespaceObjectsFor(wanted), ...wanted].map(referenceOf), owned)),
  );
}

/**
 * Computes the changes that give a cluster the `wanted` objects, and remove the other objects in `owned`. An object is
 * removed only if it exists and postern made it. Missing namespaces are created, but never pruned.
 */
export function objectChanges(
  existing: ExistingObjects,
  wanted: readonly JsonObject[],
  owned: readonly ObjectReference[] = [],
  exemptions?: Exemptions,
): ObjectChanges {
  const namespaces = namespaceObjectsFor(wanted);
  const keys = new Set(wanted.map(objectReferenceText));
  const unwanted = owned.filter((reference) => !keys.has(referenceText(reference)));

  const apply = namespaces.filter((namespace) => !existing.has(objectReferenceText(namespace)));
  for (const object of wanted) {
    const actual = existing.get(objectReferenceText(object));
    if (!isCurrent(object, actual, exemptions)) apply.push(withResourceVersion(actual, object));
  }

  return {
    apply,
    foreign: apply
      .filter(
        (object) => existing.has(objectReferenceText(object)) && !isOwn(existing.get(objectReferenceText(object))),
      )
      .map(referenceOf),
    // Delete in reverse order: a binding before its policy, and the policy before its params.
    prune: unwanted.filter((reference) => isOwn(existing.get(referenceText(reference)))).reverse(),
  };
}

/** `readExistingObjects` and `objectChanges` in one step. Throws `InputError`. */
export async function changesFor(
  client: ClusterReader,
  wanted: readonly JsonObject[],
  owned: readonly ObjectReference[] = [],
): Promise<ObjectChanges> {
  return objectChanges(await readExistingObjects(client, wanted, owned), wanted, owned);
}

export const NO_CHANGES: ObjectChanges = { apply: [], foreign: [], prune: [] };

/** One line for each change: `apply ValidatingWebhookConfiguration postern`. */
export function actionsOf({ apply, prune }: ObjectChanges): readonly string[] {
  return [
    ...apply.map((object) => `apply ${referenceText(referenceOf(object))}`),
    ...prune.map((reference) => `delete ${referenceText(reference)}`),
  ];
}

/** The namespaces that some objects are in. */
export function namespaceObjectsFor(objects: readonly JsonObject[]): JsonObject[] {
  const names = new Set(objects.flatMap((object) => referenceOf(object).namespace ?? []));
  return [...names].map((name) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } }));
}

/** Merges lists of references. Each object appears once, at the place where it first occurs. */
export function joinReferences(
  ...lists: readonly (readonly ObjectReference[] | undefined)[]
): readonly ObjectReference[] {
  const references = lists.flatMap((list) => list ?? []);
  return [...new Map(references.map((reference) => [referenceText(reference), reference])).values()];
}

/**
 * Whether the `actual` object needs no update. In general it may have more fields than are wanted. But in webhooks,
 * policies and bindings an extra field can switch something off, so their `webhooks` or `spec` must be equivalent.
 */
export function isCurrent(wanted: JsonObject, actual: JsonObject | undefined, exemptions?: Exemptions): boolean {
  if (!actual || !containsWanted(actual['metadata'], wanted['metadata'])) return false;
  if (!stringAt(wanted, 'apiVersion').startsWith('admissionregistration.k8s.io/'))
    return containsWanted(withoutAdmittedChanges(actual, wanted), withoutDefaults(wanted));
  const content = ({ webhooks, spec }: JsonObject): Json | undefined => webhooks ?? spec;
  return isEquivalent(content(wanted), content(withoutManagedNamespaces(actual, wanted, exemptions)));
}

/** Whether two parts of a webhook or a policy are equal, apart from what the API server fills in. */
export function isEquivalent(wanted: Json | undefined, actual: Json | undefined): boolean {
  const left = withoutDefaults(wanted) ?? null;
  const right = withoutDefaults(actual) ?? null;
  return containsWanted(left, right) && containsWanted(right, left);
}

/** Whether postern made an object. */
export function isOwn(object: JsonObject | undefined): boolean {
  if (stringAt(object, 'kind').endsWith('WebhookConfiguration')) return isOwnConfiguration(object);
  // The Secret with the sender's key has no mark, because users deliver it themselves after an export.
  const isSenderKey =
    stringAt(object, 'kind') === 'Secret' && stringAt(object, 'data', CLUSTER_KEY_FILES.newest) !== '';
  return isSenderKey || stringAt(object, 'metadata', 'annotations', DIGEST_ANNOTATION) !== '';
}

/**
 * Recognises postern's webhook configurations, which have no mark, by their entries. `connect` also writes one without
 * entries, so an empty one counts if it has no labels, or one of `NO_AKS_EXEMPTIONS`.
 */
function isOwnConfiguration(object: JsonObject | undefined): boolean {
  const entries = objectsAt(object, 'webhooks');
  const labels = Object.keys(objectAt(object, 'metadata', 'labels') ?? {});
  if (entries.length === 0) return labels.length === 0 || labels.some((label) => label in NO_AKS_EXEMPTIONS);
  return entries.some(
    (entry) =>
      stringAt(entry, 'name').endsWith('.policy.admission.k8s.io') ||
      REVIEW_PATH.test(stringAt(entry, 'clientConfig', 'url') || stringAt(entry, 'clientConfig', 'service', 'path')),
  );
}

/** Throws `InputError` for the first of some `foreign` objects: postern must not replace what it did not make. */
export function refuseForeign([foreign]: readonly ObjectReference[]): void {
  if (foreign)
    throw new InputError(
      `${referenceText(foreign)} exists, and postern did not make it: delete it in the cluster, or rename yours`,
    );
}

/**
 * Adds the `resourceVersion` of `actual` to an object, so that the write fails if somebody else has changed it since.
 * This is only for webhook configurations, roles and bindings. Controllers write the status of other kinds, so their
 * versions change by themselves.
 */
export function withResourceVersion(actual: JsonObject | undefined, object: JsonObject): JsonObject {
  const resourceVersion = stringAt(actual, 'metadata', 'resourceVersion');
  if (resourceVersion === '' || !/(WebhookConfiguration|Binding|Role)$/.test(stringAt(object, 'kind'))) return object;
  return { ...object, metadata: { ...objectAt(object, 'metadata'), resourceVersion } };
}

/** Whether `actual` has all that `wanted` has. Its maps may have more keys, but lists must have the same length. */
function containsWanted(actual: Json | undefined, wanted: Json | undefined): boolean {
  if (actual === wanted) return true;
  if (isList(wanted))
    return (
      isList(actual) &&
      actual.length === wanted.length &&
      wanted.every((item, index) => containsWanted(actual[index], item))
    );
  if (isObject(wanted))
    return isObject(actual) && Object.keys(wanted).every((key) => containsWanted(actual[key], wanted[key]));
  return canonicalJson(actual ?? null) === canonicalJson(wanted ?? null);
}

/** What the API server fills in where the generator writes nothing. */
const DEFAULTS: JsonObject = { scope: '*', port: 443, matchPolicy: 'Equivalent' };

/** Drops defaults, empty strings, and empty lists and maps from fields at any depth; `undefined` if nothing is left. */
function withoutDefaults(value: Json | undefined): Json | undefined {
  if (isList(value)) return value.length === 0 ? undefined : value.map((item) => withoutDefaults(item) ?? item);
  if (!isObject(value)) return value;
  const fields: (readonly [string, Json])[] = [];
  for (const key of Object.keys(value)) {
    const kept = comparedField(key, value[key]);
    if (kept !== undefined) fields.push([key, kept]);
  }
  return fields.length === 0 ? undefined : Object.fromEntries(fields);
}

function comparedField(key: string, field: Json | undefined): Json | undefined {
  // A file for Flux spells some characters differently.
  if (key === 'expression' && typeof field === 'string') return withoutVariables(field);
  return field === '' || DEFAULTS[key] === field ? undefined : withoutDefaults(field);
}

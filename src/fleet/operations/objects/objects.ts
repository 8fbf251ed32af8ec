/** Compares the objects that a cluster should have with those that it has. */
import { createHash } from 'node:crypto';
import { type ClusterReader, type ObjectReference, referenceOf, referenceText } from '#cluster-client';
import { NO_AKS_EXEMPTIONS, type Provider } from '#compiler/webhook';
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
import { withoutManagedNamespaces } from './managed-namespaces.ts';
import { withoutVariables } from './manifest-text.ts';

/** On all that postern makes in a cluster, except webhook configurations: a digest of what it should be. */
const DIGEST = 'postern/digest';

/** The path of a webhook entry of postern: the cluster, its token, the phase, and what `parseCaller` reads. */
export const REVIEW_PATH: RegExp = /\/v1\/clusters\/([^/]+)\/([^/]+)\/\w+(?:\/(.+))?/;

export interface ObjectChanges {
  /** In order; namespaces that are missing come first. */
  readonly apply: readonly JsonObject[];
  /** Objects among `apply` that exist, and that postern did not make. */
  readonly foreign: readonly ObjectReference[];
  readonly prune: readonly ObjectReference[];
}

/** Most objects are the same in all clusters, and their canonical JSON is slow to write. A cluster has about twenty. */
const digests = memo<string>(500);

/** An object with the mark by which postern knows it again. */
export function marked(object: JsonObject): JsonObject {
  const digest = digests(stringifyJson(object), () =>
    createHash('sha256').update(canonicalJson(object)).digest('hex').slice(0, 16),
  );
  const annotations = { ...objectAt(object, 'metadata', 'annotations'), [DIGEST]: digest };
  return { ...object, metadata: { ...objectAt(object, 'metadata'), annotations } };
}

/** Objects of a cluster, by `referenceText`. */
export type ExistingObjects = ReadonlyMap<string, JsonObject>;

export function indexObjects(objects: readonly JsonObject[]): ExistingObjects {
  return new Map(objects.map((object) => [keyOf(object), object]));
}

/** Reads what `objectChanges` needs. Throws `InputError`. */
export async function readObjects(
  client: ClusterReader,
  wanted: readonly JsonObject[],
  owned: readonly ObjectReference[] = [],
): Promise<ExistingObjects> {
  return indexObjects(await client.get(joinReferences([...namespacesOf(wanted), ...wanted].map(referenceOf), owned)));
}

/** What makes a cluster have `wanted`, and none of the other objects in `owned`. Namespaces are never pruned. */
export function objectChanges(
  existing: ExistingObjects,
  wanted: readonly JsonObject[],
  owned: readonly ObjectReference[] = [],
  provider: Provider = 'self-managed',
): ObjectChanges {
  const namespaces = namespacesOf(wanted);
  const keys = new Set(wanted.map(keyOf));
  const unwanted = owned.filter((one) => !keys.has(referenceText(one)));
  const apply = namespaces.filter((one) => !existing.has(keyOf(one)));
  for (const object of wanted) {
    const actual = existing.get(keyOf(object));
    if (!isCurrent(object, actual, provider)) apply.push(replacing(actual, object));
  }
  return {
    apply,
    foreign: apply.filter((one) => existing.has(keyOf(one)) && !isOwn(existing.get(keyOf(one)))).map(referenceOf),
    // Backwards: a binding goes before its policy, and that before its params.
    prune: unwanted.filter((one) => isOwn(existing.get(referenceText(one)))).reverse(),
  };
}

/** `readObjects` and `objectChanges` in one step. Throws `InputError`. */
export async function changesFor(
  client: ClusterReader,
  wanted: readonly JsonObject[],
  owned: readonly ObjectReference[] = [],
): Promise<ObjectChanges> {
  return objectChanges(await readObjects(client, wanted, owned), wanted, owned);
}

export const NO_CHANGES: ObjectChanges = { apply: [], foreign: [], prune: [] };

/** One line for each change: `apply ValidatingWebhookConfiguration postern`. */
export function actionsOf({ apply, prune }: ObjectChanges): readonly string[] {
  return [
    ...apply.map((one) => `apply ${referenceText(referenceOf(one))}`),
    ...prune.map((one) => `delete ${referenceText(one)}`),
  ];
}

/** The namespaces that some objects are in. */
export function namespacesOf(objects: readonly JsonObject[]): JsonObject[] {
  const names = new Set(objects.flatMap((object) => referenceOf(object).namespace ?? []));
  return [...names].map((name) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } }));
}

/** Each object once, in the order of its first place. */
export function joinReferences(
  ...lists: readonly (readonly ObjectReference[] | undefined)[]
): readonly ObjectReference[] {
  return [...new Map(lists.flatMap((list) => list ?? []).map((one) => [referenceText(one), one])).values()];
}

/** In webhooks and policies a further field can switch something off, so these must be equal. Others may have more than is wanted. */
export function isCurrent(wanted: JsonObject, actual: JsonObject | undefined, provider: Provider): boolean {
  if (!actual || !contains(actual['metadata'], wanted['metadata'])) return false;
  if (!stringAt(wanted, 'apiVersion').startsWith('admissionregistration.k8s.io/'))
    return contains(actual, withoutDefaults(wanted));
  const content = ({ webhooks, spec }: JsonObject): Json | undefined => webhooks ?? spec;
  return isEquivalent(content(wanted), content(withoutManagedNamespaces(actual, wanted, provider)));
}

/** Whether two parts of a webhook or a policy are equal, apart from what the API server fills in. */
export function isEquivalent(wanted: Json | undefined, actual: Json | undefined): boolean {
  const [left, right] = [withoutDefaults(wanted) ?? null, withoutDefaults(actual) ?? null];
  return contains(left, right) && contains(right, left);
}

/** Whether postern made an object. */
export function isOwn(object: JsonObject | undefined): boolean {
  if (stringAt(object, 'kind').endsWith('WebhookConfiguration')) return isOwnConfiguration(object);
  // The Secret with the sender's key has no mark, because users deliver it themselves after an export.
  const isSenderKey =
    stringAt(object, 'kind') === 'Secret' && stringAt(object, 'data', CLUSTER_KEY_FILES.newest) !== '';
  return isSenderKey || stringAt(object, 'metadata', 'annotations', DIGEST) !== '';
}

/** Webhook configurations have no mark. They are known by their entries; `connect` also writes one without any. */
function isOwnConfiguration(object: JsonObject | undefined): boolean {
  const entries = objectsAt(object, 'webhooks');
  const labels = Object.keys(objectAt(object, 'metadata', 'labels') ?? {});
  if (entries.length === 0) return labels.length === 0 || labels.some((one) => one in NO_AKS_EXEMPTIONS);
  return entries.some(
    (entry) =>
      stringAt(entry, 'name').endsWith('.policy.admission.k8s.io') ||
      REVIEW_PATH.test(stringAt(entry, 'clientConfig', 'url') || stringAt(entry, 'clientConfig', 'service', 'path')),
  );
}

/** Throws `InputError` unless the list is empty. */
export function refuseForeign([foreign]: readonly ObjectReference[]): void {
  if (foreign)
    throw new InputError(
      `${referenceText(foreign)} exists, and postern did not make it: delete it in the cluster, or rename yours`,
    );
}

/** The write fails if somebody else was first. Controllers write the status of other kinds, so their versions change by themselves. */
export function replacing(actual: JsonObject | undefined, object: JsonObject): JsonObject {
  const resourceVersion = stringAt(actual, 'metadata', 'resourceVersion');
  if (resourceVersion === '' || !/(WebhookConfiguration|Binding|Role)$/.test(stringAt(object, 'kind'))) return object;
  return { ...object, metadata: { ...objectAt(object, 'metadata'), resourceVersion } };
}

function keyOf(object: JsonObject): string {
  return referenceText(referenceOf(object));
}

function contains(actual: Json | undefined, wanted: Json | undefined): boolean {
  if (actual === wanted) return true;
  if (isList(wanted))
    return (
      isList(actual) && actual.length === wanted.length && wanted.every((item, index) => contains(actual[index], item))
    );
  if (isObject(wanted))
    return isObject(actual) && Object.keys(wanted).every((key) => contains(actual[key], wanted[key]));
  return canonicalJson(actual ?? null) === canonicalJson(wanted ?? null);
}

/** What the API server fills in where the generator writes nothing. */
const DEFAULTS: JsonObject = { scope: '*', port: 443, matchPolicy: 'Equivalent' };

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

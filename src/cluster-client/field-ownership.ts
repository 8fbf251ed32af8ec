/**
 * Decides which field manager owns what a command writes, so that the next apply can remove any of it.
 *
 * A server-side apply removes only the fields that its own manager alone has set, and a client-side one only those in
 * kubectl's annotation. A webhook or a condition that is left over would switch policies off. A part of a webhook that
 * is left over is invalid, and makes each later apply fail.
 */
import { encodeUtf8, isObject, type JsonObject, objectAt, objectsAt, stringAt, stringifyJson } from '#engine/values';

/** The manager of a sender's reports. A cluster can also have other objects of postern's under this name. */
export const FIELD_MANAGER = 'postern';

/** The manager of commands. Flux takes over the fields of each manager whose name begins with `kubectl`. */
export const COMMAND_MANAGER = 'kubectl-postern';

const OWN_MANAGERS = [FIELD_MANAGER, COMMAND_MANAGER];

/** The managers of Flux, and of Argo CD with the sync option `ServerSideApply`. */
export const CONTROLLERS: readonly string[] = ['kustomize-controller', 'argocd-controller'];

/** Others fill in these kinds, and their fields must stay. So only the listed managers are taken over. */
const SHARED_KINDS: Readonly<Record<string, readonly string[]>> = {
  Namespace: OWN_MANAGERS,
  ServiceAccount: OWN_MANAGERS,
  Secret: OWN_MANAGERS,
  Deployment: [...OWN_MANAGERS, ...CONTROLLERS],
};

/** Besides webhook configurations, the kinds with lists that an apply merges, such as conditions and variables. */
const MERGED_KINDS = [
  'MutatingAdmissionPolicy',
  'MutatingAdmissionPolicyBinding',
  'ValidatingAdmissionPolicy',
  'ValidatingAdmissionPolicyBinding',
  'Deployment',
];

const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';
/** k8s: all annotations of an object may have 256 KiB. The rest is for those of others. */
const MOST_LAST_APPLIED_BYTES = 240_000;

/**
 * Chooses the manager under whose name a command applies to these existing objects.
 *
 * Webhooks that Flux or Argo CD applies are written under its name, so that it stays their only owner. Flux would take
 * them over only after a dry run, which fails if the fields of two owners do not fit together.
 */
export function managerFor(existing: readonly JsonObject[]): string {
  const appliers = existing.every(isWebhookConfiguration) ? existing.flatMap(appliersOf) : [];
  return CONTROLLERS.find((controller) => appliers.includes(controller)) ?? COMMAND_MANAGER;
}

/**
 * Builds the merge patch that makes `manager` the only owner of an object's content, apart from the fields of others
 * in `SHARED_KINDS`. Returns `undefined` if there is nothing to take over.
 */
export function ownershipPatch(object: JsonObject, manager: string): JsonObject | undefined {
  const entries = objectsAt(object, 'metadata', 'managedFields');
  const only = SHARED_KINDS[stringAt(object, 'kind')];
  const taken = entries.filter(
    (entry) => !entry['subresource'] && (only?.includes(stringAt(entry, 'manager')) ?? true),
  );
  // A controller's own entry is replaced too, because it has the controller's labels.
  if (taken.every((entry) => entry['manager'] === COMMAND_MANAGER && manager === COMMAND_MANAGER)) return undefined;

  const own = {
    manager,
    operation: 'Apply',
    apiVersion: stringAt(object, 'apiVersion'),
    fieldsType: 'FieldsV1',
    fieldsV1: taken.map(fieldsToTake).reduce(union, {}),
  };
  const kept = entries.filter((entry) => !taken.includes(entry));
  return { metadata: { managedFields: [own, ...kept] } };
}

/** The labels and annotations of others are left without an owner, so that the apply keeps them. */
function fieldsToTake(entry: JsonObject): JsonObject {
  const fields = objectAt(entry, 'fieldsV1') ?? {};
  const { 'f:metadata': _, ...content } = fields;
  return isOwnEntry(entry) ? fields : content;
}

/**
 * Adds the annotation from which a client-side apply, as by Argo CD, learns what to remove. A native copy can be too
 * large for it, and then gets none. Webhook configurations are made to fit.
 */
export function withLastApplied(object: JsonObject): JsonObject {
  const text = stringifyJson(object);
  const isMerged =
    MERGED_KINDS.includes(stringAt(object, 'kind')) && encodeUtf8(text).length <= MOST_LAST_APPLIED_BYTES;
  if (!isWebhookConfiguration(object) && !isMerged) return object;

  const annotations = { ...objectAt(object, 'metadata', 'annotations'), [LAST_APPLIED]: text };
  return { ...object, metadata: { ...objectAt(object, 'metadata'), annotations } };
}

/** Names the managers that have written an object by server-side apply. */
function appliersOf(object: JsonObject): readonly string[] {
  return listApplyEntries(object).map((entry) => stringAt(entry, 'manager'));
}

/** Lists the entries of `managedFields` that come from a server-side apply of the object itself. */
export function listApplyEntries(object: JsonObject): readonly JsonObject[] {
  return objectsAt(object, 'metadata', 'managedFields').filter(
    (entry) => entry['operation'] === 'Apply' && !entry['subresource'],
  );
}

/** Whether an entry of `managedFields` is postern's. */
export function isOwnEntry(entry: JsonObject): boolean {
  return OWN_MANAGERS.includes(stringAt(entry, 'manager'));
}

function isWebhookConfiguration(object: JsonObject): boolean {
  return stringAt(object, 'kind').endsWith('WebhookConfiguration');
}

function union(one: JsonObject, other: JsonObject): JsonObject {
  const both = Object.entries(other).map(([key, value]) => [
    key,
    isObject(value) ? union(objectAt(one, key) ?? {}, value) : value,
  ]);
  return { ...one, ...Object.fromEntries(both) };
}

/**
 * Imports Kubernetes' own admission policies, which need no translation. Each is copied with its bindings and params,
 * and without what the API server and deployment tools have added.
 */
import { labelsOf, POLICY_GROUP, parseSelector, selectorMatches } from '#engine/kubernetes';
import { isList, type JsonObject, objectAt, objectsAt, stringAt, stringifyJson } from '#engine/values';
import { groupKind, type ImportEntry, leftOut } from './entry.ts';
import type { Input, NoteDifference } from './input.ts';
import { unique } from './kinds.ts';
import { withoutEmptyFields } from './native.ts';

const POLICY = new RegExp(`^${POLICY_GROUP}/(?:Validating|Mutating)AdmissionPolicy$`);

export function isNativePolicy(document: Input): boolean {
  return POLICY.test(groupKind(document));
}

/** Says who manages a policy, or `undefined` if the team does. A managed policy would come back after it is deleted. */
function managerOf(policy: JsonObject): string | undefined {
  const labels = labelsOf(policy);
  if (stringAt(policy, 'metadata', 'annotations', 'postern/digest') !== '') return 'postern';
  if ('addonmanager.kubernetes.io/mode' in labels || 'kubernetes.azure.com/managedby' in labels) return 'the platform';
  const [owner] = objectsAt(objectAt(policy, 'metadata'), 'ownerReferences');
  return owner && `${stringAt(owner, 'kind')} ${stringAt(owner, 'name')}`;
}

/**
 * Returns the entry for a policy, or none for one of postern's own native copies. Its bindings and params are found
 * among `documents`.
 */
export function fromNativePolicy(source: Input, documents: readonly Input[]): readonly ImportEntry[] {
  const { object, kind, name } = source.manifest;
  const skipped = (why: string): readonly ImportEntry[] => [{ source, policies: [], notes: [`not imported: ${why}`] }];
  const manager = managerOf(object);
  if (manager === 'postern') return [];
  if (manager !== undefined) return skipped(`${manager} manages it`);

  const objects = documents.map(({ manifest }) => manifest.object);
  const bindings = objects.filter(
    (candidate) =>
      stringAt(candidate, 'kind') === `${kind}Binding` && stringAt(candidate, 'spec', 'policyName') === name,
  );
  if (bindings.length === 0) return skipped('it has no binding, and so no effect');

  const rules = objectsAt(objectAt(object, 'spec', 'matchConstraints'), 'resourceRules');
  if (rules.some(({ apiGroups }) => isList(apiGroups) && apiGroups.includes(POLICY_GROUP)))
    return [
      leftOut(source, 'keep the original: the API server calls no webhook for policies and webhook configurations'),
    ];

  const notes: string[] = [];
  const params = bindings.flatMap((binding) => paramsOf(object, binding, objects, (text) => notes.push(text)));
  const inV1 = (document: JsonObject): JsonObject => ({ ...asWritten(document), apiVersion: `${POLICY_GROUP}/v1` });

  const policy = {
    name,
    policy: inV1(object),
    bindings: bindings.map(inV1),
    attestors: [],
    params: unique(params).map((param) => copyParam(param, objects)),
  };

  return [{ source, policies: [policy], notes: unique(notes) }];
}

/**
 * Finds the params of a binding that go into the bundle. The others stay in the cluster, and the function reads them as
 * facts.
 */
function paramsOf(
  policy: JsonObject,
  binding: JsonObject,
  objects: readonly JsonObject[],
  note: NoteDifference,
): readonly JsonObject[] {
  const paramKind = objectAt(policy, 'spec', 'paramKind');
  const paramRef = objectAt(binding, 'spec', 'paramRef');
  if (!paramKind || !paramRef) return [];

  const kind = stringAt(paramKind, 'kind');
  if (kind === 'Secret') {
    note('its params are Secrets, which stay in the cluster: set `secretParams: true` in postern.yaml');
    return [];
  }

  const name = stringAt(paramRef, 'name');
  const selector = parseSelector(objectAt(paramRef, 'selector') ?? {});
  const isSelected = (param: JsonObject): boolean => {
    if (name !== '') return stringAt(param, 'metadata', 'name') === name;
    return !('error' in selector) && selectorMatches(selector, labelsOf(param));
  };
  const found = objects.filter(
    (param) =>
      ['apiVersion', 'kind'].every((field) => stringAt(param, field) === stringAt(paramKind, field)) &&
      stringAt(param, 'metadata', 'namespace') === stringAt(paramRef, 'namespace') &&
      isSelected(param),
  );

  note(
    found.length > 0
      ? `its ${kind} is copied to params.yaml: a change of the one in the cluster has no effect on postern`
      : `its ${kind} stays in the cluster, and the function reads it there (docs/guides/facts.md)`,
  );
  return found;
}

/** Annotations of kubectl, Helm and Argo CD describe the copy in the cluster, so an import drops them. */
const TOOL_ANNOTATION = /^(?:kubectl\.kubernetes\.io|meta\.helm\.sh|argocd\.argoproj\.io)\//;

/**
 * Returns an object as its author would write it: without `status`, and with only name, namespace, labels and
 * annotations in `metadata`.
 */
function asWritten(object: JsonObject): JsonObject {
  const { name, namespace, labels } = objectAt(object, 'metadata') ?? {};
  const keptAnnotations = Object.entries(objectAt(object, 'metadata', 'annotations') ?? {}).filter(
    ([key]) => !TOOL_ANNOTATION.test(key),
  );
  const annotations = keptAnnotations.length > 0 ? Object.fromEntries(keptAnnotations) : undefined;
  const { status: _, ...withoutStatus } = object;
  return { ...withoutStatus, metadata: withoutEmptyFields({ name, namespace, labels, annotations }) };
}

/**
 * Copies a param as `asWritten` does, but keeps each part that a policy for its kind may read, such as `status` or
 * `metadata.uid`. All policies count, because those that share a param must get the same copy.
 */
function copyParam(param: JsonObject, objects: readonly JsonObject[]): JsonObject {
  const readers = objects.filter((policy) => stringAt(policy, 'spec', 'paramKind', 'kind') === stringAt(param, 'kind'));
  const code = stringifyJson(readers.map((policy) => objectAt(policy, 'spec') ?? {}));
  const namedIn = (fields: JsonObject = {}): JsonObject =>
    Object.fromEntries(Object.entries(fields).filter(([name]) => code.includes(name)));

  const written = asWritten(param);
  const annotations = {
    ...objectAt(written, 'metadata', 'annotations'),
    ...namedIn(objectAt(param, 'metadata', 'annotations')),
  };
  const metadata = { ...objectAt(written, 'metadata'), ...namedIn(objectAt(param, 'metadata')) };
  const hasAnnotations = 'annotations' in metadata;
  return { ...written, ...namedIn(param), metadata: hasAnnotations ? { ...metadata, annotations } : metadata };
}

/** The API's own policies need no translation. They come with their bindings and params, and without what the API server has added. */
import { labelsOf, POLICY_GROUP, parseSelector, selectorMatches } from '#engine/kubernetes';
import { isList, type JsonObject, objectAt, objectsAt, stringAt } from '#engine/values';
import { type Entry, groupKind, leftOut } from './entry.ts';
import type { Input, Note } from './input.ts';
import { unique } from './kinds.ts';
import { compact } from './native.ts';

const POLICY = new RegExp(`^${POLICY_GROUP}/(?:Validating|Mutating)AdmissionPolicy$`);

export function isNativePolicy(document: Input): boolean {
  return POLICY.test(groupKind(document));
}

/** Who manages a policy, if it is not the team. Such a policy would come back after it is deleted. */
function managerOf(policy: JsonObject): string | undefined {
  const labels = labelsOf(policy);
  if (stringAt(policy, 'metadata', 'annotations', 'postern/digest') !== '') return 'postern';
  if ('addonmanager.kubernetes.io/mode' in labels || 'kubernetes.azure.com/managedby' in labels) return 'the platform';
  const [owner] = objectsAt(objectAt(policy, 'metadata'), 'ownerReferences');
  return owner && `${stringAt(owner, 'kind')} ${stringAt(owner, 'name')}`;
}

export function fromNativePolicy(source: Input, documents: readonly Input[]): readonly Entry[] {
  const { object, kind, name } = source.manifest;
  const skipped = (why: string): readonly Entry[] => [{ source, policies: [], notes: [`not imported: ${why}`] }];
  const manager = managerOf(object);
  if (manager === 'postern') return [];
  if (manager !== undefined) return skipped(`${manager} manages it`);
  const objects = documents.map(({ manifest }) => manifest.object);
  const bindings = objects.filter(
    (one) => stringAt(one, 'kind') === `${kind}Binding` && stringAt(one, 'spec', 'policyName') === name,
  );
  if (bindings.length === 0) return skipped('it has no binding, and so no effect');
  const rules = objectsAt(objectAt(object, 'spec', 'matchConstraints'), 'resourceRules');
  if (rules.some(({ apiGroups }) => isList(apiGroups) && apiGroups.includes(POLICY_GROUP)))
    return [
      leftOut(source, 'keep the original: the API server calls no webhook for policies and webhook configurations'),
    ];
  const notes: string[] = [];
  const params = bindings.flatMap((binding) => paramsOf(object, binding, objects, (text) => notes.push(text)));
  const inV1 = (one: JsonObject): JsonObject => ({ ...asWritten(one), apiVersion: `${POLICY_GROUP}/v1` });
  const policy = {
    name,
    policy: inV1(object),
    bindings: bindings.map(inV1),
    attestors: [],
    params: unique(params).map(asWritten),
  };
  return [{ source, policies: [policy], notes: unique(notes) }];
}

/** The params that go into the bundle. The others stay in the cluster, and the function reads them as facts. */
function paramsOf(
  policy: JsonObject,
  binding: JsonObject,
  objects: readonly JsonObject[],
  note: Note,
): readonly JsonObject[] {
  const [paramKind, paramRef] = [objectAt(policy, 'spec', 'paramKind'), objectAt(binding, 'spec', 'paramRef')];
  if (!paramKind || !paramRef) return [];
  const [kind, name, namespace] = [
    stringAt(paramKind, 'kind'),
    stringAt(paramRef, 'name'),
    stringAt(paramRef, 'namespace'),
  ];
  if (kind === 'Secret') {
    note('its params are Secrets, which stay in the cluster: set `secretParams: true` in postern.yaml');
    return [];
  }
  const selector = parseSelector(objectAt(paramRef, 'selector') ?? {});
  const found = objects.filter(
    (one) =>
      ['apiVersion', 'kind'].every((field) => stringAt(one, field) === stringAt(paramKind, field)) &&
      stringAt(one, 'metadata', 'namespace') === namespace &&
      (name === ''
        ? !('error' in selector) && selectorMatches(selector, labelsOf(one))
        : stringAt(one, 'metadata', 'name') === name),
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

function asWritten(object: JsonObject): JsonObject {
  const { name, namespace, labels } = objectAt(object, 'metadata') ?? {};
  const own = Object.entries(objectAt(object, 'metadata', 'annotations') ?? {}).filter(
    ([key]) => !TOOL_ANNOTATION.test(key),
  );
  const annotations = own.length > 0 ? Object.fromEntries(own) : undefined;
  const { status: _, ...rest } = object;
  return { ...rest, metadata: compact({ name, namespace, labels, annotations }) };
}

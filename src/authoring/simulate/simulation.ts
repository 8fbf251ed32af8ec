/** A cluster made of manifests. `postern check`, `postern test` and the playground all decide requests in one. */

import { PLUGIN_KINDS } from '#authoring/intake';
import { type AdmissionRequest, POLICY_GROUP } from '#engine/kubernetes';
import { type CompiledPolicies, type CompiledPolicy, clusterSelectorOf } from '#engine/policy';
import { editAt, groupBy, type Json, type JsonObject, own, stringAt, valueAt } from '#engine/values';
import { readRbac, type Snapshot } from '#runtime/facts';
import type { AssumedCluster } from './assumed-cluster.ts';
import { clusterKindsFor, type Kinds, typeOf } from './kinds.ts';
import { buildRequest, RequestError, storedObject } from './request.ts';

export interface Simulation {
  /** Its kinds, and the admission plugins that read its objects. */
  readonly kinds: Kinds;
  /** What policies can ask about it. `assumedCluster` answers from it. */
  readonly snapshot: AssumedCluster;
}

const RBAC = 'rbac.authorization.k8s.io/v1';

/** The kinds (`<apiVersion>/<kind>`) whose objects change the result for other objects; params are not listed. */
export const CONTEXT_KINDS = {
  definitions: ['apiextensions.k8s.io/v1/CustomResourceDefinition'],
  plugins: Object.values(PLUGIN_KINDS),
  namespaces: ['v1/Namespace'],
  access: ['ClusterRole', 'ClusterRoleBinding', 'Role', 'RoleBinding'].map((kind) => `${RBAC}/${kind}`),
} as const;

/** The cluster after `kubectl apply` of the manifests: of two with the same name the later counts, and a refused one is absent. */
export function simulate(compiled: Partial<CompiledPolicies>, manifests: readonly JsonObject[]): Simulation {
  const empty = { ...clusterKindsFor(compiled, manifests), onUnknownField: () => undefined };
  const byName = new Map<string, JsonObject>();
  for (const manifest of manifests) {
    // A param for a group of clusters is in the view of the bundle, or is for other clusters.
    const isLeftOut = clusterSelectorOf(manifest) !== undefined || isParamWithoutNamespace(manifest, compiled);
    const object = isLeftOut ? undefined : stored(manifest, empty);
    if (object) byName.set(`${placeOf(object)} ${stringAt(object, 'metadata', 'name')}`, object);
  }
  const [params, byPlace] = [groupBy(byName.values(), typeOf), groupBy(byName.values(), placeOf)];
  const namespaces = new Map((params.get('v1/Namespace') ?? []).map((one) => [stringAt(one, 'metadata', 'name'), one]));
  const droppedNamespaces = manifests
    .filter((manifest) => isMeantAsNamespace(manifest) && clusterSelectorOf(manifest) === undefined)
    .map((manifest) => stringAt(manifest, 'metadata', 'name'))
    .filter((name) => !namespaces.has(name));
  const rbac = rbacDocument(params);
  return {
    kinds: clusterKindsFor(compiled, manifests, (kind, namespace) => byPlace.get(`${kind} ${namespace}`) ?? []),
    snapshot: { namespaces, droppedNamespaces, params, ...(rbac && { rbac: readRbac(rbac) }) },
  };
}

/** Whether a manifest is a param that needs a namespace, and has none. The compiler warns that no policy finds it. */
export function isParamWithoutNamespace(
  manifest: JsonObject,
  { validating = [], mutating = [] }: Partial<CompiledPolicies>,
): boolean {
  const isItsParam = ({ paramKind }: CompiledPolicy): boolean =>
    paramKind?.resource?.namespaced === true && typeOf(manifest) === `${paramKind.apiVersion}/${paramKind.kind}`;
  return (
    stringAt(manifest, 'metadata', 'namespace') === '' && (validating.some(isItsParam) || mutating.some(isItsParam))
  );
}

export interface Submission {
  readonly request: AdmissionRequest;
  /** Changes the object as the API server does between the phases. Only for `admission`. */
  prepare?(object: JsonObject): JsonObject;
}

/**
 * The request for a test in the form of docs/guides/testing.md. An update keeps a generation that its `object` states.
 * Throws `InputError`, or `RequestError`.
 */
export function submit(test: JsonObject, kinds: Kinds): Submission {
  const request = buildRequest(test, kinds);
  const isManifest = own(test, 'request') === undefined && own<Json>(test, 'raw') !== true;
  const { operation, oldObject, subResource = '' } = request;
  if (isManifest && operation === 'CREATE') return { request, prepare: kinds.intake.prepare };
  if (!isManifest || operation !== 'UPDATE' || !oldObject) return { request };

  const generation = valueAt(test, 'object', 'metadata', 'generation') ?? undefined;
  const prepare = (object: JsonObject): JsonObject => {
    const updated = kinds.intake.prepareUpdate(object, oldObject, subResource);
    return generation === undefined
      ? updated
      : editAt(updated, ['metadata'], (metadata) => ({ ...metadata, generation }));
  };
  return { request, prepare };
}

function stored(manifest: JsonObject, kinds: Kinds): JsonObject | undefined {
  if (typeOf(manifest).startsWith(`${POLICY_GROUP}/`)) return manifest;
  try {
    return storedObject(manifest, stringAt(manifest, 'metadata', 'namespace') || 'default', kinds);
  } catch (error) {
    if (error instanceof RequestError) return undefined;
    throw error;
  }
}

/** Also true for one with a mistyped kind or version. The group of a custom resource has a dot. */
function isMeantAsNamespace(manifest: JsonObject): boolean {
  return /^[^.]*\/namespace$/i.test(typeOf(manifest));
}

function placeOf(object: JsonObject): string {
  return `${typeOf(object)} ${stringAt(object, 'metadata', 'namespace')}`;
}

/** The one built-in role that is the same in every cluster. */
const CLUSTER_ADMIN = {
  metadata: { name: 'cluster-admin' },
  rules: [
    { apiGroups: ['*'], resources: ['*'], verbs: ['*'] },
    { nonResourceURLs: ['*'], verbs: ['*'] },
  ],
};

/** Access follows from the roles and their bindings. Without any of them it is unknown. */
export function rbacDocument(objects: Snapshot['params']): JsonObject | undefined {
  if (!CONTEXT_KINDS.access.some((kind) => objects.has(kind))) return undefined;
  const all = (kind: string): readonly JsonObject[] => objects.get(`${RBAC}/${kind}`) ?? [];
  return {
    clusterroles: [CLUSTER_ADMIN, ...all('ClusterRole')],
    clusterrolebindings: all('ClusterRoleBinding'),
    roles: all('Role'),
    rolebindings: all('RoleBinding'),
  };
}

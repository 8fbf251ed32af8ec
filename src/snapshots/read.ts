/** Reads the facts of a scope from a cluster, and nothing else. */

import {
  type ClusterClient,
  hasCode,
  type Query,
  referenceOf,
  referenceText,
  SNAPSHOT_LIMITS,
  withoutManagedFields,
} from '#cluster-client';
import type { Provider } from '#compiler/webhook';
import { parseApiVersion } from '#engine/kubernetes';
import type { CompiledLookup } from '#engine/policy';
import { isObject, type JsonObject, own, stringAt } from '#engine/values';
import {
  type FactsScope,
  matchesAnySelector,
  NARROWING_KEY,
  OVERSIZED,
  oversizedEntry,
  type ParamScope,
  partOfLookup,
  projection,
  SEEN_NAMESPACES,
  toNameList,
  UNSERVED_KINDS,
  withOnlyAnnotations,
} from '#runtime/facts';

import { withAbsentNamespaces } from './named-namespaces.ts';
import { readLookups } from './read-lookups.ts';

export const RBAC_GROUP = 'rbac.authorization.k8s.io';
export const RBAC_RESOURCES = ['clusterroles', 'clusterrolebindings', 'roles', 'rolebindings'];

export interface ReadFacts {
  /** A snapshot (`#facts`) without its time. */
  readonly document: JsonObject;
  /** The `scope` of the document. */
  readonly read: FactsScope;
  /** What could not be read. The `scope` of the document lacks it, so that the rest can still be used. */
  readonly failures: readonly Error[];
}

type Lister = Pick<ClusterClient, 'list'>;

/** `named` says which namespaces of the scope the cluster has, as far as that is known. */
export async function readFacts(
  lister: Lister,
  scope: FactsScope,
  provider: Provider,
  named: ReadonlyMap<string, boolean | undefined> = new Map(),
): Promise<ReadFacts> {
  const client = withAbsentNamespaces(lister, named);
  const { narrowing } = scope;
  const failures = new Set<Error>();
  const list = (query: Query): Promise<readonly JsonObject[] | undefined> =>
    client.list(query).catch((error: Error) => void failures.add(error));

  const unserved = new Set<string>();
  const listParams = (param: ParamScope): Promise<readonly JsonObject[] | undefined> =>
    client.list(paramQuery(param)).catch((error: Error) => {
      if (!hasCode(error, 'not-served')) return void failures.add(error);
      unserved.add(`${param.apiVersion}/${param.kind}`);
      return [];
    });

  // Namespaces first: a param is absent only if it was looked for after its namespace was there.
  const namespaces = listsNamespaces(scope) ? await list({ resource: 'namespaces' }) : undefined;
  const [{ objects, oversized }, found, rbac] = await Promise.all([
    readLookups((lookup) => listLookup(client, lookup, scope), scope.lookups ?? [], failures),
    Promise.all(scope.params.map(listParams)),
    Promise.all(rbacQueries(scope).map(list)),
  ]);
  const params: Record<string, readonly JsonObject[]> = {};
  for (const [index, { apiVersion, kind }] of scope.params.entries()) {
    const key = `${apiVersion}/${kind}`;
    const narrowed = (found[index] ?? []).map((param) => withOnlyAnnotations(param, narrowing?.['params']));
    params[key] = distinct([...(params[key] ?? []), ...narrowed]);
  }
  if (oversized.length > 0) params[OVERSIZED] = oversized.map(oversizedEntry);
  if (unserved.size > 0) params[UNSERVED_KINDS] = toNameList(unserved);
  if (named.size > 0) params[SEEN_NAMESPACES] = toNameList([...named.keys()].filter((name) => named.get(name)));
  if (narrowing) params[NARROWING_KEY] = [{ metadata: { name: 'narrowing' }, narrowing }];

  const read = {
    namespaces: scope.namespaces && namespaces !== undefined,
    access: scope.access && !rbac.includes(undefined),
    params: scope.params.filter((_, index) => found[index]),
    ...(objects.size > 0 && { lookups: [...objects.keys()] }),
  };
  const roles = RBAC_RESOURCES.map((resource, index) => [resource, rbac[index]?.map(decisive)]);
  const created = (namespaces ?? []).map((one) =>
    ['name', 'creationTimestamp'].map((field) => stringAt(one, 'metadata', field)),
  );
  const cutNamespace = (namespace: JsonObject): JsonObject =>
    withOnlyAnnotations(withoutManagedFields(namespace), narrowing?.['namespaces']);
  const document = {
    ...(objects.size > 0 ? { facts: 3, objects: [...objects.values()] } : { facts: 2 }),
    scope: read,
    created: Object.fromEntries(created),
    ...(namespaces && read.namespaces ? { namespaces: namespaces.map(cutNamespace) } : {}),
    params,
    ...(read.access ? { rbac: { ...Object.fromEntries(roles), otherAuthorizers: provider !== 'self-managed' } } : {}),
  };
  return { document, read: { ...read, ...(narrowing && { narrowing }) }, failures: [...failures] };
}

/**
 * The objects of a look-up. There are none if the cluster serves the resource in no version. If it serves only another version,
 * objects may exist, and this rejects with the client's error.
 */
async function listLookup(client: Lister, lookup: CompiledLookup, scope: FactsScope): Promise<readonly JsonObject[]> {
  const query = lookupQuery(lookup, scope);
  try {
    return (await client.list(query)).filter((object) => matchesAnySelector(object, query.anySelector));
  } catch (error) {
    if (hasCode(error, 'not-served') && !(await isServed(client, lookup))) return [];
    throw error;
  }
}

/** Whether the cluster serves the resource of a look-up in any version. */
export async function isServed(client: Lister, lookup: CompiledLookup): Promise<boolean> {
  const { apiVersion, resource, namespace } = lookup;
  const group = parseApiVersion(apiVersion)?.group;
  if (!group) return true;
  // The name keeps the answer short.
  const query = { resource: `${resource}.${group}`, name: 'postern-probe', ...(namespace && { namespace }) };
  return client.list(query).then(
    () => true,
    (error: unknown) => !hasCode(error, 'not-served'),
  );
}

function lookupQuery(lookup: CompiledLookup, { narrowing }: FactsScope): Query {
  const { verb: _, fields: __, ...objects } = lookup;
  const anySelector = narrowing?.[partOfLookup(lookup)];
  // The API server cannot join selectors by "or". It can take a single one, and then sends far less.
  const selector = anySelector?.length === 1 ? anySelector[0] : undefined;
  return { ...paramQuery(objects), lookup, ...(anySelector && { anySelector }), ...(selector && { selector }) };
}

/** Drops from an object of a query what no snapshot holds. Throws `FactError` for a looked-up object that is too large. */
export function cutterFor({ resource, lookup, name, selector }: Query): (object: JsonObject) => JsonObject {
  if (lookup) return projection(lookup, { ...SNAPSHOT_LIMITS, length: Number.POSITIVE_INFINITY });
  // Params stay whole.
  if (name !== undefined || selector !== undefined) return (object) => object;
  return resource.endsWith(RBAC_GROUP) ? decisive : withoutManagedFields;
}

/** All that `readFacts` lists. */
export function queriesOf(scope: FactsScope): readonly Query[] {
  return [
    ...(listsNamespaces(scope) ? [{ resource: 'namespaces' }] : []),
    ...scope.params.map(paramQuery),
    ...(scope.lookups ?? []).map((lookup) => lookupQuery(lookup, scope)),
    ...rbacQueries(scope),
  ];
}

/** Params in the namespace of each request need the names of all namespaces. */
export function listsNamespaces({ namespaces, params }: FactsScope): boolean {
  return namespaces || params.some(({ namespaced, namespace }) => namespaced && namespace === undefined);
}

function paramQuery({ apiVersion, resource, kind: _, namespaced: __, ...which }: ParamScope): Query {
  const [group, version] = apiVersion.split('/');
  return { resource: version === undefined ? resource : `${resource}.${version}.${group}`, ...which };
}

function rbacQueries({ access }: FactsScope): readonly Query[] {
  return access ? RBAC_RESOURCES.map((resource) => ({ resource: `${resource}.${RBAC_GROUP}` })) : [];
}

function distinct(objects: readonly JsonObject[]): readonly JsonObject[] {
  return [...new Map(objects.map((one) => [referenceText(referenceOf(one)), one])).values()];
}

/** The fields of roles and bindings that decide. */
const DECISIVE = ['rules', 'roleRef', 'subjects'];

function decisive(object: JsonObject): JsonObject {
  const metadata = own(object, 'metadata');
  const { name = '', namespace } = isObject(metadata) ? metadata : {};
  return {
    metadata: { name, ...(namespace === undefined ? {} : { namespace }) },
    ...Object.fromEntries(
      DECISIVE.flatMap((key) => (own(object, key) === undefined ? [] : [[key, own(object, key) ?? null]])),
    ),
  };
}

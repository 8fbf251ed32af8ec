/**
 * Turns a scope into the lists to ask the API server for, and says what the snapshot keeps of each.
 *
 * A scope (`FactsScope`) names the facts that a cluster's policies read. Its `narrowing` limits what is kept of them:
 * for example, of a namespace's annotations only `team`. See `runtime/facts/narrowing.ts`.
 */
import { type Query, withoutManagedFields } from '#cluster-client';
import type { CompiledLookup } from '#engine/policy';
import { groupsOf, type JsonObject, objectAt } from '#engine/values';
import {
  type FactsScope,
  fieldsOfLookup,
  listsNamespaces,
  lookupSource,
  matchesAnySelector,
  NAMESPACES_SOURCE,
  type ParamScope,
  paramSource,
  RBAC_RESOURCES,
  RBAC_SOURCE,
  withOnlyAnnotations,
  withoutVolatileFields,
} from '#runtime/facts';
import { lookupQuery, paramQuery, rbacQuery, withOnlyAccessFields } from './queries.ts';

export type ScopeEntry =
  | { readonly kind: 'namespaces' }
  | { readonly kind: 'params'; readonly param: ParamScope }
  | { readonly kind: 'lookup'; readonly lookup: CompiledLookup }
  | { readonly kind: 'rbac'; readonly resource: string };

/** What the snapshot keeps of a list for one entry of its scope. */
export interface ListPart {
  /** The entry of the scope that this part serves. */
  readonly subject: ScopeEntry;
  /** The name of its source (`runtime/facts/sources.ts`). */
  readonly source: string;
  /** Reduces an object to the fields that are kept. Returns `undefined` for an object that is not kept at all. */
  cut(object: JsonObject): JsonObject | undefined;
}

/** One list to read from the API server, and the entries of the scope that it serves. */
export interface FactList {
  /**
   * Equal for two lists that keep the same fields of the same objects. A running mirror is reused by this id, with its
   * first `query` and `cut`. So the id must include each input of those two.
   */
  readonly id: string;
  readonly query: Query;
  /** More than one for look-ups that differ only in their fields. */
  readonly parts: readonly ListPart[];
}

/**
 * Returns the lists that a scope needs. That of the namespaces, if any, is first, which `directReader` relies on.
 *
 * An inventory can stand in for the API server, and finds a list by its exact query. So each query here must also come
 * from `queriesOf` or `sharedQueriesOf`, by which the sender fills the inventory. test/snapshots/lists.test.ts checks
 * that.
 */
export function listsOf(scope: FactsScope): readonly FactList[] {
  return [
    ...(listsNamespaces(scope) ? [namespaceList(scope)] : []),
    ...scope.params.map((param) => paramList(param, scope)),
    ...lookupLists(scope),
    ...(scope.access ? RBAC_RESOURCES.map(rbacList) : []),
  ];
}

/**
 * Returns the queries that serve several look-ups at once, with the fields of all. `listsOf` asks for these in place of
 * the look-ups' own queries, which `queriesOf` returns.
 */
export function sharedQueriesOf(scope: FactsScope): readonly Query[] {
  return lookupLists(scope)
    .filter(({ parts }) => parts.length > 1)
    .map(({ query }) => query);
}

/**
 * Builds the list of namespaces. If no policy reads them, it keeps only names and creation times: params in each
 * request's namespace need only to know which namespaces exist.
 */
function namespaceList({ namespaces, narrowing }: FactsScope): FactList {
  const annotations = narrowing?.['namespaces'];
  const fields = narrowing?.['namespaceFields'];
  const cut: ListPart['cut'] = namespaces
    ? (object) => withoutVolatileFields(withOnlyAnnotations(withoutManagedFields(object), annotations), fields)
    : nameAndAge;

  return {
    id: JSON.stringify([NAMESPACES_SOURCE, namespaces, annotations, fields]),
    query: { resource: 'namespaces' },
    parts: [{ subject: { kind: 'namespaces' }, source: NAMESPACES_SOURCE, cut }],
  };
}

function nameAndAge(namespace: JsonObject): JsonObject {
  const { name = '', creationTimestamp = '' } = objectAt(namespace, 'metadata') ?? {};
  return { metadata: { name, creationTimestamp } };
}

/** Builds the list of some params. Unlike namespaces, they keep `managedFields` if a policy reads that. */
function paramList(param: ParamScope, { narrowing }: FactsScope): FactList {
  const annotations = narrowing?.['params'];
  const fields = narrowing?.['paramFields'];
  const cut: ListPart['cut'] = (object) => withoutVolatileFields(withOnlyAnnotations(object, annotations), fields);

  return {
    id: JSON.stringify([param, annotations, fields]),
    query: paramQuery(param),
    parts: [{ subject: { kind: 'params', param }, source: paramSource(param), cut }],
  };
}

/** Builds the lists of the look-ups. Those that ask for the same objects share a list, with one part for each. */
function lookupLists(scope: FactsScope): readonly FactList[] {
  const groups = groupsOf(scope.lookups ?? [], ({ apiVersion, resource, namespace, name }) =>
    JSON.stringify([apiVersion, resource, namespace, name]),
  );

  return groups.map((lookups) => {
    const query = lookupQuery({ ...lookups[0], fields: lookups.flatMap(({ fields }) => fields) }, scope);
    return { id: JSON.stringify([query, lookups]), query, parts: lookups.map((lookup) => lookupPart(lookup, query)) };
  });
}

function lookupPart(lookup: CompiledLookup, { anySelector }: Query): ListPart {
  const project = fieldsOfLookup(lookup);
  return {
    subject: { kind: 'lookup', lookup },
    source: lookupSource(lookup),
    cut: (object) => (matchesAnySelector(object, anySelector) ? project(object) : undefined),
  };
}

/** Builds the list of one RBAC resource. It keeps only the fields that decide about access. */
function rbacList(resource: string): FactList {
  return {
    id: resource,
    query: rbacQuery(resource),
    parts: [{ subject: { kind: 'rbac', resource }, source: RBAC_SOURCE, cut: withOnlyAccessFields }],
  };
}

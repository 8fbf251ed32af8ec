/**
 * Builds the queries by which the facts of a scope are listed. `lists.ts` adds what a snapshot keeps of each list.
 * Inventories use these queries directly, and reduce the objects with `cutterFor`.
 */
import { type Query, SNAPSHOT_LIMITS, withoutManagedFields } from '#cluster-client';
import type { CompiledLookup } from '#engine/policy';
import { isObject, type JsonObject, own } from '#engine/values';
import {
  type FactsScope,
  listsNamespaces,
  type ParamScope,
  partOfLookup,
  projection,
  RBAC_GROUP,
  RBAC_RESOURCES,
} from '#runtime/facts';

/** Builds the query of a look-up, with the label selectors to which the scope narrows it. */
export function lookupQuery(lookup: CompiledLookup, { narrowing }: FactsScope): Query {
  const { verb: _, fields: __, ...objects } = lookup;
  const anySelector = narrowing?.[partOfLookup(lookup)];
  // The API server cannot join selectors by "or". It can take a single one, and then sends far less.
  const selector = anySelector?.length === 1 ? anySelector[0] : undefined;
  return { ...paramQuery(objects), lookup, ...(anySelector && { anySelector }), ...(selector && { selector }) };
}

/**
 * Returns a function that reduces an object of this query for an inventory. That function throws `FactError` for a
 * looked-up object that nests too deeply. Snapshots do not use it: they have `ListPart.cut`.
 */
export function cutterFor({ resource, lookup, name, selector }: Query): (object: JsonObject) => JsonObject {
  if (lookup) return projection(lookup, { ...SNAPSHOT_LIMITS, length: Number.POSITIVE_INFINITY });
  // A query with a name or a selector is for params, which stay whole.
  if (name !== undefined || selector !== undefined) return (object) => object;
  return resource.endsWith(RBAC_GROUP) ? withOnlyAccessFields : withoutManagedFields;
}

/**
 * Returns one query for each entry of the scope, also for look-ups that share a list in `lists.ts`.
 *
 * An inventory stores each list under the JSON of its query. A command, possibly of another release, finds it only by
 * an equal query from `lists.ts` (`fleet/operations/audit/inventory-reader.ts`).
 */
export function queriesOf(scope: FactsScope): readonly Query[] {
  return [
    ...(listsNamespaces(scope) ? [{ resource: 'namespaces' }] : []),
    ...scope.params.map(paramQuery),
    ...(scope.lookups ?? []).map((lookup) => lookupQuery(lookup, scope)),
    ...rbacQueries(scope),
  ];
}

/** Builds the query for params. Outside the core group the resource is fully qualified, as in `deployments.v1.apps`. */
export function paramQuery({ apiVersion, resource, kind: _, namespaced: __, ...filters }: ParamScope): Query {
  const [group, version] = apiVersion.split('/');
  return { resource: version === undefined ? resource : `${resource}.${version}.${group}`, ...filters };
}

function rbacQueries({ access }: FactsScope): readonly Query[] {
  return access ? RBAC_RESOURCES.map(rbacQuery) : [];
}

export function rbacQuery(resource: string): Query {
  return { resource: `${resource}.${RBAC_GROUP}` };
}

/** The fields of roles and bindings that decide who may do what. */
const ACCESS_FIELDS = ['rules', 'roleRef', 'subjects'];

/** Reduces a role or a binding to its name, its namespace and the fields that decide about access. */
export function withOnlyAccessFields(object: JsonObject): JsonObject {
  const metadata = own(object, 'metadata');
  const { name = '', namespace } = isObject(metadata) ? metadata : {};
  const presentFields = ACCESS_FIELDS.filter((key) => own(object, key) !== undefined);
  return {
    metadata: { name, ...(namespace === undefined ? {} : { namespace }) },
    ...Object.fromEntries(presentFields.map((key) => [key, own(object, key) ?? null])),
  };
}

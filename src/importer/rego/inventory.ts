/**
 * Translates `data.inventory`, Gatekeeper's cache of other objects, to the look-ups `resource.List` and
 * `resource.Find`. Its layout is:
 *
 *   data.inventory.namespace[<namespace>][<API version>][<kind>][<name>]
 *   data.inventory.cluster[<API version>][<kind>][<name>]
 *
 * A look-up needs a constant resource. Where the API version or the kind is not constant, the result has a branch for
 * each kind that Gatekeeper syncs. evaluate/terms.ts splits a reference into its keys, and calls this.
 */

import { apiVersionOf, BUILTIN_RESOURCES, parseApiVersion } from '#engine/kubernetes';
import { objectAt, objectsAt, order, stringAt } from '#engine/values';
import { documentsOf, type ImportInventory as Given } from '../entry.ts';
import { type NoteDifference, refuse } from '../input.ts';
import { call, literal, local, named, select, typed, unnamed } from '../ir/expr.ts';
import { and, buildComparison, concat } from '../ir/logic.ts';
import { loop } from '../ir/loops.ts';
import { type IrExpr, listType, requiredType, STRING, structType, type Type } from '../ir/types.ts';
import { resourcesFor } from '../kinds.ts';
import { builtinType, typeWithMetadata } from '../schemas.ts';
import {
  all,
  bind,
  binder,
  celName,
  type Flow,
  type FlowPrecision,
  loopVariable,
  mapLeaves,
  NO_SOLUTION,
  provided,
  single,
  when,
} from './flow/flow.ts';
import { readsLoopVariable } from './flow/measure.ts';
import { solutionExists } from './flow/tidy.ts';
import { asKind } from './values/access.ts';
import { regoEquals } from './values/equality.ts';
import { computed, fromJson, isConstant, type RegoValue, stringIn, type ValueEntry } from './values/value.ts';

interface VersionKind {
  readonly apiVersion: string;
  readonly kind: string;
}

export interface SyncedKinds {
  /** What Gatekeeper copies. Empty if no `Config` or `SyncSet` says so. */
  readonly synced: readonly VersionKind[];
  readonly given: Given;
  readonly note: NoteDifference;
}

/** Reads which kinds Gatekeeper syncs from its `Config` and `SyncSet` documents, sorted and without repeats. */
export function readSyncedKinds(given: Given, note: NoteDifference): SyncedKinds {
  const configs = documentsOf(given, 'config.gatekeeper.sh/Config').filter(
    ({ manifest }) => manifest.name === 'config',
  );

  const rows = [
    ...configs.flatMap((config) => config.at('spec', 'sync', 'syncOnly').items()),
    ...documentsOf(given, 'syncset.gatekeeper.sh/SyncSet').flatMap((set) => set.at('spec', 'gvks').items()),
  ].map((row) => ({
    apiVersion: apiVersionOf({ group: row.at('group').string(), version: row.at('version').string() }),
    kind: row.at('kind').string(),
  }));

  const distinct = new Map(rows.map((row) => [`${row.apiVersion} ${row.kind}`, row]));
  return { synced: [...distinct].sort(([a], [b]) => order(a, b)).map(([, row]) => row), given, note };
}

/** A key of a reference, or `undefined` for an unbound variable, which loops over all keys. */
export type InventoryStep = RegoValue | undefined;

export interface InventoryLookup {
  /** The key under which the value was found, for each step. The caller binds its variables to them. */
  readonly keys: readonly RegoValue[];
  readonly value: RegoValue;
}

/** How to go through the objects. */
interface LoopOptions {
  readonly precision: FlowPrecision;
  /** The author's name for one of them. */
  readonly variable?: string | undefined;
}

/** A kind that the cluster can have, with what a look-up needs. */
interface Listable extends VersionKind {
  readonly resource: string;
  readonly namespaced: boolean;
  readonly isCustom: boolean;
  readonly type: Type;
}

/**
 * Builds the flow of the objects that a reference finds. `steps` are the namespace (if `isNamespaced`), the API
 * version, the kind, and perhaps the name. Without that last step, the value is a map of all objects of the kind by
 * name, which is defined only if there is one. Throws `Unsupported`.
 */
export function inventoryObjects(
  inventory: SyncedKinds,
  isNamespaced: boolean,
  steps: readonly InventoryStep[],
  loopOptions: LoopOptions,
): Flow<InventoryLookup> {
  const [namespace, version, kind, ...nameSteps] = isNamespaced ? steps : [fromJson(''), ...steps];
  const fits = (step: InventoryStep, text: string): IrExpr => (step ? regoEquals(step, fromJson(text)) : literal(true));

  const branches = candidateKinds(inventory, stringIn(version), stringIn(kind)).map((candidate) =>
    provided(and(fits(version, candidate.apiVersion), fits(kind, candidate.kind)), () => {
      const target = listable(candidate, inventory);
      if (target?.namespaced !== isNamespaced) return NO_SOLUTION;

      if (target.resource === 'secrets') refuse('Secrets cannot be looked up');
      // The function would get the right to read each custom resource that Gatekeeper syncs, whether the rule is about
      // it or not.
      if (target.isCustom && kind && !isConstant(kind))
        refuse(
          `the request chooses the kind in \`data.inventory\`, which is only translated for built-in kinds: import it with a Config that lacks ${target.kind}`,
        );

      return nameSteps.length > 0
        ? eachObject(target, namespace, nameSteps[0], loopOptions)
        : objectsByName(target, namespace);
    }),
  );
  return all(branches);
}

/** Builds a solution for each object of a kind that has this namespace and name. */
function eachObject(
  target: Listable,
  namespace: InventoryStep,
  name: InventoryStep,
  options: LoopOptions,
): Flow<InventoryLookup> {
  return mapLeaves(objectsIn(target, namespace, name, options), (object) => ({
    keys: [...keysToKind(target, metadataField(object, 'namespace')), metadataField(object, 'name')],
    value: computed(object),
  }));
}

/** Builds the map of a kind's objects by name, under the test that there is one. */
function objectsByName(target: Listable, namespace: InventoryStep): Flow<InventoryLookup> {
  const objects = (name: InventoryStep): Flow<IrExpr> => objectsIn(target, namespace, name, { precision: 'members' });
  const entries = (): Flow<ValueEntry> =>
    mapLeaves(objects(undefined), (object) => ({ key: metadataField(object, 'name'), value: computed(object) }));
  const lookUp = (name: RegoValue): Flow<RegoValue> => mapLeaves(objects(name), computed);

  const value: RegoValue = { kind: 'collection', shape: 'object', entries, lookUp };
  return when(solutionExists(entries()), single({ keys: keysToKind(target, namespace ?? fromJson('')), value }));
}

/** Returns the keys that lead to a kind. Those of a cluster-scoped one have no namespace. */
function keysToKind({ namespaced, apiVersion, kind }: Listable, namespace: RegoValue): readonly RegoValue[] {
  return [...(namespaced ? [namespace] : []), fromJson(apiVersion), fromJson(kind)];
}

/** Like `objectsOf`, for a namespace that is still a step of the reference. */
function objectsIn(
  target: Listable,
  namespace: InventoryStep,
  name: InventoryStep,
  options: LoopOptions,
): Flow<IrExpr> {
  return bind(namespaceOf(namespace, target.namespaced), (where) => objectsOf(target, where, name, options));
}

/**
 * Builds the value of a part that holds several kinds: a namespace, or an API version of a namespace or of the cluster.
 * `keys` begin with `namespace` or `cluster`. The part is defined if it has an object, and can only be read by key.
 * Throws `Unsupported`.
 */
export function inventoryPart(inventory: SyncedKinds, keys: readonly RegoValue[]): Flow<RegoValue> {
  const [area, ...steps] = keys;
  const isNamespaced = stringIn(area) === 'namespace';
  const stepsToKind = isNamespaced ? 3 : 2;
  const objects = (wanted: readonly InventoryStep[]): Flow<RegoValue> =>
    mapLeaves(inventoryObjects(inventory, isNamespaced, wanted, { precision: 'members' }), ({ value }) => value);

  const value: RegoValue = {
    kind: 'collection',
    shape: 'object',
    inventoryKeys: keys,
    entries: () => refuse('a loop over `data.inventory` must go as far as the kind'),
    lookUp: (key) =>
      steps.length + 1 < stepsToKind ? inventoryPart(inventory, [...keys, key]) : objects([...steps, key]),
  };

  return when(solutionExists(objects(Array.from({ length: stepsToKind }, (_, index) => steps[index]))), single(value));
}

/** Returns the kinds that a reference can mean: the named one, or all synced ones if it does not name both parts. */
function candidateKinds(
  { synced, note }: SyncedKinds,
  apiVersion: string | undefined,
  kind: string | undefined,
): readonly VersionKind[] {
  if (apiVersion === undefined || kind === undefined) {
    if (synced.length === 0)
      refuse("the kinds in `data.inventory` are not known: give Gatekeeper's Config or SyncSet too, or use --context");
    return synced;
  }
  if (synced.length > 0 && !synced.some((row) => row.apiVersion === apiVersion && row.kind === kind))
    note(
      `Gatekeeper does not sync ${kind} (${apiVersion}), so its Rego found none; the policy finds those of the cluster`,
    );
  return [{ apiVersion, kind }];
}

/**
 * Finds the resource and the type of a kind. Returns `undefined` if the cluster cannot have such objects, and refuses a
 * kind of which that is not known.
 */
function listable({ apiVersion, kind }: VersionKind, { given }: SyncedKinds): Listable | undefined {
  const { group = '', version = '' } = parseApiVersion(apiVersion) ?? {};
  const builtin = BUILTIN_RESOURCES.find((row) => apiVersionOf(row) === apiVersion && row.kind === kind);
  const isDefined = given.definitions.some(
    (definition) =>
      stringAt(definition, 'spec', 'group') === group &&
      stringAt(definition, 'spec', 'names', 'kind') === kind &&
      objectsAt(objectAt(definition, 'spec'), 'versions').some((row) => stringAt(row, 'name') === version),
  );

  const [custom] = isDefined ? resourcesFor({ group, version, kind, subresource: '' }, given.definitions) : [];
  const row = builtin ? { ...builtin, type: builtinType(apiVersion, kind) } : custom;
  if (row) {
    const type = typeWithMetadata(row.type, row.namespaced ? ['name', 'namespace'] : ['name']);
    return { apiVersion, kind, resource: row.resource, namespaced: row.namespaced ?? false, isCustom: !builtin, type };
  }

  // Kubernetes has removed such a version, as `extensions/v1beta1` of Ingress.
  const isRemoved = group === 'extensions' || BUILTIN_RESOURCES.some((other) => other.group === group);
  if (isRemoved || given.isComplete) return undefined;

  return refuse(
    `the kind ${kind} (${apiVersion}) is not known: give its CustomResourceDefinition too, or use --context`,
  );
}

/**
 * Builds the namespace for a look-up, or `undefined` for all. An empty string finds nothing in the inventory, but would
 * list all namespaces in a look-up, so it gets a guard. A required `namespace` field needs none.
 */
function namespaceOf(step: InventoryStep, isNamespaced: boolean): Flow<IrExpr | undefined> {
  if (!step) return single(undefined);
  return bind(asKind(step, 'string'), (text) => {
    const isNamespace = unnamed(text).args[1]?.value === 'namespace' && text.type.isRequired;
    return isNamespaced && !isNamespace ? when(buildComparison(text, '!=', ''), single(text)) : single(text);
  });
}

function metadataField(object: IrExpr, name: string): RegoValue {
  const metadata = select(object, 'metadata', object.type.field?.('metadata'));
  return computed(select(metadata, name, metadata.type.field?.(name)));
}

/**
 * Builds the flow of the objects of one kind. With a namespace and a name that is `resource.Find`, and otherwise a loop
 * over `resource.List`. A look-up that reads no loop variable becomes a variable of the policy.
 */
function objectsOf(
  target: Listable,
  namespace: IrExpr | undefined,
  name: InventoryStep,
  { precision, variable }: LoopOptions,
): Flow<IrExpr> {
  const { apiVersion, resource, kind, type } = target;
  if (namespace && name)
    return bind(asKind(name, 'string'), (text) => {
      const found = call('resource.Find', { ...type, isNullable: true }, apiVersion, resource, namespace, text);
      const stored = readsLoopVariable(found) ? found : named(`stored${kind}`, found);
      return when(buildComparison(stored, '!=', null), single(typed(stored, type)));
    });

  const list = call(
    'resource.List',
    structType({ items: requiredType(listType(type)) }),
    apiVersion,
    resource,
    namespace ?? '',
  );

  const items = select(list, 'items', listType(type));
  const source = readsLoopVariable(items) ? items : named(celName(resource) ?? 'stored', items);
  const item = loopVariable(source, variable ?? 'other');
  const hasName = name ? regoEquals(metadataField(item, 'name'), name) : literal(true);

  return binder(
    { kind: 'each', source: precision === 'order' ? sortedByName(source, target) : source, item },
    when(hasName, single(item)),
  );
}

/**
 * Sorts objects as Rego goes through the inventory: by namespace, then by name. The key is `<namespace> <name>`, since
 * a space sorts before every character of a namespace.
 */
function sortedByName(objects: IrExpr, { namespaced, type }: Listable): IrExpr {
  const item = local('other', type);
  const field = (name: string): IrExpr => select(select(item, 'metadata'), name, STRING);

  const sortKey = namespaced ? concat(field('namespace'), ' ', field('name')) : field('name');
  return loop('sortBy', objects, [item], [sortKey], objects.type);
}

/**
 * Builds what `postern check -o yaml` prints: a manifest with the changes of the policies, and without the defaults of
 * the API server.
 *
 * The patch does not fit the manifest, because it is made for the object with defaults. For example, it adds
 * `/spec/tolerations/2` to a Pod whose manifest has no tolerations. So this is a three-way merge.
 */
import { align } from '#engine/jsonpatch/align.ts';
import { jsonEquals } from '#engine/jsonpatch/json-equality.ts';
import {
  editAt,
  isList,
  isObject,
  type Json,
  type JsonObject,
  objectsAt,
  own,
  parseJson,
  setOwn,
  stringAt,
  stringifyJson,
  unbounded,
  withMember,
} from '#engine/values';

export interface ManifestMutation {
  /** What the user wrote. */
  readonly manifest: JsonObject;
  /** The manifest with defaults, as the policies got it. */
  readonly before: JsonObject;
  readonly after: JsonObject;
}

export interface Defaulting {
  /** Returns the manifest with the API server's defaults, or `undefined` if the API server would refuse it. */
  withDefaults(manifest: JsonObject): JsonObject | undefined;
  /**
   * Every word in the mutations and variables of the mutating policies. A new field with such a name stays even if its
   * value is the default, because a policy may have set it on purpose.
   */
  readonly namedFields: ReadonlySet<string>;
}

/** The objects that the merge has made or taken from the policies, each with the names of its new fields. */
type NewFields = Map<Record<string, Json>, readonly string[]>;

/** Returns the manifest with the changes that the policies made between `before` and `after`. */
export function mutatedManifest({ manifest, before, after }: ManifestMutation, defaulting: Defaulting): JsonObject {
  const newFields: NewFields = new Map();
  const merged = mergeObjects(manifest, before, after, newFields);

  dropDefaults(merged, newFields, defaulting);
  return withMountedVolumes(merged, after);
}

/** Applies the changes from `before` to `after` to `written`. `undefined` stands for a value that is absent. */
function merge(
  written: Json | undefined,
  before: Json | undefined,
  after: Json | undefined,
  newFields: NewFields,
): Json | undefined {
  if (isEqual(before, after)) return written;
  if (isObject(after))
    return mergeObjects(isObject(written) ? written : {}, isObject(before) ? before : {}, after, newFields);
  if (isList(after)) return mergeLists(isList(written) ? written : [], isList(before) ? before : [], after, newFields);
  return after;
}

function mergeObjects(written: JsonObject, before: JsonObject, after: JsonObject, newFields: NewFields): JsonObject {
  const names = [...new Set([...Object.keys(written), ...Object.keys(after)])];
  const entries = names.flatMap((name) => {
    const value = merge(own(written, name), own(before, name), own(after, name), newFields);
    return value === undefined ? [] : [[name, value] as const];
  });

  const merged = Object.fromEntries(entries);
  const addedNames = Object.keys(merged).filter((name) => !Object.hasOwn(written, name));
  newFields.set(merged, addedNames);
  return merged;
}

/**
 * Like `merge`, for lists. Admission plugins only append, so an item of the manifest has the same index in `before`.
 */
function mergeLists(
  written: readonly Json[],
  before: readonly Json[],
  after: readonly Json[],
  newFields: NewFields,
): readonly Json[] {
  const items: (Json | undefined)[] = [];
  let index = 0;

  for (const step of align(before, after, unbounded())) {
    const writtenItem = step.kind === 'add' ? undefined : written[index++];
    if (step.kind === 'remove') continue;

    // An unchanged item stays as the user wrote it, or stays out if only a plugin added it. `step.same` means that the
    // item was edited and not replaced, so only its changes are merged in.
    if (step.kind === 'keep' || (step.kind === 'change' && isEqual(step.before, step.after))) items.push(writtenItem);
    else if (step.kind === 'change' && step.same && writtenItem !== undefined)
      items.push(merge(writtenItem, step.before, step.after, newFields));
    else items.push(merge(undefined, undefined, step.after, newFields));
  }
  return items.filter((item) => item !== undefined);
}

/**
 * Deletes from `merged`, in place, each new field that the API server would fill in anyway.
 * k8s: defaults are set again after each mutation, so an injected container has a `terminationMessagePath` that no
 * policy wrote.
 */
function dropDefaults(merged: JsonObject, newFields: NewFields, { withDefaults, namedFields }: Defaulting): void {
  // Defaulting can return parts of its argument, which the deletions below would change.
  const expected = withDefaults(parseJson(stringifyJson(merged)) as JsonObject);
  if (!expected) return;

  for (const [object, names] of newFields) {
    for (const name of names) {
      const value = object[name] ?? null;
      const hasFields = isObject(value) && Object.keys(value).length > 0;
      const isCandidate = !hasFields && !namedFields.has(name);

      // Try the manifest without the field, and put it back unless defaulting gives the same object. Fields that must
      // stay are deleted and set again too, so that all keep their order.
      delete object[name];
      if (!isCandidate || !isEqual(withDefaults(merged), expected)) setOwn(object, name, value);
    }
  }
}

/**
 * Adds the volumes of `after` that a container mounts but `merged` lacks. A policy can copy or change the mount of the
 * simulated token volume, and the Pod would be invalid without that volume.
 */
function withMountedVolumes(merged: JsonObject, after: JsonObject): JsonObject {
  const nameOf = (item: Json): string => stringAt(item, 'name');
  const containers = ['containers', 'initContainers'].flatMap((list) => objectsAt(merged, 'spec', list));
  const mounted = containers.flatMap((container) => objectsAt(container, 'volumeMounts')).map(nameOf);

  const volumes = objectsAt(merged, 'spec', 'volumes');
  const missing = objectsAt(after, 'spec', 'volumes').filter(
    (volume) => mounted.includes(nameOf(volume)) && !volumes.map(nameOf).includes(nameOf(volume)),
  );
  if (missing.length === 0) return merged;
  return editAt(merged, ['spec'], (spec) => withMember(spec, 'volumes', [...volumes, ...missing]));
}

function isEqual(left: Json | undefined, right: Json | undefined): boolean {
  return left === undefined || right === undefined ? left === right : jsonEquals(left, right, unbounded());
}

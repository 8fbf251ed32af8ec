/**
 * Finds the *footprint* of a mutating policy: the fields of the object that it can read and write. dependencies.ts
 * compares two footprints to decide whether the order of the policies matters. A footprint may list too much, but never
 * too little.
 *
 * A path is a list of steps, such as `['metadata', 'labels', 'team']`. A *parent* is a map on the way to a field.
 * Creating a parent is kept apart from writing, or all policies that add some label would depend on each other.
 */

import { deepestReads, knownPart, type Path, pathsOverlap } from '#compiler/compile/fields/paths.ts';
import { type Reads, readsOf } from '#compiler/compile/fields/reads.ts';
import { type FieldWrite, ITEM_STEP, withDefaultedWrites, writesOf } from '#compiler/compile/fields/writes.ts';
import {
  CONTROLLER_LABELS,
  type CompiledException,
  type CompiledPolicy,
  expressionsOf,
  namesPolicy,
  RESTORE_LABEL,
} from '#engine/policy';
import { memoFor } from '#engine/values';

export { pathsOverlap };

export interface Footprint {
  readonly reads: readonly Path[];
  readonly writes: readonly Path[];
  /**
   * Where the policy can create missing maps: the empty maps that its JSON patches add, and the fields that its apply
   * configurations write. Each is compared with another policy's `needs` by `pathsOverlap`, so it includes its parents.
   */
  readonly creates: readonly Path[];
  /** The maps that the policy does not create itself, but tests for or needs for a JSON patch to succeed. */
  readonly needs: readonly Path[];
}

/** The last steps of parents that no mutation has to make: every object has them, or they are items of a list. */
const GIVEN_PARENTS: readonly (string | undefined)[] = [undefined, 'metadata', 'spec', '*'];

/**
 * The fields that tell which workload an object belongs to. The labels lead from a Pod to its Deployment, and stand in
 * for the owner of an object that was restored from a backup.
 */
const OWNERSHIP_FIELDS: readonly Path[] = [
  ['metadata', 'generateName'],
  ['metadata', 'ownerReferences'],
  ...[...CONTROLLER_LABELS, RESTORE_LABEL].map((label) => ['metadata', 'labels', label]),
];

const footprints = memoFor<Footprint>();
const exceptionReads = memoFor<Pick<Footprint, 'reads' | 'needs'>>();

/**
 * Returns a policy's footprint. An exception acts as one more match condition, so the footprint includes what the
 * `exceptions` that name the policy read.
 */
export function footprintOf(policy: CompiledPolicy, exceptions: readonly CompiledException[] = []): Footprint {
  const ofPolicy = footprints(policy, '', () => findFootprint(policy));
  const ofExceptions = exceptions
    .filter((exception) => namesPolicy(exception, policy))
    .map((exception) => exceptionReads(exception, '', () => findExceptionReads(exception)));
  const all = [ofPolicy, ...ofExceptions];
  return { ...ofPolicy, reads: all.flatMap(({ reads }) => reads), needs: all.flatMap(({ needs }) => needs) };
}

/** Computes a policy's own footprint from the source of its expressions. */
function findFootprint(policy: CompiledPolicy): Footprint {
  const sources = expressionsOf({ ...policy, variables: [] }).map(({ source }) => source);
  const read = readsOf(sources, policy.variables, { withAllVariables: true });
  const writes = 'mutations' in policy ? writesOf(policy) : [];

  // An apply configuration writes values and creates their parents. A JSON patch does only one of the two.
  const appliedPaths = writes.filter(({ patch }) => !patch).map(upToList);
  const patches = writes.filter(({ patch }) => patch);
  const createdParents = patches.filter(createsParent).map(({ path }) => path);
  const patchedPaths = patches.filter((write) => !createsParent(write)).map(({ path }) => path);

  // A map that the policy creates and does not fill is a result in itself, so it counts as a write.
  const leftEmpty = createdParents.filter((parent) => !pathsOverlap([parent], patchedPaths));
  const isNeeded = (parent: Path): boolean =>
    !GIVEN_PARENTS.includes(parent.at(-1)) && !createdParents.map(String).includes(String(parent));

  // Testing a parent only in order to create it is not a read. In a match condition the test decides whether the
  // whole policy runs, so there it is one.
  const conditions = policy.matchConditions.map(({ expression }) => expression.source);
  const matchReads = readFields(readsOf(conditions, policy.variables), []).map(String);
  const onlyCreated = createdParents.filter((parent) => !matchReads.includes(String(parent)));

  return {
    reads: readFields(read, onlyCreated),
    // A write to `limits` also counts for `requests`, which the API server fills in from them.
    writes: [...appliedPaths, ...patchedPaths, ...leftEmpty].flatMap(withDefaultedWrites),
    creates: [...appliedPaths, ...createdParents],
    needs: [...patches.map(({ path }) => path.slice(0, -1)), ...testedParents(read)].filter(isNeeded),
  };
}

/**
 * Finds what an exception reads: the fields in its match conditions and, if it names objects, the metadata that tells
 * which workload an object belongs to.
 *
 * The matching itself is in engine/policy/matching/exceptions.ts.
 */
function findExceptionReads({ objects, matchConditions = [] }: CompiledException): Pick<Footprint, 'reads' | 'needs'> {
  const read = readsOf(matchConditions.map(({ expression }) => expression.source));
  const naming = objects ? OWNERSHIP_FIELDS : [];
  return { reads: [...readFields(read, []), ...naming], needs: testedParents(read) };
}

/**
 * Whether a write only adds an empty map, as in `has(object.metadata.labels) ? [] : [add {}]`. Two policies can do that
 * in any order.
 */
function createsParent({ effect, value }: FieldWrite): boolean {
  return effect === 'create' && value?.kind === 'map' && value.entries.length === 0;
}

/**
 * Cuts the path of a write at its first list. A merge into a list counts as a write of all of it, because it can add
 * items and reorder them.
 */
function upToList({ path, steps }: FieldWrite): Path {
  return steps.includes(ITEM_STEP) ? path.slice(0, steps.indexOf(ITEM_STEP)) : path;
}

/**
 * Lists the fields that are read. It leaves out those that are only passed on the way to another, or tested in order to
 * create one of `parents`.
 */
function readFields({ paths }: Reads, parents: readonly Path[]): readonly Path[] {
  const created = parents.map(String);
  return deepestReads(paths)
    .filter((path) => !created.includes(String(path)))
    .map(knownPart);
}

/**
 * Lists the parents that are tested on the way to a field, which `readFields` leaves out. Creating such a parent can
 * change `has(a.b) && !has(a.b.c)`.
 */
function testedParents({ paths, tested }: Reads): readonly Path[] {
  const passed = new Set(paths.map((path) => String(path.slice(0, -1))));
  return tested.filter((path) => passed.has(String(path)) && !GIVEN_PARENTS.includes(path.at(-1)));
}

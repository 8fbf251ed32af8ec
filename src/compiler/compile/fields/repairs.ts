/** Whether a mutation can make an object pass a validation that it would fail without it. */

import type { NamedRule } from '#engine/kubernetes';
import {
  type CompiledMutatingPolicy,
  type CompiledPolicy,
  type CompiledValidatingPolicy,
  checkOf,
  expressionsOf,
} from '#engine/policy';
import { isList, isObject, type Json, type JsonObject, memoFor, own, valueAt } from '#engine/values';
import { commonRule, EVERYTHING } from '#engine/webhook';
import { canPassWithParents } from './new-parents.ts';
import { ANY_STEPS, isAlong, knownPart, type Path, pathsOverlap } from './paths.ts';
import { type KnownParams, type Reads, readsOf } from './reads.ts';
import { canPassAfter, type FieldEdit } from './trends.ts';
import { type FieldWrite, type NamedItem, pathOfSteps, withDefaultedWrites, writesOf } from './writes.ts';

/** What is known of one denial. */
export interface KnownDenial {
  /** The name of the check that has failed. Without it, all checks of the validation count. */
  readonly check?: string | undefined;
  readonly isCreation: boolean;
  /** The denied object. A write into the container `app` changes nothing in a Pod that has none of that name. */
  readonly object?: JsonObject | null | undefined;
}

/** A field that a write changes, and how. */
interface Change extends Pick<FieldWrite, 'path' | 'effect' | 'namedItems' | 'missing'> {
  readonly canRemove: boolean;
  /** Whether the maps on the way to the field can be new. `replace` needs the field itself. */
  readonly makesParents: boolean;
}

/** What controllers create from the template in a workload. */
const FROM_TEMPLATES: NamedRule = { ...EVERYTHING, operations: ['CREATE'], resources: ['pods', 'replicasets', 'jobs'] };

const METADATA_MAPS: readonly string[] = ['labels', 'annotations'];

/** By the variables of a policy, which its copies for single bindings share. */
const cachedReads = memoFor<Reads>();
const cachedChanges = memoFor<readonly Change[]>();

/**
 * The fields through which `mutation` can repair a violation of `validation`; empty if there is none. For a mirror of
 * images and a list of allowed registries, that is `[['spec', 'containers', '*', 'image'], …]`.
 *
 * A field counts if the mutation can write it, and a check, a match condition or an object selector of the validation
 * reads it. Messages do not count, nor does a new item in a list whose items must all comply. What cannot be followed
 * counts as a whole, so a field can be named in vain. The paths are those in the object that the mutation gets.
 *
 * The policies' resource rules must meet, if only in the Pods of a mutated workload. Their bindings' rules, namespace
 * selectors and actions are left to the caller. Without `denial`, the answer is for creations if both policies get
 * any, and otherwise for updates. With `params`, the answer holds only for those.
 */
export function repairableFields(
  mutation: CompiledMutatingPolicy,
  validation: CompiledValidatingPolicy,
  denial?: KnownDenial,
  params?: Readonly<Record<'mutation' | 'validation', KnownParams>>,
): readonly Path[] {
  const validated = validation.matchConstraints?.resourceRules ?? [];
  const { check, isCreation, object } = denial ?? {
    isCreation: [validated, mutation.matchConstraints?.resourceRules ?? []].every((rules) =>
      meet(rules, [{ ...EVERYTHING, operations: ['CREATE'] }]),
    ),
  };

  // An update also has what the mutation did to the object when it was created.
  const mutated = (mutation.matchConstraints?.resourceRules ?? []).map((rule) => ({ ...rule, operations: ['*'] }));
  const [isSameObject, isDependent] = [meet(mutated, validated), meet(validated, [FROM_TEMPLATES])];
  const formsOf = (change: Change): readonly Change[] => [
    ...(isSameObject ? [change] : []),
    ...(isDependent ? inDependents(change) : []),
  ];

  const changes = changesOf(mutation, params?.mutation).filter((change) => formsOf(change).length > 0);
  if (changes.length === 0) return [];

  const checks = validation.validations.filter((candidate) => check === undefined || checkOf(candidate) === check);
  const checkReads = checks.map(({ expression }) =>
    policyReads(validation, [expression.source], isCreation, params?.validation),
  );
  const matchReads = matchReadsOf(validation, isCreation);
  const matchPaths = deepestPaths(matchReads);

  // A denial that was seen stands, unless the mutation names the label that exempts, or the check is one such as `false`,
  // which leaves the decision to the match conditions. An answer for all objects must count any label.
  const countsAnyLabel = !denial || checkReads.some(({ paths }) => paths.length === 0);
  const canEndError = ({ path, makesParents, canRemove }: Change): boolean =>
    makesParents &&
    !canRemove &&
    !(object && valueAt(object, ...path.slice(0, -1))) &&
    [...checkReads, matchReads].some((reads) => canPassWithParents(reads, path, reads !== matchReads));
  const canExempt = (change: Change): boolean =>
    (countsAnyLabel || isNamedField(change)) &&
    (change.effect === 'create'
      ? matchReads.deepest.some((read) => isChanged(read, change))
      : pathsOverlap([change.path], matchPaths));
  const repairs = (change: Change): boolean =>
    checkReads.some((reads) => canSatisfy(change, reads, object)) || canExempt(change) || canEndError(change);

  const paths = changes.filter((change) => formsOf(change).some(repairs)).map(({ path }) => path);
  return [...new Map(paths.map((path) => [String(path), path])).values()];
}

/** Whether `reader` can act otherwise after `writer` has changed a field that the object had, or could have had. */
export function canTrigger(
  writer: CompiledMutatingPolicy,
  reader: CompiledMutatingPolicy,
  isCreation: boolean,
): boolean {
  const sources = expressionsOf({ ...reader, variables: [] }).map(({ source }) => source);
  const allPaths = deepestPaths(policyReads(reader, sources, isCreation));
  const matchPaths = deepestPaths(matchReadsOf(reader, isCreation));

  return changesOf(writer)
    .flatMap((change) => [change, ...inDependents(change)])
    .filter(({ effect }) => effect !== 'append')
    .some((change) => pathsOverlap([change.path], isNamedField(change) ? [...matchPaths, ...allPaths] : matchPaths));
}

function meet(rules: readonly NamedRule[], others: readonly NamedRule[]): boolean {
  return rules.some((rule) => others.some((other) => commonRule(rule, other) !== undefined));
}

function changesOf(mutation: CompiledMutatingPolicy, params?: KnownParams): readonly Change[] {
  const writes = writesOf(mutation, params);
  return cachedChanges(writes, '', () => listChanges(writes));
}

function listChanges(writes: readonly FieldWrite[]): readonly Change[] {
  return writes.flatMap(({ path, effect, leaves, namedItems, missing, patch }): readonly Change[] => {
    const canRemove = ['remove', 'move', '*'].includes(patch?.op ?? '');
    const change: Change = { path, effect, namedItems, missing, canRemove, makesParents: patch?.op !== 'replace' };
    if (effect === 'read') return [];
    if (effect === 'append') return [change, ...inPodResources(change, leaves)];

    const members = (effect === 'create' ? leaves.map(pathOfSteps) : [])
      .filter((leaf) => leaf.length > path.length)
      .map((leaf): Change => ({ ...change, path: leaf, effect: 'set', makesParents: true }));
    const defaulted = [change, ...members]
      .flatMap((written) => withDefaultedWrites(written.path).slice(1))
      .map((field): Change => ({ ...change, path: field, effect: 'set', missing: undefined, makesParents: true }));
    return [change, ...members, ...defaulted, ...inPodResources(change, leaves)];
  });
}

/** k8s: a Pod that has limits of its own gets the sum of its containers' requests as its own, also after a mutation. */
function inPodResources(change: Change, leaves: readonly Path[]): readonly Change[] {
  const lists = [
    ['spec', 'containers'],
    ['spec', 'initContainers'],
  ];
  const writesResources = [change.path, ...leaves].some((path) => path[3] === 'resources');
  if (!writesResources || !pathsOverlap([change.path], lists)) return [];

  const path = ['spec', 'resources', 'requests'];
  return [{ path, effect: 'set', namedItems: [], canRemove: false, makesParents: true }];
}

/** A change of a workload's template as it shows in the Job and the Pods that are made from it. */
function inDependents(change: Change): readonly Change[] {
  const { path, namedItems, missing } = change;
  const isInTemplate = ['template', 'jobTemplate'].some((template) => pathsOverlap([path], [['spec', template]]));
  if (!isInTemplate) return [];

  const inner = {
    ...change,
    path: path.slice(2),
    missing: missing && missing.length > 2 ? missing.slice(2) : undefined,
    namedItems: namedItems.map((item) => ({ ...item, path: item.path.slice(2) })),
  };
  return inner.path.length > 0 ? [inner, ...inDependents(inner)] : [inner];
}

function canSatisfy(change: Change, reads: Reads, object: KnownDenial['object']): boolean {
  if (!reads.deepest.some((read) => isChanged(read, change))) return false;

  // Then the item is new, and the `append` of the same mutation stands for it.
  if (object && !change.namedItems.every((item) => hasItem(object, item.path, item.names))) return false;

  return change.canRemove || canPassAfter(reads, editOf(change));
}

function editOf(change: Change): FieldEdit {
  const { path, effect, missing, makesParents } = change;
  if (effect === 'append') return { kind: 'item', path: path.slice(0, path.lastIndexOf('*') + 1), makesParents };
  if (missing) return { kind: 'field', path: missing, makesParents };
  return { kind: 'value', path, makesParents };
}

/** A `read` that does not end with `**` only asks whether the field is there, or for a scalar. */
function isChanged(read: Path, { path, effect, makesParents }: Change): boolean {
  const known = knownPart(read);
  if (!isAlong(path, known)) return false;

  // An empty map has none of the fields below it.
  if (known.length > path.length) return effect !== 'create';
  return makesParents || read.at(-1) === ANY_STEPS || read.length === path.length;
}

function hasItem(value: Json | undefined, [step, ...rest]: Path, names: NamedItem['names']): boolean {
  if (step === undefined) return isObject(value) && names.some((name) => own(value, 'name') === name);
  if (isList(value)) return value.some((item) => hasItem(item, rest, names));
  if (!isObject(value)) return false;

  const members = step === '*' ? Object.values(value) : [own(value, step)];
  return members.some((member) => hasItem(member, rest, names));
}

/** Whether it is more than some label or annotation whose key is computed. */
function isNamedField({ path, effect }: Change): boolean {
  const [last = ''] = path.filter((step) => step !== '*').slice(-1);
  return effect !== 'create' && !METADATA_MAPS.includes(last);
}

function deepestPaths({ deepest }: Reads): readonly Path[] {
  return deepest.map(knownPart);
}

/** What the match conditions and the object selectors of a policy read. */
function matchReadsOf(policy: CompiledPolicy, isCreation: boolean): Reads {
  const matches = [policy.matchConstraints, ...policy.bindings.map(({ matchResources }) => matchResources)];
  const labels = matches.flatMap((match) => {
    const { matchLabels = {}, matchExpressions = [] } = match?.objectSelector ?? {};
    return [...Object.keys(matchLabels), ...matchExpressions.map(({ key }) => key)];
  });

  const selectors = labels.map((label) => `object.metadata.labels['${label}']`);
  const conditions = policy.matchConditions.map(({ expression }) => expression.source);
  return policyReads(policy, [...conditions, ...selectors], isCreation);
}

function policyReads(
  policy: CompiledPolicy,
  sources: readonly string[],
  isCreation: boolean,
  params?: KnownParams,
): Reads {
  return cachedReads(policy.variables, JSON.stringify([sources, isCreation, params]), () =>
    readsOf(sources, policy.variables, { isCreation, params }),
  );
}

/**
 * Finds mutators that each equal their imported policy, but not when they run together.
 *
 * Gatekeeper runs all mutators in the order of kind and name, again and again until nothing changes, and the API server
 * sees only the result. Native policies run at most twice, and after each one the API server drops zero values and
 * fills in defaults. A policy is named `<kind>-<name>`, so comparing the names here gives the order in which they run.
 */

import { isDeepStrictEqual } from 'node:util';
import { order } from '#engine/values';
import { type ImportEntry, leftOut } from '../entry.ts';
import type { Input } from '../input.ts';
import { hasWildcard } from '../ir/strings.ts';
import { type ImportedMutation, mutationsOf } from '../kyverno/mutate/defaulting.ts';
import { isMutatingPolicy } from '../native.ts';
import { type LocationSegment, type LocationWalk, parseLocation, pathTestsOf } from './location.ts';
import { appliedKinds, selectedLabels } from './mutator.ts';
import { isDropped } from './stored-value.ts';

interface Mutator extends ImportedMutation, Pick<LocationWalk, 'segments' | 'tests'> {
  readonly name: string;
  readonly spec: Input;
  /** How many of its segments must exist before it changes anything. It creates the later ones itself. */
  readonly needed: number;
}

function mutatorOf(mutation: ImportedMutation): Mutator {
  const spec = mutation.entry.source.at('spec');
  const segments = parseLocation(spec.at('location'));
  const tests = pathTestsOf(spec.at('parameters', 'pathTests'), segments);
  const prunes = spec.at('parameters', 'operation').value === 'prune';
  const needed = 1 + segments.findLastIndex(({ key }, index) => prunes || key === null || tests.get(index));
  return { ...mutation, name: mutation.policy.name, spec, segments, tests, needed };
}

/** Whether two different mutators can apply to one object. In doubt they can. */
function mayMeet(a: Mutator, b: Mutator): boolean {
  const first = a.spec.at('match');
  const second = b.spec.at('match');

  const here = first.at('namespaces').strings();
  const there = second.at('namespaces').strings();
  const areApart =
    here.length > 0 &&
    there.length > 0 &&
    ![...here, ...there].some(hasWildcard) &&
    !here.some((name) => there.includes(name));
  const wantOtherLabels = ['labelSelector', 'namespaceSelector'].some((selector) =>
    first
      .at(selector, 'matchLabels')
      .entries()
      .some(([key, { value }]) => (second.at(selector, 'matchLabels', key).value ?? value) !== value),
  );
  const resources = [...a.resources, ...b.resources];
  const shareKind = resources.includes('*') || a.resources.some((name) => b.resources.includes(name));
  return a !== b && shareKind && !areApart && !wantOtherLabels;
}

/** Whether one path can begin with the other. */
function overlap(a: readonly LocationSegment[], b: readonly LocationSegment[]): boolean {
  return a.every(({ field, key }, index) => {
    const other = b[index];
    return !other || (other.field === field && (key === null || other.key === null || key === other.key));
  });
}

/** Whether a mutator adds a label that the selector reads. */
function addsLabelOf({ segments }: Mutator, selector: Input): boolean {
  const [root, section, label = ''] = segments.map(({ field }) => field);
  return root === 'metadata' && section === 'labels' && selectedLabels(selector).includes(label);
}

/** Whether `writer` can add the label, the item or the field that `reader` waits for. */
function enables(writer: Mutator, reader: Mutator): boolean {
  if (addsLabelOf(writer, reader.spec.at('match', 'labelSelector'))) return true;
  const wanted = reader.segments.slice(0, reader.needed);
  return writer.needed < reader.needed && overlap(wanted, writer.segments);
}

/** Whether a mutator can add a container. Only that gives `imagePullPolicy` a default. */
function addsContainer({ defaults }: Mutator): boolean {
  return defaults.includes('imagePullPolicy');
}

function endsIn({ segments }: Mutator, field: string): boolean {
  return segments.at(-1)?.field === field;
}

/** Whether a mutator changes a value that is there, because it has no `MustNotExist` test. */
function overwrites({ tests }: Mutator): boolean {
  return ![...tests.values()].includes(false);
}

/**
 * Returns why the policy of `mutator` acts differently beside `other`, or `undefined` if it does not. `all` are all
 * mutators.
 */
type Conflict = (mutator: Mutator, other: Mutator, all: readonly Mutator[]) => string | undefined;

/** `mutator` has a path test for a field that gets a default after `other` has run. */
const findsDefault: Conflict = (mutator, other, all) => {
  const tested = mutator.segments.slice(0, 1 + Math.max(-1, ...mutator.tests.keys())).map(({ field }) => field);
  const field = other.defaults.find((name) => tested.includes(name));
  if (field === undefined) return undefined;

  const reason = `it tests for \`${field}\`, which the API server fills in after ${other.name}, and Gatekeeper does not`;
  // Coming first only helps with a default for what is there already.
  const isOfExisting = ['requests', 'hostPort'].includes(field);
  const addsContainerLater = (adder: Mutator): boolean =>
    addsContainer(adder) && mayMeet(adder, mutator) && (adder.name > mutator.name || isLate(adder, all));
  if (!isOfExisting || all.some(addsContainerLater)) return reason;
  return other.name < mutator.name ? `${reason}: give it a name that sorts before that one` : undefined;
};

/** `mutator` has a path test for a field that `other` sets to a value such as `false`, which the API server drops. */
const missesZeroValue: Conflict = (mutator, other) => {
  const { value } = other.spec.at('parameters', 'assign', 'value');
  const { length } = other.segments;
  const isTested = mutator.tests.has(length - 1) && overlap(mutator.segments, other.segments);
  const kinds = isTested && value !== null ? other.spec.at('applyTo').items().flatMap(appliedKinds) : [];
  return kinds.some((kind) => isDropped(kind, other.segments, value))
    ? `it tests for a field that ${other.name} sets to a zero value, which the API server drops, and Gatekeeper does not`
    : undefined;
};

/** `mutator` replaces a limit that `other` has set, after the API server has made that the default of `requests`. */
const keepsOldRequests: Conflict = (mutator, other, all) => {
  const [assigned, otherAssigned] = [mutator, other].map(({ spec }) => spec.at('parameters', 'assign').value);
  const setLimits = [mutator, other].every(({ defaults }) => defaults.includes('requests'));
  const canFollow = other.name < mutator.name || isLate(mutator, all);

  return setLimits &&
    canFollow &&
    overwrites(mutator) &&
    overlap(mutator.segments, other.segments) &&
    !isDeepStrictEqual(assigned, otherAssigned)
    ? `it replaces a limit that ${other.name} sets, and the API server has copied that to \`requests\` by then: let their \`match\` exclude each other`
    : undefined;
};

/**
 * Whether an image has the tag `latest`, or neither a tag nor a digest. The default of `imagePullPolicy` depends on
 * that.
 */
function isLatest(image: string): boolean {
  return !/@|:(?!latest$)[^/]*$/.test(image);
}

/** `mutator` adds a container, and `other` changes its tag so that it should have had another `imagePullPolicy`. */
const keepsOldPullPolicy: Conflict = (mutator, other) => {
  const [, image] = /"image": "([^"]*)"/.exec(mutator.cel) ?? [];
  const parameters = other.spec.at('parameters');
  const changed = parameters.at('assignTag').value ?? parameters.at('assign', 'value').value;
  if (image === undefined || mutator.cel.includes('imagePullPolicy') || typeof changed !== 'string') return undefined;

  const isReplaced = endsIn(other, 'image') && overwrites(other) && overlap(mutator.segments, other.segments);
  return isReplaced && isLatest(image) !== isLatest(changed)
    ? `it can add a container, whose \`imagePullPolicy\` the API server derives before ${other.name} changes the tag: set that field too, or add a \`MustExist\` test`
    : undefined;
};

function matchesNamespaces({ resources, spec }: Mutator): boolean {
  return (
    resources.some((name) => ['*', 'namespaces'].includes(name)) && spec.at('match', 'scope').value !== 'Namespaced'
  );
}

/** `mutator` selects Namespaces by a label that `other` adds to them. */
const missesNamespaceLabel: Conflict = (mutator, other) =>
  [mutator, other].every(matchesNamespaces) && addsLabelOf(other, mutator.spec.at('match', 'namespaceSelector'))
    ? `its \`namespaceSelector\` reads a label that ${other.name} adds to a Namespace, and a native selector does not see that: set \`scope: Namespaced\` if it is not meant for Namespaces`
    : undefined;

/**
 * Whether a mutator may take effect only in the second run, because one that enables it comes after it, or is late
 * itself.
 */
function isLate(mutator: Mutator, all: readonly Mutator[]): boolean {
  const waiting = new Set([mutator]);
  // A Set's iterator also visits what is added meanwhile.
  for (const reader of waiting)
    for (const writer of all.filter((other) => mayMeet(other, reader) && enables(other, reader))) {
      if (writer.name > reader.name) return true;
      waiting.add(writer);
    }
  return false;
}

/** `mutator` waits for `other`, which comes after it and takes effect only in the second run. */
const needsThirdRun: Conflict = (mutator, other, all) =>
  other.name > mutator.name && enables(other, mutator) && isLate(other, all)
    ? `it waits for ${other.name}, which waits for another mutator, and native policies run only twice: give it a name that sorts after that one`
    : undefined;

const CONFLICTS = [
  findsDefault,
  missesZeroValue,
  keepsOldRequests,
  keepsOldPullPolicy,
  missesNamespaceLabel,
  needsThirdRun,
];

/** Leaves out each mutator whose policy would change an object in another way beside the others. */
export function withInterplayChecked(entries: readonly ImportEntry[]): readonly ImportEntry[] {
  const mutators = entries
    .filter(({ source }) => source.manifest.apiVersion.startsWith('mutations.gatekeeper.sh/'))
    .flatMap((entry) => entry.policies.filter(isMutatingPolicy).flatMap((policy) => mutationsOf(entry, policy)))
    .map(mutatorOf)
    .sort((a, b) => order(a.name, b.name));
  return entries.map((entry) => {
    const mutator = mutators.find((candidate) => candidate.entry === entry);
    if (!mutator) return entry;

    const others = mutators.filter((other) => mayMeet(mutator, other));
    const [reason] = others.flatMap((other) =>
      CONFLICTS.flatMap((conflict) => conflict(mutator, other, mutators) ?? []),
    );
    return reason === undefined ? entry : { ...entry, ...leftOut(entry.source, reason) };
  });
}

/** The fields of an object that a mutating policy can read and write. What cannot be followed counts as a whole. */
import { FieldsRead } from '#compiler/compile/lookups/fields-read.ts';
import { PossibleKeys } from '#compiler/compile/lookups/possible-keys.ts';
import { children, type Expr, parse } from '#engine/cel';
import { unescapeToken } from '#engine/jsonpatch';
import { type CompiledException, type CompiledExpression, expressionsOf, namesPolicy } from '#engine/policy';
import { memoFor } from '#engine/values';
import type { BoundPolicy } from '#engine/webhook';

/** A field with all that is below it. `*` stands for any key or index, and the empty path for the whole object. */
export type Path = readonly string[];

export interface Footprint {
  readonly reads: readonly Path[];
  readonly writes: readonly Path[];
  /** The maps on the way to these are made if they are missing. */
  readonly creates: readonly Path[];
  /** The maps whose presence is tested or without which a JSON patch fails, and which the policy does not make itself. */
  readonly needs: readonly Path[];
}

const WHOLE_OBJECT: Footprint = { reads: [[]], writes: [[]], creates: [], needs: [] };
/** The last steps of parents that no mutation has to make: every object has them, or they are items of a list. */
const GIVEN_PARENTS: readonly (string | undefined)[] = [undefined, 'metadata', 'spec', '*'];
/** In a pointer or a path that is read: any number of further steps. */
const ANY_STEPS = '**';
/** Each conditional in a pointer can double its values. */
const MAX_POINTERS = 16;

const footprints = memoFor<Footprint>();
const exceptionReads = memoFor<Pick<Footprint, 'reads' | 'needs'>>();

/** An exception is one more match condition, so a policy also reads what those of `exceptions` read that name it. */
export function footprintOf(policy: BoundPolicy, exceptions: readonly CompiledException[] = []): Footprint {
  const own = footprints(policy, '', () => findFootprint(policy));
  const further = exceptions
    .filter((exception) => namesPolicy(exception, policy))
    .map((exception) => exceptionReads(exception, '', () => findExceptionReads(exception)));
  const all = [own, ...further];
  return { ...own, reads: all.flatMap(({ reads }) => reads), needs: all.flatMap(({ needs }) => needs) };
}

/** Whether a field of one list is, contains or is part of a field of the other. */
export function overlap(paths: readonly Path[], others: readonly Path[]): boolean {
  const isAlong = (path: Path, other: Path): boolean =>
    path.every((step, index) => step === '*' || [step, '*', undefined].includes(other[index]));
  return paths.some((path) => others.some((other) => isAlong(path, other)));
}

function findFootprint(policy: BoundPolicy): Footprint {
  // Params count as unknown, so that a new one cannot change the order.
  const strings = new PossibleKeys(undefined);
  const read = new FieldsRead(['object'], (key) => strings.of(key));
  const patches: PatchTarget[] = [];
  const unnamed = expressionsOf({ ...policy, variables: [] }).map((expression) => ({ name: undefined, expression }));

  for (const { name, expression } of [...policy.variables, ...unnamed]) {
    const tree = treeOf(expression);
    if (!tree) return WHOLE_OBJECT;

    strings.add(tree, name);
    read.add(tree, name);
    patches.push(...patchTargets(tree, strings, []));
  }

  const applied = ('mutations' in policy ? policy.mutations : []).flatMap(({ patchType, expression }) => {
    const tree = patchType === 'ApplyConfiguration' && expression && treeOf(expression);
    return tree ? appliedFields(tree, []) : [];
  });
  const parents = patches.filter(({ createsParent }) => createsParent).map(({ path }) => path);
  const patched = patches.filter(({ createsParent }) => !createsParent).map(({ path }) => path);
  const leftEmpty = parents.filter((parent) => !overlap([parent], patched));
  const isNeeded = (parent: Path): boolean =>
    !GIVEN_PARENTS.includes(parent.at(-1)) && !parents.map(String).includes(String(parent));

  return {
    reads: deepestReads(read.roots.get('object') ?? [], parents),
    writes: [...applied, ...patched, ...leftEmpty].flatMap(withDefaults),
    creates: [...applied, ...parents],
    needs: [...patches.map(({ path }) => path.slice(0, -1)), ...testedParents(read)].filter(isNeeded),
  };
}

function findExceptionReads({ objects, matchConditions = [] }: CompiledException): Pick<Footprint, 'reads' | 'needs'> {
  const read = new FieldsRead(['object']);
  for (const { expression } of matchConditions) {
    const tree = treeOf(expression);
    if (!tree) return WHOLE_OBJECT;
    read.add(tree);
  }

  const naming = objects ? ['generateName', 'ownerReferences'].map((field) => ['metadata', field]) : [];
  return { reads: [...deepestReads(read.roots.get('object') ?? [], []), ...naming], needs: testedParents(read) };
}

function treeOf({ source }: CompiledExpression): Expr | undefined {
  const result = parse(source, { quotedNames: true });
  return 'parsed' in result ? result.parsed.expr : undefined;
}

/** Without the fields that are only passed on the way to another, or tested in order to create one of `parents`. */
function deepestReads(paths: readonly Path[], parents: readonly Path[]): readonly Path[] {
  const passed = new Set([...paths.map((path) => path.slice(0, -1)), ...parents].map(String));
  return paths.filter((path) => !passed.has(String(path))).map(knownPart);
}

/** The tests that `deepestReads` leaves out. Creating such a parent can change `has(a.b) && !has(a.b.c)`. */
function testedParents({ roots, tested }: FieldsRead): readonly Path[] {
  const passed = new Set(roots.get('object')?.map((path) => String(path.slice(0, -1))));
  return tested.filter((path) => passed.has(String(path)) && !GIVEN_PARENTS.includes(path.at(-1)));
}

/** k8s: after each mutation of a Pod, the API server copies a limit to a request that is missing. */
function withDefaults(path: Path): readonly Path[] {
  return path.includes('limits') ? [path, path.with(path.indexOf('limits'), 'requests')] : [path];
}

/** The leaves of an ApplyConfiguration. A list is a leaf, because it can add items. */
function appliedFields(expr: Expr, path: Path): readonly Path[] {
  if (expr.kind === 'struct') return expr.fields.flatMap(({ name, value }) => appliedFields(value, [...path, name]));
  if (expr.kind === 'map')
    return expr.entries.flatMap(({ key, value }) =>
      appliedFields(value, [...path, key.kind === 'const' ? String(key.value) : '*']),
    );
  if (expr.kind === 'call' && expr.name === '_?_:_')
    return expr.args.slice(1).flatMap((branch) => appliedFields(branch, path));
  return [path];
}

interface PatchTarget {
  readonly path: Path;
  /** As in `has(object.metadata.labels) ? [] : [add {}]`. Two policies can do that in any order. */
  readonly createsParent: boolean;
}

/** Of each `JSONPatch{…}`. `absent` are the fields that are missing by the conditions around `expr`. */
function patchTargets(expr: Expr, strings: PossibleKeys, absent: readonly string[]): readonly PatchTarget[] {
  if (expr.kind !== 'struct' || expr.type !== 'JSONPatch') {
    const condition = expr.kind === 'call' && expr.name === '_?_:_' ? expr.args[0] : undefined;
    return children(expr).flatMap((child, index) => {
      const guard = condition && index > 0 ? absentFields(condition, index === 1) : [];
      return patchTargets(child, strings, [...absent, ...guard]);
    });
  }

  const value = expr.fields.find(({ name }) => name === 'value')?.value;
  const isEmptyMap = value?.kind === 'map' && value.entries.length === 0;
  return expr.fields
    .filter(({ name }) => name === 'path' || name === 'from')
    .flatMap((field) => pointersOf(field.value, strings))
    .map(pathOfPointer)
    .map((path) => ({ path, createsParent: isEmptyMap && absent.includes(path.at(-1) ?? '') }));
}

/** The fields that `has` has found missing, if the condition has this result. */
function absentFields(condition: Expr, result: boolean): readonly string[] {
  if (condition.kind === 'select') return condition.test && !result ? [condition.field] : [];
  if (condition.kind !== 'call') return [];
  if (condition.name === '!_') return condition.args.flatMap((operand) => absentFields(operand, !result));
  if (condition.name !== '_&&_' && condition.name !== '_||_') return [];

  // If one operand is enough for the result, each must be such a test, as in `has(a.b) && has(a.b.c)`.
  const found = condition.args.map((operand) => absentFields(operand, result));
  const isOneEnough = result === (condition.name === '_||_');
  return isOneEnough && found.some((fields) => fields.length === 0) ? [] : found.flat();
}

/** The strings that an expression can be: `'/spec/containers/' + string(i)` gives `/spec/containers/*`. */
function pointersOf(expr: Expr, strings: PossibleKeys): readonly string[] {
  if (expr.kind !== 'call') return strings.of(expr) ?? [ANY_STEPS];
  if (expr.name === 'escapeKey' || (expr.name === 'string' && expr.args[0]?.kind === 'ident')) return ['*'];
  if (expr.name !== '_+_' && expr.name !== '_?_:_') return [ANY_STEPS];

  const [left = [], right = []] = expr.args.slice(-2).map((operand) => pointersOf(operand, strings));
  const all = expr.name === '_+_' ? left.flatMap((start) => right.map((end) => start + end)) : [...left, ...right];
  return all.length > MAX_POINTERS ? [ANY_STEPS] : all;
}

/** An index matches every index, because another patch can shift the items. */
function pathOfPointer(pointer: string): Path {
  if (!pointer.startsWith('/')) return [];

  return knownPart(pointer.split('/').slice(1)).map((step) =>
    /^(?:\d+|-)$|\*/.test(step) ? '*' : unescapeToken(step),
  );
}

function knownPart(path: Path): Path {
  const end = path.findIndex((step) => step.includes(ANY_STEPS));
  return end < 0 ? path : path.slice(0, end);
}

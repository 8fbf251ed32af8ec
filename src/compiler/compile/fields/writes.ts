/**
 * The fields that a mutating policy writes. The order of webhooks, `check`, `lint` and the plan all rest on this one
 * analysis. A write whose place cannot be followed has the path of an outer field, so none is missed.
 */
import type { Expr } from '#engine/cel';
import { unescapeToken } from '#engine/jsonpatch';
import type { CompiledMutatingPolicy } from '#engine/policy';
import { memoFor } from '#engine/values';
import { syntaxOf } from '../expressions/parse-expression.ts';
import { PossibleKeys } from '../lookups/possible-keys.ts';
import {
  type Alternatives,
  type BuiltRecord,
  type BuiltValue,
  BuiltValues,
  type Member,
  memberValues,
  possibleStringsOf,
  stringPatternOf,
} from './built-values.ts';
import { ANY_STEPS, isSameField, knownPart, type Path } from './paths.ts';
import type { KnownParams } from './reads.ts';

/** Stands for an item of a list in `FieldWrite.steps`. */
export const ITEM_STEP = '[]';

/** One target of a JSON Patch, or one leaf of an ApplyConfiguration. */
export interface FieldWrite {
  /** The written path, as far as it is known. An index is `*`, because another patch can shift the items. */
  readonly path: Path;
  /** The same with `ITEM_STEP` for an index. A step can have `*` for a computed name, and `**` for any text. */
  readonly steps: readonly string[];
  /**
   * - `set`: it replaces or removes the field, with all below it.
   * - `create`: it adds a map that is missing, with only the `leaves` in it.
   * - `append`: it adds an item to a list. The path is that of the item, or of a field in the new item.
   * - `read`: it changes nothing, as the operation `test` and the `from` of `copy`.
   */
  readonly effect: 'set' | 'create' | 'append' | 'read';
  /** The innermost fields that the written value names, as `steps`. */
  readonly leaves: readonly Path[];
  /** The items on the way that an ApplyConfiguration selects by a literal `name`. */
  readonly namedItems: readonly NamedItem[];
  /** The field, or one on the way to it, that must be missing for this write to happen. */
  readonly missing?: Path | undefined;
  /** The pointer of a patch, or the value of a leaf. */
  readonly node: Expr;
  readonly value: Expr | undefined;
  /** The operation of a JSON Patch. `op` is `*` if it is computed; `appends` says that the pointer ends with `/-`. */
  readonly patch?: { readonly op: string; readonly appends: boolean; readonly member: 'path' | 'from' };
}

export interface NamedItem {
  /** The item's path, such as `spec.containers.*`. */
  readonly path: Path;
  readonly names: readonly string[];
}

/** An expression of a mutating policy. Those with any other `use` than these two write nothing. */
export interface MutationPart {
  readonly use: 'matchCondition' | 'variable' | 'applyConfiguration' | 'jsonPatch' | (string & {});
  /** The name, if it is a variable. */
  readonly name?: string | undefined;
  readonly expr: Expr;
}

const cachedWrites = memoFor<readonly FieldWrite[]>();

/**
 * The writes of a compiled policy. An expression that does not parse fails, and so writes nothing. With `params`, a key
 * that comes from them is not `*`.
 */
export function writesOf(policy: CompiledMutatingPolicy, params?: KnownParams): readonly FieldWrite[] {
  const parts = (use: MutationPart['use'], source = '', name?: string): readonly MutationPart[] =>
    syntaxOf(source).map((expr) => ({ use, name, expr }));

  return cachedWrites(policy, JSON.stringify([params]), () =>
    writesIn(
      [
        ...policy.matchConditions.flatMap(({ expression }) => parts('matchCondition', expression.source)),
        ...policy.variables.flatMap(({ name, expression }) => parts('variable', expression.source, name)),
        ...policy.mutations.flatMap(({ patchType, expression }) =>
          parts(patchType === 'ApplyConfiguration' ? 'applyConfiguration' : 'jsonPatch', expression?.source),
        ),
      ],
      params,
    ),
  );
}

/** The writes of a policy's expressions, which come in the order of their evaluation. */
export function writesIn(parts: readonly MutationPart[], params?: KnownParams): readonly FieldWrite[] {
  const built = new BuiltValues(
    parts.filter(({ use }) => use === 'matchCondition').map(({ expr }) => expr),
    params && new PossibleKeys(params),
  );

  return parts.flatMap(({ use, name, expr }) => {
    const { values, patches } = built.add(expr, use === 'variable' ? name : undefined);
    return use === 'applyConfiguration'
      ? values.flatMap((value) => appliedWrites(value, { steps: [], namedItems: [] }))
      : patchWrites(patches);
  });
}

/** `steps` in the form of `FieldWrite.path`. */
export function pathOfSteps(steps: readonly string[]): Path {
  return knownPart(steps).map((step) => (step === ITEM_STEP || step.includes('*') ? '*' : step));
}

/** Where a value of an ApplyConfiguration is merged in. */
type Target = Pick<FieldWrite, 'steps' | 'namedItems' | 'missing'>;

function appliedWrites(value: BuiltValue, target: Target): readonly FieldWrite[] {
  const { steps } = target;
  if (value.kind === 'list')
    return value.items.flatMap((item) => itemWrites(item, { ...target, steps: [...steps, ITEM_STEP] }));
  if (value.kind !== 'record') return [appliedWrite(value, target, 'set')];
  if (value.members.length === 0 && steps.length > 0) return [appliedWrite(value, target, 'create')];

  const isMissing = value.absent.includes(steps.at(-1) ?? '');
  return memberWrites(value.members, {
    ...target,
    missing: target.missing ?? (isMissing ? pathOfSteps(steps) : undefined),
  });
}

function memberWrites(members: readonly Member[], target: Target): readonly FieldWrite[] {
  return members.flatMap(({ key, values }) =>
    values.flatMap((value) => appliedWrites(value, { ...target, steps: [...target.steps, key] })),
  );
}

/** k8s: items are merged by a key, mostly `name`. An item whose key the list lacks is added. */
function itemWrites(item: BuiltValue, target: Target): readonly FieldWrite[] {
  if (item.kind !== 'record') return [appliedWrite(item, target, item.kind === 'string' ? 'append' : 'set')];

  const path = pathOfSteps(target.steps);
  const names = memberValues(item.members, 'name');
  const isOwnName = (name: BuiltValue): boolean => name.kind === 'field' && isSameField(name.path, [...path, 'name']);
  const exists = names.length > 0 && names.every(isOwnName);
  const isNamed = names.length > 0 && !possibleStringsOf(names).includes('*');

  const namedItems = isNamed ? [...target.namedItems, { path, names: possibleStringsOf(names) }] : target.namedItems;
  const members = item.members.filter(({ key }) => key !== 'name');
  const fields = memberWrites(members, { ...target, namedItems });
  if (exists) return fields;

  const named = names.map((name) => appliedWrite(name, { ...target, steps: [...target.steps, 'name'] }, 'append'));
  return [appliedWrite(item, target, 'append'), ...named, ...fields];
}

function appliedWrite({ node }: BuiltValue, target: Target, effect: FieldWrite['effect']): FieldWrite {
  return { ...target, path: pathOfSteps(target.steps), effect, leaves: [target.steps], node, value: node };
}

/** The writes of the `JSONPatch{…}` literals of one expression. */
function patchWrites(patches: readonly BuiltRecord[]): readonly FieldWrite[] {
  // After an `add` at /spec/initContainers/0, a patch of /spec/initContainers/0/resources changes only the new item.
  const newItems: string[] = [];

  return patches.flatMap(({ node, members, absent }) => {
    const [op = '*', ...otherOps] = possibleStringsOf(memberValues(members, 'op'));
    const values = memberValues(members, 'value');
    const written = (name: string): Expr | undefined =>
      node.kind === 'struct' ? node.fields.find((field) => field.name === name)?.value : undefined;

    return (['path', 'from'] as const).flatMap((member) =>
      [...new Set(memberValues(members, member).map(stringPatternOf))].map((pointer): FieldWrite => {
        const steps = stepsOfPointer(pointer);
        const patch = { op: otherOps.length > 0 ? '*' : op, appends: pointer.endsWith('/-'), member };
        const leaves = member === 'path' ? leavesOf(values, steps) : [steps];

        const isInNewItem = newItems.some((item) => pointer.startsWith(`${item}/`));
        const effect = isInNewItem ? 'append' : effectOf(patch, steps, absent, values);
        if (effect === 'append' && !pointer.includes('*')) newItems.push(pointer);

        const path = pathOfSteps(steps);
        const missing = patch.op === 'add' && absent.includes(steps.at(-1) ?? '') ? path : undefined;
        const place = { node: written(member) ?? node, value: written('value') };
        return { path, steps, effect, leaves, namedItems: [], missing, ...place, patch };
      }),
    );
  });
}

function effectOf(
  { op, member }: NonNullable<FieldWrite['patch']>,
  steps: Path,
  absent: readonly string[],
  values: Alternatives,
): FieldWrite['effect'] {
  if (op === 'test' || (op === 'copy' && member === 'from')) return 'read';
  if (op !== 'add' || knownPart(steps).length < steps.length) return 'set';
  if (steps.at(-1) === ITEM_STEP) return 'append';
  if (!absent.includes(steps.at(-1) ?? '')) return 'set';

  // Where the field is missing, `add` replaces nothing.
  if (values.every(({ kind }) => kind === 'record')) return 'create';
  return values.every((value) => value.kind === 'list' && value.items.length === 0) ? 'create' : 'set';
}

function stepsOfPointer(pointer: string): Path {
  if (!pointer.startsWith('/')) return pointer === '' ? [] : [ANY_STEPS];
  return pointer
    .split('/')
    .slice(1)
    .map((token) => (/^(?:\d+|-)$/.test(token) ? ITEM_STEP : unescapeToken(token)));
}

/** `a.b` and `a.c` for `{'b': 1, 'c': 2}` at `a`. */
function leavesOf(values: Alternatives, steps: Path): readonly Path[] {
  const inner = values.flatMap((value) => {
    if (value.kind === 'list') return value.items.flatMap((item) => leavesOf([item], [...steps, ITEM_STEP]));
    if (value.kind !== 'record') return [steps];

    // Where the pointer is not known, a type such as `Object.spec` still tells the place.
    const isTyped = value.node.kind === 'struct' && knownPart(steps).length < steps.length;
    const place = isTyped ? value.node.type.split('.').slice(1) : steps;
    return value.members.flatMap((member) => leavesOf(member.values, [...place, member.key]));
  });
  return inner.length > 0 ? inner : [steps];
}

/** k8s: after each mutation of a Pod, the API server copies a limit to a request that is missing. */
export function withDefaultedWrites(path: Path): readonly Path[] {
  return path.includes('limits') ? [path, path.with(path.indexOf('limits'), 'requests')] : [path];
}

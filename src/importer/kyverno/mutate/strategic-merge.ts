/**
 * Translates `patchStrategicMerge`, with its anchors, into the steps of a JSON Patch (Kyverno pkg/engine/mutate/patch).
 * An ApplyConfiguration would not do: it cannot remove a field or set an atomic list.
 *
 * An anchor is a key in parentheses. `(key)` is a condition for its map or item, `<(key)` one for the whole patch, and
 * `+(key)` adds the field only where it is missing.
 */

import { isList, isObject, type Json, stringifyJson } from '#engine/values';
import { type Input, refuse } from '../../input.ts';
import { EMPTY_LIST, isClosed, listOf, mapOf, mentions, same, select, TRUE } from '../../ir/expr.ts';
import { and, buildComparison, concat, not } from '../../ir/logic.ts';
import { some } from '../../ir/loops.ts';
import {
  childOf,
  ensure,
  guardSteps,
  itemTarget,
  iterationOver,
  type PatchStep,
  type PatchTarget,
  patchStep,
  repeatSteps,
  runsOver,
} from '../../ir/patch.ts';
import { stringOf } from '../../ir/strings.ts';
import type { IrExpr, OptionalValue } from '../../ir/types.ts';
import { alwaysPresent, optionalFieldOf, satisfies, valueOrElse } from '../../ir/value.ts';
import { anchorOf, hasAnchor, matched, patternOutcome } from '../validate/pattern.ts';
import type { VariableScope } from '../variables/scope.ts';
import { substituted, substitutedIn } from '../variables/variables.ts';
import { type MergedItem, movesToFront } from './item-order.ts';
import { isCustom, type ListMerge, listMergeOf, type MergeKeys } from './merge-keys.ts';

/** Returns the steps that merge a patch into `root`, which is the object or its Pod template. */
export function mergeSteps(patch: Input, root: PatchTarget, scope: VariableScope): readonly PatchStep[] {
  return guardSteps(anchorsHold(patch, root, scope), mapSteps(patch, root, scope));
}

/** Whether the anchors `(…)` and `<(…)` hold. In a list, only `<(…)` decides for the whole patch. */
function anchorsHold(patch: Input, value: OptionalValue, scope: VariableScope): IrExpr {
  if (isList(patch.value)) {
    const tests = patch
      .items()
      .filter((item) => hasAnchor(item.value, '<'))
      .map((item) => {
        if (hasAnchor(item.value, '')) item.refuse('an item with both `(…)` and `<(…)` has no translation');
        return satisfies(value, (list) => some(list, (stored) => anchorsHold(item, alwaysPresent(stored), scope)));
      });
    return and(...tests);
  }
  if (!isObject(patch.value)) return TRUE;

  const tests = fieldsOf(patch, scope).map(({ anchor, key, inner }) => {
    const field = optionalFieldOf(value, key);
    if (anchor === '+' && hasAnchor(inner.value, '', '<')) inner.refuse('a condition inside `+(…)` has no translation');
    if (!isCondition(anchor)) return anchorsHold(inner, field, scope);

    if (hasAnchor(inner.value, '+') || (hasContent(inner.value) && typeof inner.value === 'object'))
      inner.refuse('Kyverno also merges the content of this condition: put the anchor on the fields inside it');
    return satisfies(field, (expr) => matched(patternOutcome(inner, { expr, present: TRUE }, scope)));
  });
  return and(...tests);
}

function isCondition(anchor: string | undefined): boolean {
  return anchor === '' || anchor === '<';
}

/** A field of a patch, with its key taken apart. */
interface PatchField {
  /** The sign before the parentheses: `+`, `<` or none. `undefined` for a key without parentheses. */
  readonly anchor: string | undefined;
  /** The name of the field, with its variables substituted. */
  readonly key: IrExpr;
  readonly inner: Input;
}

function fieldsOf(patch: Input, scope: VariableScope): readonly PatchField[] {
  return patch.entries().map(([text, inner]) => {
    const { anchor, name } = anchorOf(text);
    if (/[=X^]/.test(anchor ?? '') || name.startsWith('$')) inner.refuse(`\`${text}\` in a patch has no translation`);
    return { anchor, key: inner.within(() => stringOf(substituted(name, scope).expr)), inner };
  });
}

/** Whether a patch writes anything. Kyverno drops its conditions, and then the maps that are empty. */
function hasContent(patch: Json): boolean {
  if (isList(patch)) return patch.length === 0 || patch.some((item) => !hasAnchor(item, '<') && hasContent(item));
  return (
    !isObject(patch) ||
    Object.entries(patch).some(([key, inner]) => !isCondition(anchorOf(key).anchor) && hasContent(inner))
  );
}

/** The fields of a patch that write something. */
function changesOf(patch: Input, scope: VariableScope): readonly PatchField[] {
  return fieldsOf(patch, scope).filter(({ anchor, inner }) => !isCondition(anchor) && hasContent(inner.value));
}

/** The value that a patch creates where the object has none. */
function freshValue(patch: Input, scope: VariableScope): IrExpr {
  if (isList(patch.value))
    return listOf(
      patch
        .items()
        .filter(isPlainItem)
        .map((item) => freshValue(item, scope)),
    );
  if (!isObject(patch.value)) return valueOrElse(substitutedIn(patch, scope), null);
  return mapOf(
    changesOf(patch, scope)
      .filter(({ inner }) => inner.isGiven)
      .map(({ key, inner }) => [key, freshValue(inner, scope)]),
  );
}

/** Whether an item of a list writes something, and has no anchor at any depth. */
function isPlainItem({ value }: Input): boolean {
  return !hasAnchor(value, '', '<', '+') && hasContent(value);
}

/**
 * Merges each field of a patch into a map. For an item of a list, the `mergeKeys` have selected it, and are not
 * written.
 */
function mapSteps(
  patch: Input,
  map: PatchTarget,
  scope: VariableScope,
  mergeKeys: MergeKeys = [],
): readonly PatchStep[] {
  return changesOf(patch, scope).flatMap(({ anchor, key, inner }) => {
    if (mergeKeys.some((name) => key.value === name)) return [];
    const target = childOf(map, key);
    if (anchor !== '+') return inner.within(() => valueSteps(inner, target, scope));

    const { expr, present } =
      isObject(inner.value) || isList(inner.value)
        ? alwaysPresent(freshValue(inner, scope))
        : substitutedIn(inner, scope);
    if (isClosed(target.pointer) && !isClosed(expr))
      inner.refuse('each turn of the `foreach` would add this same field');
    return [patchStep('add', target.pointer, expr, and(not(target.present), present))];
  });
}

/** Merges a list or a map into a field, and sets any other value. A value that is null removes the field. */
function valueSteps(patch: Input, target: PatchTarget, scope: VariableScope): readonly PatchStep[] {
  if (isList(patch.value)) return listSteps(patch, target, scope);
  if (isObject(patch.value)) return [ensure(target, {}), ...mapSteps(patch, target, scope)];

  const { expr, present } = substitutedIn(patch, scope);
  if (expr.type.kind === 'map' || (patch.isGiven && listMergeAt(patch, scope)))
    refuse('merging a whole map or list from a variable has no translation');
  return [
    patchStep('add', target.pointer, expr, present),
    patchStep('remove', target.pointer, undefined, and(not(present), target.present)),
  ];
}

/** How the list at this place of a patch is merged; `undefined` if it is replaced, or no list. */
function listMergeAt({ path }: Input, scope: VariableScope): ListMerge | undefined {
  const fields = path.slice(path.indexOf('patchStrategicMerge') + 1).filter((step) => typeof step === 'string');
  const names = fields.map((field) => anchorOf(field).name);
  const merge = listMergeOf(names, scope);
  return merge && scope.mergesInAllKinds ? { ...merge, applies: TRUE } : merge;
}

/** Merges the items into a list, or replaces it, as Kyverno does for the kind of the request. */
function listSteps(patch: Input, list: PatchTarget, scope: VariableScope): readonly PatchStep[] {
  const isOfAnyKind = scope.resources.some(({ kind }) => kind === '*') && list.expr.type.kind === 'dyn';
  const merge = isOfAnyKind ? undefined : listMergeAt(patch, scope);
  const items = patch.items().filter(({ value }) => !hasAnchor(value, '<') && hasContent(value));
  const hasAnchors = !items.every(isPlainItem);
  if (hasAnchors && merge?.keys[0] !== 'name') refuse('anchors are only translated in lists that merge by `name`');
  if (isOfAnyKind) refuse('how this list merges depends on the kind');

  const field = patch.path.at(-1);
  const replacement = (): PatchStep => {
    if (items.some(({ value }) => isObject(value)) && scope.resources.some(isCustom))
      scope.note(
        `it replaces \`${field}\` in a custom resource, as Kyverno does, so the object loses its own items there`,
      );
    return patchStep('add', list.pointer, freshValue(patch, scope));
  };
  if (!merge) return [replacement()];
  if (merge.applies.value === true) return mergedItemSteps(items, merge.keys, list, scope);

  if (!hasAnchors) {
    const merged = mergedItemSteps(items, merge.keys, list, scope);
    return [...guardSteps(merge.applies, merged), ...guardSteps(not(merge.applies), [replacement()])];
  }

  // The lists inside the items must be merged too, or a container of a custom resource would lose its own `env`.
  const merged = mergedItemSteps(items, merge.keys, list, { ...scope, mergesInAllKinds: true });
  scope.note(`it merges \`${field}\` in all its kinds; Kyverno replaces that list in a custom resource`);
  return merged;
}

function mergedItemSteps(
  items: readonly Input[],
  keys: MergeKeys,
  list: PatchTarget,
  scope: VariableScope,
): readonly PatchStep[] {
  const [plain, anchored] = [items.filter(isPlainItem), items.filter((item) => !isPlainItem(item))];
  if (anchored.some((item) => items.some((other) => other !== item && shareNestedField(item, other))))
    refuse('two items may patch the same field of one item: give each a rule of its own');

  const keyed = plain.map((item) => keyedSteps(item, keys, list, scope));
  // New items go to the front, after the updates that rely on the old indexes.
  const placed = keyed.flatMap(({ placement }) => placement ?? []).toReversed();
  const field = String(plain[0]?.path.at(-2));
  const isOrdered = placed.length > 1 && dependOnOrder(plain, field, list, scope);
  if (!isOrdered && placed.length > 0 && /^(env|initContainers)$/.test(field))
    scope.note(`an item that is already in \`${field}\` keeps its position; Kyverno moves it to the front`);

  const insertions = isOrdered ? movesToFront(placed, list) : placed.map(({ insertion }) => insertion);
  return [
    ...anchored.flatMap((item) => anchoredSteps(item, list, scope)),
    ...keyed.flatMap(({ updates }) => updates),
    ...(insertions.length > 0 ? [ensure(list, []), ...insertions] : []),
  ];
}

/**
 * Whether the items of a patch must keep their order: init containers run in it, and a variable can refer only to
 * earlier ones, as `$(NODE_IP)` does. It is false if several turns of a `foreach` patch one list, and shift its indexes.
 */
function dependOnOrder(items: readonly Input[], field: string, list: PatchTarget, scope: VariableScope): boolean {
  if (scope.loops.some(({ index }) => !mentions(list.pointer, index))) return false;
  return (
    field === 'initContainers' || (field === 'env' && items.some(({ value }) => stringifyJson(value).includes('$(')))
  );
}

/** Whether two items write into the same map or list. Both would create it, and the second would empty it again. */
function shareNestedField(first: Input, second: Input): boolean {
  const nestedFields = (item: Input): readonly string[] =>
    item
      .entries()
      .filter(([key, { value }]) => typeof value === 'object' && hasContent({ [key]: value }))
      .map(([key]) => anchorOf(key).name);
  return nestedFields(first).some((name) => nestedFields(second).includes(name));
}

/**
 * Finds the item that a key such as `name: "{{ element.name }}"` selects, inside a `foreach` over this very list. That
 * is the current element, so the list needs no search.
 */
function currentElement(list: PatchTarget, field: string, key: Input, scope: VariableScope): PatchTarget | undefined {
  const { expr } = substitutedIn(key, scope);
  const loop = scope.loops.find(({ item }) => runsOver(item, list) && same(expr, select(item, field)));
  return loop && itemTarget(list, loop.index, alwaysPresent(loop.item));
}

/** Runs the steps for each item of the list that passes the filter. */
function forItems(
  list: PatchTarget,
  filter: (item: OptionalValue) => IrExpr,
  steps: (item: PatchTarget) => readonly PatchStep[],
): readonly PatchStep[] {
  const iteration = iterationOver(valueOrElse(list, EMPTY_LIST));
  const item = itemTarget(list, iteration.index, alwaysPresent(iteration.item));
  return [repeatSteps(iteration, filter(item), steps(item))];
}

/** An item with anchors is merged into each item that meets its conditions, whatever `name` it has. */
function anchoredSteps(patch: Input, list: PatchTarget, scope: VariableScope): readonly PatchStep[] {
  const steps = (item: PatchTarget): readonly PatchStep[] => mapSteps(patch, item, scope, ['name']);
  const element = currentElement(list, 'name', patch.at('(name)'), scope);
  if (element) return guardSteps(anchorsHold(patch, element, scope), steps(element));

  const isByElement = !isClosed(substitutedIn(patch.at('(name)'), scope).expr);
  if (!isByElement && /\{\{[^}]*element/.test(stringifyJson(patch.value)))
    patch.refuse('each turn of the `foreach` would patch all items: select one with `(name): "{{ element.name }}"`');
  if (hasAnchor(patch.value, '+'))
    scope.note('`+(…)` is decided for each item of the list; Kyverno can let the first item decide for all');
  return forItems(list, (item) => anchorsHold(patch, item, scope), steps);
}

/**
 * Merges an item into those with the same keys, or inserts it. In a list with two keys, Kyverno merges an item that
 * lacks the second one into no other, and inserts it only if none has its first key.
 *
 * In a list of strings, the item is its own key, and `field` is empty.
 */
function keyedSteps(
  patch: Input,
  [field = '', secondMergeKey]: MergeKeys,
  list: PatchTarget,
  scope: VariableScope,
): { readonly updates: readonly PatchStep[]; readonly placement?: MergedItem } {
  const keyAt = (name: string): Input => (name === '' ? patch : patch.at(name));
  if (!keyAt(field).isGiven) patch.refuse(`an item of this list needs \`${field}\``);

  const lacksSecondKey = secondMergeKey !== undefined && !keyAt(secondMergeKey).isGiven;
  if (lacksSecondKey)
    scope.note(`as in Kyverno, an item without \`${secondMergeKey}\` changes no item that has its \`${field}\``);
  const keys = secondMergeKey === undefined || lacksSecondKey ? [field] : [field, secondMergeKey];

  const steps = (item: PatchTarget): readonly PatchStep[] =>
    field === '' || lacksSecondKey ? [] : mapSteps(patch, item, scope, keys);
  const [element, ...bySecondKey] = keys.map((name) => currentElement(list, name, keyAt(name), scope));
  if (element && bySecondKey.every(Boolean)) return { updates: steps(element) };

  const hasKey = (item: OptionalValue, name: string): IrExpr =>
    satisfies(name === '' ? item : optionalFieldOf(item, name), (key) =>
      buildComparison(key, '==', substitutedIn(keyAt(name), scope).expr),
    );
  const hasKeys = (item: OptionalValue): IrExpr => and(...keys.map((name) => hasKey(item, name)));

  const isNew = not(some(valueOrElse(list, EMPTY_LIST), (item) => hasKeys(alwaysPresent(item))));
  const insertion = {
    ...patchStep('add', concat(list.pointer, '/0'), freshValue(patch, scope), isNew),
    shifts: isClosed(list.pointer),
  };
  return { updates: lacksSecondKey ? [] : forItems(list, hasKeys, steps), placement: { insertion, hasKeys } };
}

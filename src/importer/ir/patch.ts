/**
 * Builds mutations in the IR (expr.ts), as steps: JSON Patch operations with a guard. `patchOf` joins them into the
 * expression of a JSONPatch mutation.
 *
 * All guards and values read the object as it is before the patch, while each operation works on the result of those
 * before it. So the order of steps matters, and `isSetup` and `shifts` mark those that affect others.
 */

import { escapeToken } from '#engine/jsonpatch';
import type { Json } from '#engine/values';
import {
  arg,
  call,
  EMPTY_LIST,
  exprOf,
  FALSE,
  itemsOf,
  listOf,
  literal,
  local,
  mapOf,
  mentions,
  method,
  type Operand,
  same,
  stringLiteralOf,
  TRUE,
} from './expr.ts';
import { and, buildComparison, choose, concat, not, replacePart, sizeExpr, termsOf } from './logic.ts';
import { flattenLists, itemVariable, loop, some } from './loops.ts';
import { assuming } from './simplify.ts';
import { stringOf } from './strings.ts';
import { BOOL, DYN, type IrExpr, listType, NUMBER, type OptionalValue, STRING } from './types.ts';
import { itemAt, optionalFieldOf, valueOrElse } from './value.ts';

/** A place in the object: its value, and its JSON pointer. */
export interface PatchTarget extends OptionalValue {
  readonly pointer: IrExpr;
}

export interface PatchStep {
  /** The guard: the operations are applied only where it is true. */
  readonly when: IrExpr;
  /** An expression for a list of `JSONPatch`. */
  readonly operations: IrExpr;
  /** Whether it creates an empty parent. It must then not run again after the parent is filled. */
  readonly isSetup?: boolean;
  /** Whether it shifts the indexes of a list. It must then run after the steps that use them. */
  readonly shifts?: boolean;
}

/** Returns the place of a field or key below `parent`. The key is escaped for the pointer. */
export function childOf(parent: PatchTarget, key: Operand): PatchTarget {
  const name = stringLiteralOf(exprOf(key));
  const token = name === undefined ? call('jsonpatch.escapeKey', STRING, key) : escapeToken(name);
  return { ...optionalFieldOf(parent, key), pointer: concat(parent.pointer, '/', token) };
}

/** Returns the place of an item of a list. In a loop, pass the loop's variable as `item`. */
export function itemTarget(list: PatchTarget, index: IrExpr, item: OptionalValue = itemAt(list, index)): PatchTarget {
  return { ...item, pointer: concat(list.pointer, '/', stringOf(index)) };
}

/** Builds a step with one operation, such as `JSONPatch{op: "add", path: pointer, value: value}`. */
export function patchStep(op: string, pointer: IrExpr, value?: IrExpr, when: IrExpr = TRUE): PatchStep {
  const entries: (readonly [string, Operand])[] = [
    ['op', op],
    ['path', pointer],
  ];
  return { when, operations: listOf([mapOf(value ? [...entries, ['value', value]] : entries, 'JSONPatch')]) };
}

/** Builds the step that creates a map or list, as `empty`, if it is missing. */
export function ensure(target: PatchTarget, empty: Json): PatchStep {
  return { ...patchStep('add', target.pointer, literal(empty), not(target.present)), isSetup: true };
}

/** Adds a condition in front of the guard of each step. */
export function guardSteps(condition: IrExpr, steps: readonly PatchStep[]): readonly PatchStep[] {
  return steps.map((step) => ({ ...step, when: and(condition, step.when) }));
}

/**
 * Joins steps into one expression for a list of operations, in their order. Neighbours whose guards begin with the
 * same term share their common terms. Steps `x` if `a && b` and `y` if `a` give `a ? (b ? [x] : []) + [y] : []`.
 */
export function patchOf(given: readonly PatchStep[]): IrExpr {
  const steps = given.filter(({ when }) => when.value !== false);
  const [first] = steps;
  if (!first) return EMPTY_LIST;

  const leadingTerm = ({ when }: PatchStep): IrExpr => termsOf(when, '&&')[0] ?? TRUE;
  const guard = leadingTerm(first);
  const groupEnd = steps.findIndex((step) => !same(leadingTerm(step), guard));
  const group = groupEnd < 0 ? steps : steps.slice(0, groupEnd);

  const shared = and(...termsOf(first.when, '&&').filter((term) => group.every(({ when }) => hasTerm(when, term))));
  const withoutShared = (step: PatchStep): PatchStep => ({
    ...step,
    when: and(...termsOf(step.when, '&&').filter((term) => !hasTerm(shared, term))),
  });

  const body =
    guard.value === true ? concat(...group.map(({ operations }) => operations)) : patchOf(group.map(withoutShared));
  return concat(choose(shared, body, EMPTY_LIST), patchOf(steps.slice(group.length)));
}

function hasTerm(conjunction: IrExpr, term: IrExpr): boolean {
  return termsOf(conjunction, '&&').some((candidate) => same(candidate, term));
}

/** A list, and the variables of a loop over it. Steps are built with these first, and put into the loop afterwards. */
export interface PatchIteration {
  readonly list: IrExpr;
  readonly index: IrExpr;
  readonly item: IrExpr;
}

export function iterationOver(list: IrExpr): PatchIteration {
  return { list, index: local('i', NUMBER), item: { ...itemVariable(list), over: list } };
}

/** Builds the condition that `test`, which reads the iteration's variables, holds for at least one item. */
export function inSomeTurn({ list, index, item }: PatchIteration, test: IrExpr): IrExpr {
  if (test.value === true) return buildComparison(sizeExpr(list), '>', 0);
  return mentions(test, index)
    ? loop('exists', list, [index, item], [test], BOOL)
    : some(list, (element) => replacePart(test, item, element));
}

/**
 * Builds one step that runs `steps` for each item that passes the filter:
 * `list.transformList(i, item, filter, <patch>)`. With `isDescending` the last item comes first, so that a removal does
 * not shift the indexes of those still to come.
 */
export function repeatSteps(
  { list, index, item }: PatchIteration,
  filter: IrExpr,
  steps: readonly PatchStep[],
  isDescending = false,
): PatchStep {
  const patch = assuming(filter, patchOf(steps));
  if (same(patch, EMPTY_LIST) || same(list, EMPTY_LIST)) return { when: FALSE, operations: EMPTY_LIST };
  const isSingle = itemsOf(patch)?.length === 1;
  const bodies = [...(filter.value === true ? [] : [filter]), isSingle ? arg(patch, 0) : patch];
  const patches = loop('transformList', list, [index, item], bodies, listType(DYN));
  const ordered = isDescending ? method(patches, 'reverse', patches.type) : patches;
  return { when: TRUE, operations: isSingle ? ordered : flattenLists(ordered) };
}

/** Whether a loop variable runs over this very field. */
export function runsOver({ over }: IrExpr, list: OptionalValue): boolean {
  return over !== undefined && (same(over, list.expr) || same(over, valueOrElse(list, EMPTY_LIST)));
}

export interface PatchTurns {
  readonly iteration: PatchIteration;
  readonly filter: IrExpr;
  readonly isDescending: boolean;
  /** Whether a step that is the same for all items only needs to run once. */
  readonly isIdempotent: boolean;
}

/**
 * Like `repeatSteps`, for steps that can also patch places outside of the item. A step whose operations read neither the
 * index nor the item runs only once, if any item needs it, provided that it is a setup step or `isIdempotent` is set.
 *
 * The result has those setup steps first, then the steps that shift no indexes, and last those that do.
 */
export function inEachTurn(
  steps: readonly PatchStep[],
  { iteration, filter, isDescending, isIdempotent }: PatchTurns,
): readonly PatchStep[] {
  const usesIndex = ({ operations }: PatchStep): boolean => mentions(operations, iteration.index);
  const shared = steps.filter(
    (step) => (step.isSetup || isIdempotent) && !usesIndex(step) && !mentions(step.operations, iteration.item),
  );
  const runOnce = (step: PatchStep): PatchStep => ({ ...step, when: inSomeTurn(iteration, and(filter, step.when)) });

  const phase = (shifts: boolean): readonly PatchStep[] => {
    const due = steps.filter((step) => (step.shifts ?? false) === shifts);
    const perItem = due.filter((step) => !shared.includes(step));
    const orderMatters = !isIdempotent || !perItem.every(usesIndex);
    return [
      { ...repeatSteps(iteration, filter, perItem, isDescending && orderMatters), shifts },
      ...due.filter((step) => shared.includes(step) && !step.isSetup).map(runOnce),
    ];
  };

  return [...shared.filter(({ isSetup }) => isSetup).map(runOnce), ...phase(false), ...phase(true)];
}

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
  constant,
  EMPTY,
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
  TRUE,
} from './expr.ts';
import { and, choose, compare, concat, not, sizeOf, substitute, termsOf } from './logic.ts';
import { flattened, itemVariable, loop, some } from './loops.ts';
import { assuming } from './simplify.ts';
import { stringOf } from './strings.ts';
import { BOOL, DYN, type Expr, listType, NUMBER, STRING, type Value } from './types.ts';
import { fieldOf, itemAt, orElse } from './value.ts';

/** A place in the object: its value, and its JSON pointer. */
export interface Target extends Value {
  readonly pointer: Expr;
}

export interface Step {
  /** The guard: the operations are applied only where it is true. */
  readonly when: Expr;
  /** An expression for a list of `JSONPatch`. */
  readonly operations: Expr;
  /** It creates an empty parent, so it must not run again after the parent is filled. */
  readonly isSetup?: boolean;
  /** It shifts the indexes of a list, so it must run after the steps that use them. */
  readonly shifts?: boolean;
}

/** Returns the place of a field or key below `parent`. The key is escaped for the pointer. */
export function childOf(parent: Target, key: Operand): Target {
  const name = constant(exprOf(key));
  const token = name === undefined ? call('jsonpatch.escapeKey', STRING, key) : escapeToken(name);
  return { ...fieldOf(parent, key), pointer: concat(parent.pointer, '/', token) };
}

/** Returns the place of an item of a list. In a loop, pass the loop's variable as `item`. */
export function itemTarget(list: Target, index: Expr, item: Value = itemAt(list, index)): Target {
  return { ...item, pointer: concat(list.pointer, '/', stringOf(index)) };
}

/** Builds a step with one operation, such as `JSONPatch{op: "add", path: pointer, value: value}`. */
export function patchStep(op: string, pointer: Expr, value?: Expr, when: Expr = TRUE): Step {
  const entries: (readonly [string, Operand])[] = [
    ['op', op],
    ['path', pointer],
  ];
  return { when, operations: listOf([mapOf(value ? [...entries, ['value', value]] : entries, 'JSONPatch')]) };
}

/** Builds the step that creates a map or list, as `empty`, if it is missing. */
export function ensure(target: Target, empty: Json): Step {
  return { ...patchStep('add', target.pointer, literal(empty), not(target.present)), isSetup: true };
}

/** Adds a condition in front of the guard of each step. */
export function onlyIf(condition: Expr, steps: readonly Step[]): readonly Step[] {
  return steps.map((step) => ({ ...step, when: and(condition, step.when) }));
}

/**
 * Joins steps into one expression for a list of operations, in their order. Neighbours whose guards begin with the
 * same term share their common terms. Steps `x` if `a && b` and `y` if `a` give `a ? (b ? [x] : []) + [y] : []`.
 */
export function patchOf(given: readonly Step[]): Expr {
  const steps = given.filter(({ when }) => when.value !== false);
  const [first] = steps;
  if (!first) return EMPTY;

  const leadingTerm = ({ when }: Step): Expr => termsOf(when, '&&')[0] ?? TRUE;
  const guard = leadingTerm(first);
  const groupEnd = steps.findIndex((step) => !same(leadingTerm(step), guard));
  const group = groupEnd < 0 ? steps : steps.slice(0, groupEnd);

  const shared = and(...termsOf(first.when, '&&').filter((term) => group.every(({ when }) => hasTerm(when, term))));
  const withoutShared = (step: Step): Step => ({
    ...step,
    when: and(...termsOf(step.when, '&&').filter((term) => !hasTerm(shared, term))),
  });

  const body =
    guard.value === true ? concat(...group.map(({ operations }) => operations)) : patchOf(group.map(withoutShared));
  return concat(choose(shared, body, EMPTY), patchOf(steps.slice(group.length)));
}

function hasTerm(conjunction: Expr, term: Expr): boolean {
  return termsOf(conjunction, '&&').some((candidate) => same(candidate, term));
}

/** A list, and the variables of a loop over it. Steps are built with these first, and put into the loop afterwards. */
export interface Iteration {
  readonly list: Expr;
  readonly index: Expr;
  readonly item: Expr;
}

export function iterationOver(list: Expr): Iteration {
  return { list, index: local('i', NUMBER), item: { ...itemVariable(list), over: list } };
}

/** Builds the condition that `test`, which reads the iteration's variables, holds for at least one item. */
export function inSomeTurn({ list, index, item }: Iteration, test: Expr): Expr {
  if (test.value === true) return compare(sizeOf(list), '>', 0);
  return mentions(test, index)
    ? loop('exists', list, [index, item], [test], BOOL)
    : some(list, (element) => substitute(test, item, element));
}

/**
 * Builds one step that runs `steps` for each item that passes the filter:
 * `list.transformList(i, item, filter, <patch>)`. With `isDescending` the last item comes first, so that a removal does
 * not shift the indexes of those still to come.
 */
export function repeated(
  { list, index, item }: Iteration,
  filter: Expr,
  steps: readonly Step[],
  isDescending = false,
): Step {
  const patch = assuming(filter, patchOf(steps));
  if (same(patch, EMPTY) || same(list, EMPTY)) return { when: FALSE, operations: EMPTY };
  const isSingle = itemsOf(patch)?.length === 1;
  const bodies = [...(filter.value === true ? [] : [filter]), isSingle ? arg(patch, 0) : patch];
  const patches = loop('transformList', list, [index, item], bodies, listType(DYN));
  const ordered = isDescending ? method(patches, 'reverse', patches.type) : patches;
  return { when: TRUE, operations: isSingle ? ordered : flattened(ordered) };
}

/** Whether a loop variable runs over this very field. */
export function runsOver({ over }: Expr, list: Value): boolean {
  return over !== undefined && (same(over, list.expr) || same(over, orElse(list, EMPTY)));
}

export interface Turns {
  readonly iteration: Iteration;
  readonly filter: Expr;
  readonly isDescending: boolean;
  /** Whether a step that is the same for all items only needs to run once. */
  readonly isIdempotent: boolean;
}

/**
 * Like `repeated`, for steps that can also patch places outside of the item. A step whose operations read neither the
 * index nor the item runs only once, if any item needs it, provided that it is a setup step or `isIdempotent` is set.
 *
 * The result has those setup steps first, then the steps that shift no indexes, and last those that do.
 */
export function inEachTurn(
  steps: readonly Step[],
  { iteration, filter, isDescending, isIdempotent }: Turns,
): readonly Step[] {
  const usesIndex = ({ operations }: Step): boolean => mentions(operations, iteration.index);
  const shared = steps.filter(
    (step) => (step.isSetup || isIdempotent) && !usesIndex(step) && !mentions(step.operations, iteration.item),
  );
  const runOnce = (step: Step): Step => ({ ...step, when: inSomeTurn(iteration, and(filter, step.when)) });

  const phase = (shifts: boolean): readonly Step[] => {
    const due = steps.filter((step) => (step.shifts ?? false) === shifts);
    const perItem = due.filter((step) => !shared.includes(step));
    const orderMatters = !isIdempotent || !perItem.every(usesIndex);
    return [
      { ...repeated(iteration, filter, perItem, isDescending && orderMatters), shifts },
      ...due.filter((step) => shared.includes(step) && !step.isSetup).map(runOnce),
    ];
  };

  return [...shared.filter(({ isSetup }) => isSetup).map(runOnce), ...phase(false), ...phase(true)];
}

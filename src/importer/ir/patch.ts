/** Mutations in the intermediate form: guarded JSON Patch operations, whose guards all read the object before the patch. */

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
  readonly when: Expr;
  /** A list of JSONPatch. */
  readonly operations: Expr;
  /** It creates an empty parent, so it must not run again after the parent is filled. */
  readonly isSetup?: boolean;
  /** It shifts the indexes of a list, so it must run after the steps that use them. */
  readonly shifts?: boolean;
}

export function childOf(parent: Target, key: Operand): Target {
  const name = constant(exprOf(key));
  const token = name === undefined ? call('jsonpatch.escapeKey', STRING, key) : escapeToken(name);
  return { ...fieldOf(parent, key), pointer: concat(parent.pointer, '/', token) };
}

export function itemTarget(list: Target, index: Expr, item: Value = itemAt(list, index)): Target {
  return { ...item, pointer: concat(list.pointer, '/', stringOf(index)) };
}

export function patchStep(op: string, pointer: Expr, value?: Expr, when: Expr = TRUE): Step {
  const entries: (readonly [string, Operand])[] = [
    ['op', op],
    ['path', pointer],
  ];
  return { when, operations: listOf([mapOf(value ? [...entries, ['value', value]] : entries, 'JSONPatch')]) };
}

/** Creates the map or list if it is missing. */
export function ensure(target: Target, empty: Json): Step {
  return { ...patchStep('add', target.pointer, literal(empty), not(target.present)), isSetup: true };
}

export function onlyIf(condition: Expr, steps: readonly Step[]): readonly Step[] {
  return steps.map((step) => ({ ...step, when: and(condition, step.when) }));
}

/** One expression for the steps. Neighbours share the guard that they begin with. */
export function patchOf(given: readonly Step[]): Expr {
  const steps = given.filter(({ when }) => when.value !== false);
  const [first] = steps;
  if (!first) return EMPTY;
  const [guard = TRUE] = termsOf(first.when, '&&');
  const end = steps.findIndex(({ when }) => !same(termsOf(when, '&&')[0] ?? TRUE, guard));
  const run = end < 0 ? steps : steps.slice(0, end);
  const shared = and(
    ...termsOf(first.when, '&&').filter((term) =>
      run.every(({ when }) => termsOf(when, '&&').some((one) => same(one, term))),
    ),
  );
  const rest = (when: Expr): Expr =>
    and(...termsOf(when, '&&').filter((term) => !termsOf(shared, '&&').some((one) => same(one, term))));
  const body =
    guard.value === true
      ? concat(...run.map(({ operations }) => operations))
      : patchOf(run.map((step) => ({ ...step, when: rest(step.when) })));
  return concat(choose(shared, body, EMPTY), patchOf(steps.slice(run.length)));
}

export interface Iteration {
  readonly list: Expr;
  readonly index: Expr;
  readonly item: Expr;
}

export function iterationOver(list: Expr): Iteration {
  return { list, index: local('i', NUMBER), item: { ...itemVariable(list), over: list } };
}

/** Whether the test holds for an item. */
export function inSomeTurn({ list, index, item }: Iteration, test: Expr): Expr {
  if (test.value === true) return compare(sizeOf(list), '>', 0);
  return mentions(test, index)
    ? loop('exists', list, [index, item], [test], BOOL)
    : some(list, (one) => substitute(test, item, one));
}

/** Runs the steps for each item that passes the filter. */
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
  const each = loop('transformList', list, [index, item], bodies, listType(DYN));
  const ordered = isDescending ? method(each, 'reverse', each.type) : each;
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
  /** A step that is the same in all turns only needs to run once. */
  readonly isIdempotent: boolean;
}

/** Like `repeated`, for steps that also patch what the items share. */
export function inEachTurn(
  steps: readonly Step[],
  { iteration, filter, isDescending, isIdempotent }: Turns,
): readonly Step[] {
  const usesIndex = ({ operations }: Step): boolean => mentions(operations, iteration.index);
  const shared = steps.filter(
    (one) => (one.isSetup || isIdempotent) && !usesIndex(one) && !mentions(one.operations, iteration.item),
  );
  const single = (step: Step): Step => ({ ...step, when: inSomeTurn(iteration, and(filter, step.when)) });
  const pass = (shifts: boolean): readonly Step[] => {
    const due = steps.filter((one) => (one.shifts ?? false) === shifts);
    const each = due.filter((one) => !shared.includes(one));
    const isOrdered = !isIdempotent || !each.every(usesIndex);
    return [
      { ...repeated(iteration, filter, each, isDescending && isOrdered), shifts },
      ...due.filter((one) => shared.includes(one) && !one.isSetup).map(single),
    ];
  };
  return [...shared.filter(({ isSetup }) => isSetup).map(single), ...pass(false), ...pass(true)];
}

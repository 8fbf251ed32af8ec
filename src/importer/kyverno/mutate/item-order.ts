/** Puts the items of a strategic merge at the front of their list in the order of the patch, as Kyverno does. */

import { EMPTY_LIST, listOf, literal, mapOf, node, TRUE } from '../../ir/expr.ts';
import { choose, concat, not, or, sizeExpr } from '../../ir/logic.ts';
import { filtered } from '../../ir/loops.ts';
import { iterationOver, type PatchStep, type PatchTarget, repeatSteps } from '../../ir/patch.ts';
import { stringOf } from '../../ir/strings.ts';
import { type IrExpr, NUMBER, type OptionalValue } from '../../ir/types.ts';
import { alwaysPresent, valueOrElse } from '../../ir/value.ts';

/** An item of a patch. */
export interface MergedItem {
  /** Adds it at the front, if the list lacks it. */
  readonly insertion: PatchStep;
  /** Builds the condition that an item of the list is this one. */
  hasKeys(item: OptionalValue): IrExpr;
}

/**
 * Returns the steps that insert or move each item to the front, so `items` must have the last one first.
 *
 * CEL sees only the list before the patch. By the time of a move, the items that are done stand at the front, and the
 * rest follows in its old order. So an item's index is its index in that rest, plus the number of those at the front.
 */
export function movesToFront(items: readonly MergedItem[], list: PatchTarget): readonly PatchStep[] {
  const stored = valueOrElse(list, EMPTY_LIST);
  return items.flatMap(({ insertion, hasKeys }, position) => {
    const done = items.slice(0, position);
    const isDone = (item: IrExpr): IrExpr => or(...done.map((other) => other.hasKeys(alwaysPresent(item))));
    const rest = iterationOver(position === 0 ? stored : filtered(stored, (item) => not(isDone(item))));

    const moved = position === 0 ? [] : [sizeExpr(filtered(stored, isDone))];
    const inserted = done.map((other) => choose(other.insertion.when, literal(1), literal(0)));
    const index = [...moved, ...inserted].reduce(
      (sum, count) => node('operator', '+', [sum, count], NUMBER),
      rest.index,
    );

    const move = mapOf(
      [
        ['op', 'move'],
        ['from', concat(list.pointer, '/', stringOf(index))],
        ['path', concat(list.pointer, '/0')],
      ],
      'JSONPatch',
    );
    const moves = repeatSteps(rest, hasKeys(alwaysPresent(rest.item)), [{ when: TRUE, operations: listOf([move]) }]);
    return [insertion, moves];
  });
}

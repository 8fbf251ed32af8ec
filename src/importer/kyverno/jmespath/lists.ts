/** Translates the slices and the function `map` of JMESPath. */
import { refuse } from '../../input.ts';
import { literal, local, method, node, TRUE, typed } from '../../ir/expr.ts';
import { and, buildComparison, sizeExpr } from '../../ir/logic.ts';
import { every, itemVariable, loop, mapped, sliceable } from '../../ir/loops.ts';
import { DYN, type IrExpr, listType, NUMBER } from '../../ir/types.ts';
import { ABSENT, hasType, valueOrElse } from '../../ir/value.ts';
import { type QueryResult, resultOf } from './result.ts';

interface Bounds {
  readonly start: number | null;
  readonly stop: number | null;
  readonly step: number | null;
}

function asTypedList(expr: IrExpr): IrExpr {
  return expr.type.kind === 'list' ? expr : typed(expr, listType(DYN));
}

/**
 * Translates `list[start:stop]`, or `list[::-1]`. A negative bound counts from the end, and a slice of anything but a
 * list is null.
 */
export function slice({ expr, present }: QueryResult, { start, stop, step }: Bounds): QueryResult {
  const isReversal = step === -1 && start === null && stop === null;
  if ((step ?? 1) !== 1 && !isReversal) refuse('a slice with a step has no translation, apart from `[::-1]`');

  const isList = and(present, hasType(expr, 'list'));
  if (isList.value === false) return resultOf(ABSENT);

  const list = asTypedList(expr);
  if (isReversal) return resultOf({ expr: method(sliceable(list), 'reverse', list.type), present: isList });

  const [index, item] = [local('i', NUMBER), itemVariable(list)];
  const bounded = (operator: string, bound: number | null): IrExpr => {
    if (bound === null) return TRUE;
    return buildComparison(
      index,
      operator,
      bound < 0 ? node('operator', '-', [sizeExpr(list), -bound], NUMBER) : literal(bound),
    );
  };

  const isInside = and(bounded('>=', start), bounded('<', stop));
  return resultOf({ expr: loop('transformList', list, [index, item], [isInside, item], list.type), present: isList });
}

/** Translates `map(&body, list)`. Unlike a projection it keeps nulls, and it fails for anything but a list. */
export function mapItems({ expr, present, valid }: QueryResult, body: (item: IrExpr) => QueryResult): QueryResult {
  const isList = and(present, hasType(expr, 'list'));
  if (isList.value === false) return { ...resultOf(ABSENT), valid: isList };

  const list = asTypedList(expr);
  const items = mapped(list, (item) => {
    const made = body(item);
    const value = valueOrElse(made, null);
    return typed(value, { ...made.expr.type, isNullable: made.present.value !== true });
  });

  const areValid = every(list, (item) => body(item).valid);
  return { expr: items, present: TRUE, found: TRUE, valid: and(valid, isList, areValid) };
}

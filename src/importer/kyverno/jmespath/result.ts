/**
 * Defines the result of a JMESPath expression, and the rules for truth and equality (kyverno/go-jmespath).
 *
 * A result is a `OptionalValue`, which is absent where JMESPath has null. `found` and `valid` add the two ways in which
 * Kyverno's interpreter fails. All three are conditions on the request.
 */

import type { Json } from '#engine/values';
import { refuse } from '../../input.ts';
import { call, FALSE, literal, same, TRUE } from '../../ir/expr.ts';
import { and, buildComparison, isIn, not, or, sizeExpr } from '../../ir/logic.ts';
import { DYN, type IrExpr, type OptionalValue, type Type } from '../../ir/types.ts';
import { perBranch, satisfies, valueOrElse } from '../../ir/value.ts';

export interface QueryResult extends OptionalValue {
  /** Holds if no key on its path is missing. Operators and functions read one as null; a whole variable fails on it. */
  readonly found: IrExpr;
  /** Holds if no function got an argument that it refuses. */
  readonly valid: IrExpr;
  /** The members of a multi-select list. */
  readonly members?: readonly QueryResult[];
  /** A shorter form of the test whether the result of `&&` or `||` counts as true. */
  readonly truth?: IrExpr;
}

/** Makes a result of a value. It is valid where all `inputs` are. */
export function resultOf({ expr, present }: OptionalValue, ...inputs: readonly QueryResult[]): QueryResult {
  return { expr, present, found: TRUE, valid: and(...inputs.map(({ valid }) => valid)) };
}

/** For each kind of type, the one value that counts as false. A number never does. */
const FALSY: Partial<Record<Type['kind'], Json>> = { string: '', scalar: '', bool: false, list: [], map: {} };

/** Builds the condition that a result counts as true: it is not null, `false`, or an empty string, list or map. */
export function truthy(value: QueryResult): IrExpr {
  return (
    value.truth ??
    satisfies(value, (whole) =>
      perBranch(whole, (expr) => {
        const { kind, choices, isQuantity } = expr.type;
        if (kind === 'dyn') return not(isIn(expr, literal(['', false, [], {}])));
        if (expr.type.isNeverEmpty) return TRUE;
        if (kind === 'map' && expr.kind !== 'literal') return buildComparison(sizeExpr(call('dyn', DYN, expr)), '>', 0);

        const falsy = FALSY[kind];
        return falsy === undefined || choices || (isQuantity && expr.kind === 'select')
          ? TRUE
          : buildComparison(expr, '!=', literal(falsy));
      }),
    )
  );
}

/**
 * Builds the value that is `first` where the test holds, and `second` elsewhere. The test must imply that `first` is
 * present.
 */
export function chooseResult(test: IrExpr, first: OptionalValue, second: OptionalValue): OptionalValue {
  if (second.present.value === false) return { expr: first.expr, present: test };
  // In `a || ''`, an empty `a` equals the fallback, so its presence is all that needs a test.
  const isZero = same(second.expr, literal(FALSY[first.expr.type.kind] ?? null));
  return {
    expr: valueOrElse({ expr: first.expr, present: isZero ? first.present : test }, second.expr),
    present: or(test, second.present),
  };
}

/** Builds `left == right`, which is false for values of different types. */
export function deepEqual(left: IrExpr, right: IrExpr): IrExpr {
  const kinds = [left.type.kind, right.type.kind];
  if (kinds.includes('virtual')) refuse('this variable can only be read by field');
  return kinds[0] === kinds[1] || kinds.includes('dyn') || kinds.includes('scalar')
    ? buildComparison(left, '==', right)
    : FALSE;
}

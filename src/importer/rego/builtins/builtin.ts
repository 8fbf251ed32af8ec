/** Defines how a built-in function of Rego is translated, and has the helpers that declare one. */

import { type NoteDifference, refuse } from '../../input.ts';
import { stringLiteralOf } from '../../ir/expr.ts';
import type { IrExpr } from '../../ir/types.ts';
import { bind, combineFlows, type Flow, mapLeaves, single } from '../flow/flow.ts';
import { asKind } from '../values/access.ts';
import { asInteger } from '../values/numbers.ts';
import type { Kind } from '../values/types.ts';
import { computed, fromJson, type RegoValue } from '../values/value.ts';

/**
 * The translation of a built-in function. A call with an argument of the wrong type is undefined: Gatekeeper does not
 * make errors of built-in functions fatal.
 */
export interface Builtin {
  readonly arity: number;
  /** Translates a call, which has at most one solution. Throws `Unsupported`. */
  readonly translate: (args: readonly RegoValue[], note: NoteDifference) => Flow<RegoValue>;
}

export type Builtins = Readonly<Record<string, Builtin>>;

/** A tuple with one `Item` for each element of `Shape`. */
type Each<Shape extends readonly unknown[], Item> = { readonly [Index in keyof Shape]: Item };

/** Declares a function that takes values of any type, and checks them itself. `names` only give their number. */
export function onValues<const Names extends readonly string[]>(
  names: Names,
  translate: (args: Each<Names, RegoValue>, note: NoteDifference) => Flow<RegoValue>,
): Builtin {
  return { arity: names.length, translate: (args, note) => translate(args as Each<Names, RegoValue>, note) };
}

/**
 * Declares a function whose arguments must have these kinds. `translate` gets them as expressions, under the tests of
 * their types. It returns an expression, or a flow if the result can be undefined.
 */
export function onKinds<const Kinds extends readonly (Kind | 'integer')[]>(
  kinds: Kinds,
  translate: (args: Each<Kinds, IrExpr>, note: NoteDifference) => IrExpr | Flow<RegoValue>,
): Builtin {
  const checked = (kind: Kind | 'integer', value: RegoValue = fromJson(null)): Flow<IrExpr> =>
    kind === 'integer' ? bind(asKind(value, 'number'), asInteger) : asKind(value, kind);
  return {
    arity: kinds.length,
    translate: (args, note) =>
      bind(combineFlows(kinds.map((kind, index) => checked(kind, args[index]))), (exprs) => {
        const result = translate(exprs as Each<Kinds, IrExpr>, note);
        return 'type' in result ? single(computed(result)) : result;
      }),
  };
}

export function asValues(flow: Flow<IrExpr>): Flow<RegoValue> {
  return mapLeaves(flow, computed);
}

/**
 * Returns the value of a constant string. Otherwise it throws `Unsupported`, with `what` as the subject of the message.
 */
export function requireConstantString(expr: IrExpr, what: string): string {
  return stringLiteralOf(expr) ?? refuse(`${what} must be a constant or a parameter`);
}

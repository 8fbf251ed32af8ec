/**
 * The values that the translation computes with. They are *symbolic*: each describes what an expression gives for any
 * request.
 *
 * Optionals, choices, map literals and the results of macros are not turned into CEL until that is needed. So a filter
 * mostly builds none of them, and only tests the fields that they came from.
 *
 * translate.ts turns each node of a policy's expression into a `Translated`. This file has that type, and the functions
 * that combine such results by CEL's rules for errors.
 */
import type { Value } from '#engine/cel/runtime.ts';
import { BOOL_SHAPE, type Shape, shapeOfValue, typeCondition } from '../shapes.ts';
import { and, either, not, OR, operands, or } from '../tree/logic.ts';
import { constant, FALSE, type Node, TRUE } from '../tree/node.ts';

/**
 * A symbolic value. `none` is the lack of one, as after an error. `record` is a map literal with fixed keys, and
 * `choice` is `test ? yes : no`.
 */
export type Symbolic =
  | ComputedValue
  | { readonly kind: 'none' }
  | { readonly kind: 'list'; readonly segments: readonly ListSegment[] }
  | { readonly kind: 'record'; readonly fields: ReadonlyMap<string, Symbolic> }
  | { readonly kind: 'optional'; readonly isPresent: Node; readonly value: Symbolic }
  | { readonly kind: 'choice'; readonly test: Node; readonly yes: Symbolic; readonly no: Symbolic };

/** A value that the API server computes. */
export interface ComputedValue {
  readonly kind: 'computed';
  readonly node: Node;
  readonly shape: Shape;
}

/**
 * A part of a list, written as nested loops and guards with the outermost step first.
 * `l.filter(x, x.on).map(x, x.name)` has the steps "for each `x` in `l`" and "if `x.on`", and the item `x.name`. A
 * single item of a list literal has no steps.
 */
export interface ListSegment {
  readonly steps: readonly SegmentStep[];
  readonly item: Symbolic;
}

export type SegmentStep = { readonly guard: Node } | { readonly variable: Node; readonly range: Node };

/**
 * An expression of a policy, split into its value and the condition under which it has one. For an optional field,
 * `object.a` has the value `object.a`, and `ok` is `has(object.a)`.
 *
 * INVARIANT: its conditions never fail, and are false in doubt.
 */
export interface Translated extends ShortForms {
  /** The expression has no error, and its result is `value`. Where this is false, the nodes of `value` can fail. */
  readonly ok: Node;
  readonly value: Symbolic;
}

/** The fields for shorter forms of `ok && value`, `ok && !value` and `ok && size(value) == 0`. */
export const SHORT_FORMS = ['isTrue', 'isFalse', 'isEmpty'] as const;
type ShortForms = { readonly [Form in (typeof SHORT_FORMS)[number]]?: Node | undefined };

/** A translated bool. `isTrue` and `isFalse` never fail, and both are false where the expression has an error. */
export interface SymbolicBool extends Translated {
  readonly value: ComputedValue;
  readonly isTrue: Node;
  readonly isFalse: Node;
}

/** Thrown for an operation that a filter cannot express. The message completes "it is not filtered, because …". */
export class Inexpressible extends Error {}

export const SYMBOLIC_NONE: Symbolic = { kind: 'none' };
export const ALWAYS_FAILS: Translated = { ok: FALSE, value: SYMBOLIC_NONE };

/** Wraps a value as an expression that never fails. */
export const sure = (value: Symbolic): Translated => ({ ok: TRUE, value });
/** Wraps a JSON value as a symbolic constant, with its exact shape. */
export const symbolicConstant = (value: Value): ComputedValue => constantFrom(constant(value));
/** Like `symbolicConstant`, for a node that is a constant already. */
export const constantFrom = (node: Node): ComputedValue => ({
  kind: 'computed',
  node,
  shape: shapeOfValue(node.value ?? null),
});

/** Pairs a node with its shape. If either says that the value is constant, the node is that constant. */
export function computedValue(node: Node, shape: Shape): ComputedValue {
  if (node.value !== undefined) return constantFrom(node);
  return { kind: 'computed', node: shape.constant === undefined ? node : constant(shape.constant), shape };
}

/** Returns the value if it is known at compile time, and otherwise `undefined`. */
export function knownValueOf(value: Symbolic): Value | undefined {
  return value.kind === 'computed' ? value.node.value : undefined;
}

/** Builds an optional that holds `value` where `isPresent` is true. */
export function symbolicOptional(isPresent: Node, value: Symbolic): Symbolic {
  return { kind: 'optional', isPresent, value: isPresent.value === false ? SYMBOLIC_NONE : value };
}

/** Builds the value `test ? yes : no`. Two optionals merge into one optional, and two bools into one condition. */
export function choice(test: Node, yes: Symbolic, no: Symbolic): Symbolic {
  if (test.kind === 'const') return test.value === true ? yes : no;
  if (yes.kind === 'none' || no.kind === 'none') return yes.kind === 'none' ? no : yes;
  if (yes.kind === 'optional' && no.kind === 'optional')
    return symbolicOptional(either(test, yes.isPresent, no.isPresent), choice(test, yes.value, no.value));
  if (isBool(yes) && isBool(no)) return computedValue(either(test, yes.node, no.node), BOOL_SHAPE);
  // `a.or(b).or(c)` nests to the left. Nested to the right, it tests each field once.
  const [first, ...others] = operands(OR, test);
  if (yes.kind === 'choice' && yes.test.text === first?.text)
    return choice(first, yes.yes, choice(or(...others), yes.no, no));
  return { kind: 'choice', test, yes, no };
}

function isBool(value: Symbolic): value is ComputedValue {
  return value.kind === 'computed' && value.shape.types.join() === 'bool';
}

/** Translates `test ? yes : no`, for a test that cannot fail. Only the errors of the chosen side count. */
export function branch(test: Node, yes: Translated, no: Translated): Translated {
  const value = choice(test, yes.value, no.value);
  const ok = either(test, yes.ok, no.ok);
  if (!isBool(value)) return { ok, value };
  const ifYes = asCondition(yes);
  const ifNo = asCondition(no);
  const isTrue = either(test, ifYes.isTrue, ifNo.isTrue);
  return { ok, value, isTrue, isFalse: either(test, ifYes.isFalse, ifNo.isFalse) };
}

/** Makes an expression fail unless `guard` holds, by adding the guard to each of its conditions. */
export function guarded(guard: Node, result: Translated): Translated {
  if (guard.kind === 'const') return guard.value === true ? result : ALWAYS_FAILS;
  const { ok, value, isTrue, isFalse, isEmpty } = result;
  return {
    ok: and(guard, ok),
    value,
    isTrue: isTrue && and(guard, isTrue),
    isFalse: isFalse && and(guard, isFalse),
    isEmpty: isEmpty && and(guard, isEmpty),
  } satisfies Required<Translated>;
}

type Definite = Exclude<Symbolic, { readonly kind: 'choice' | 'none' }>;

/**
 * Applies an operation to a value, or to each side of a choice: `f(t ? a : b)` becomes `t ? f(a) : f(b)`. An error of
 * the operand is an error of the result.
 */
export function apply({ ok, value }: Translated, operation: (operand: Definite) => Translated): Translated {
  if (value.kind === 'none') return { ok, value };
  if (value.kind !== 'choice') return guarded(ok, operation(value));
  return guarded(ok, branch(value.test, apply(sure(value.yes), operation), apply(sure(value.no), operation)));
}

/** Builds a bool that has no error where `ok` holds, and is then `value`. */
export function symbolicBool(ok: Node, value: Node): SymbolicBool {
  return { ok, value: computedValue(value, BOOL_SHAPE), isTrue: and(ok, value), isFalse: and(ok, not(value)) };
}

/** Converts an expression for a place where CEL needs a bool. A value of any other type becomes an error. */
export function asCondition(result: Translated): SymbolicBool {
  const { ok, value, isTrue, isFalse } = result;
  // Without a value, `ok` is false or unknown, and so are both outcomes.
  if (value.kind === 'none') return { ok, value: computedValue(ok, BOOL_SHAPE), isTrue: ok, isFalse: ok };
  if (isBool(value)) return isTrue && isFalse ? { ok, value, isTrue, isFalse } : symbolicBool(ok, value.node);
  return asCondition(
    apply(result, (symbolic) =>
      symbolic.kind === 'computed' && symbolic.shape.types.includes('bool')
        ? symbolicBool(typeCondition(symbolic.node, symbolic.shape, 'bool'), symbolic.node)
        : ALWAYS_FAILS,
    ),
  );
}

/** Translates `!condition`. An error stays an error. */
export function negation({ ok, value, isTrue, isFalse }: SymbolicBool): SymbolicBool {
  return { ok, value: computedValue(not(value.node), BOOL_SHAPE), isTrue: isFalse, isFalse: isTrue };
}

/** Translates `left || right`. As in CEL, a true side absorbs an error of the other side. */
export function disjunction(left: SymbolicBool, right: SymbolicBool): SymbolicBool {
  return {
    ok: or(and(left.ok, or(left.value.node, right.ok)), left.ok.value === true ? FALSE : right.isTrue),
    value: computedValue(or(left.isTrue, right.isTrue), BOOL_SHAPE),
    isTrue: or(left.isTrue, right.isTrue),
    isFalse: and(left.isFalse, right.isFalse),
  };
}

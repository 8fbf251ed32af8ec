/**
 * Symbolic values. Optionals, choices, map literals and the results of macros stay apart as long as possible, so that the filter
 * builds none of them: it only tests the fields that they came from.
 */
import type { Value } from '#engine/cel/runtime.ts';
import { BOOL, hasType, type Shape, shapeOfValue } from '../shapes.ts';
import { and, either, not, OR, operands, or } from '../tree/logic.ts';
import { constant, FALSE, type Node, TRUE } from '../tree/node.ts';

export type Symbolic =
  | Computed
  | { readonly kind: 'none' }
  | { readonly kind: 'list'; readonly segments: readonly Segment[] }
  | { readonly kind: 'record'; readonly fields: ReadonlyMap<string, Symbolic> }
  | { readonly kind: 'optional'; readonly isPresent: Node; readonly value: Symbolic }
  | { readonly kind: 'choice'; readonly test: Node; readonly yes: Symbolic; readonly no: Symbolic };

/** A value that the API server computes. */
export interface Computed {
  readonly kind: 'computed';
  readonly node: Node;
  readonly shape: Shape;
}

/** A part of a list: one item for each way through the steps, which nest from left to right. */
export interface Segment {
  readonly steps: readonly Step[];
  readonly item: Symbolic;
}

export type Step = { readonly guard: Node } | { readonly variable: Node; readonly range: Node };

/** An expression of a policy. INVARIANT: its conditions never fail, and are false in doubt. */
export interface Translated {
  /** The expression has no error, and its result is `value`. Without it, the nodes of `value` can fail. */
  readonly ok: Node;
  readonly value: Symbolic;
  /** Shorter forms of `ok` together with: it is true, it is false, its size is 0. */
  readonly isTrue?: Node | undefined;
  readonly isFalse?: Node | undefined;
  readonly isEmpty?: Node | undefined;
}

export interface Condition extends Translated {
  readonly value: Computed;
  readonly isTrue: Node;
  readonly isFalse: Node;
}

/** A filter cannot express an operation. The message completes "it is not filtered, because …". */
export class Unsupported extends Error {}

export const NONE: Symbolic = { kind: 'none' };
export const ERROR: Translated = { ok: FALSE, value: NONE };

export const sure = (value: Symbolic): Translated => ({ ok: TRUE, value });
export const literal = (value: Value): Computed => constantFrom(constant(value));
export const constantFrom = (node: Node): Computed => ({
  kind: 'computed',
  node,
  shape: shapeOfValue(node.value ?? null),
});

export function computed(node: Node, shape: Shape): Computed {
  if (node.value !== undefined) return constantFrom(node);
  return { kind: 'computed', node: shape.constant === undefined ? node : constant(shape.constant), shape };
}

export function constantOf(value: Symbolic): Value | undefined {
  return value.kind === 'computed' ? value.node.value : undefined;
}

export function optionalOf(isPresent: Node, value: Symbolic): Symbolic {
  return { kind: 'optional', isPresent, value: isPresent.value === false ? NONE : value };
}

export function choice(test: Node, yes: Symbolic, no: Symbolic): Symbolic {
  if (test.kind === 'const') return test.value === true ? yes : no;
  if (yes.kind === 'none' || no.kind === 'none') return yes.kind === 'none' ? no : yes;
  if (yes.kind === 'optional' && no.kind === 'optional')
    return optionalOf(either(test, yes.isPresent, no.isPresent), choice(test, yes.value, no.value));
  if (isBool(yes) && isBool(no)) return computed(either(test, yes.node, no.node), BOOL);
  // `a.or(b).or(c)` nests to the left. Nested to the right, it tests each field once.
  const [first, ...others] = operands(OR, test);
  if (yes.kind === 'choice' && yes.test.text === first?.text)
    return choice(first, yes.yes, choice(or(...others), yes.no, no));
  return { kind: 'choice', test, yes, no };
}

function isBool(value: Symbolic): value is Computed {
  return value.kind === 'computed' && value.shape.types.join() === 'bool';
}

/** `test ? yes : no` */
export function branch(test: Node, yes: Translated, no: Translated): Translated {
  const value = choice(test, yes.value, no.value);
  const ok = either(test, yes.ok, no.ok);
  if (!isBool(value)) return { ok, value };
  const [one, other] = [asCondition(yes), asCondition(no)];
  const isTrue = either(test, one.isTrue, other.isTrue);
  return { ok, value, isTrue, isFalse: either(test, one.isFalse, other.isFalse) };
}

/** The result, if `guard` holds. */
export function guarded(guard: Node, result: Translated): Translated {
  if (guard.kind === 'const') return guard.value === true ? result : ERROR;
  const { ok, value, isTrue, isFalse, isEmpty } = result;
  return {
    ok: and(guard, ok),
    value,
    isTrue: isTrue && and(guard, isTrue),
    isFalse: isFalse && and(guard, isFalse),
    isEmpty: isEmpty && and(guard, isEmpty),
  };
}

type Definite = Exclude<Symbolic, { readonly kind: 'choice' | 'none' }>;

/** Applies an operation to each alternative of its operand. */
export function apply({ ok, value }: Translated, operation: (operand: Definite) => Translated): Translated {
  if (value.kind === 'none') return { ok, value };
  if (value.kind !== 'choice') return guarded(ok, operation(value));
  return guarded(ok, branch(value.test, apply(sure(value.yes), operation), apply(sure(value.no), operation)));
}

export function condition(ok: Node, value: Node): Condition {
  return { ok, value: computed(value, BOOL), isTrue: and(ok, value), isFalse: and(ok, not(value)) };
}

/** Where CEL needs a bool, any other value is an error. */
export function asCondition(result: Translated): Condition {
  const { ok, value, isTrue, isFalse } = result;
  if (value.kind === 'none') return { ok, value: computed(ok, BOOL), isTrue: ok, isFalse: ok };
  if (isBool(value)) return isTrue && isFalse ? { ok, value, isTrue, isFalse } : condition(ok, value.node);
  return asCondition(
    apply(result, (one) =>
      one.kind === 'computed' && one.shape.types.includes('bool')
        ? condition(hasType(one.node, one.shape, 'bool'), one.node)
        : ERROR,
    ),
  );
}

export function negation({ ok, value, isTrue, isFalse }: Condition): Condition {
  return { ok, value: computed(not(value.node), BOOL), isTrue: isFalse, isFalse: isTrue };
}

/** `left || right`: a true side absorbs the error of the other. */
export function disjunction(left: Condition, right: Condition): Condition {
  return {
    ok: or(and(left.ok, or(left.value.node, right.ok)), left.ok.value === true ? FALSE : right.isTrue),
    value: computed(or(left.isTrue, right.isTrue), BOOL),
    isTrue: or(left.isTrue, right.isTrue),
    isFalse: and(left.isFalse, right.isFalse),
  };
}

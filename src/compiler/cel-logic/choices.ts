/** Tests of one value against constants: `a == 1`, `a != 'x'`, `a in [1, 2]` and `!(a in [1, 2])`. */
import type { NodeAdapter, Tree } from './nodes.ts';

/** Doubles are left out: `1.0` equals `1` in CEL, but is another constant here. */
export type ChoiceValue = string | number;

/** A condition that holds if `subject` is one of the values or, with `isAmong: false`, none of them. */
export interface Choice<T> {
  readonly subject: T;
  readonly values: readonly ChoiceValue[];
  readonly isAmong: boolean;
}

function isScalar(value: unknown): value is ChoiceValue {
  return typeof value === 'string' || Number.isInteger(value);
}

/** Reads a condition as a `Choice`. `undefined` if it has another form. */
export function choiceOf<T extends Tree<T>>(tree: T, nodes: NodeAdapter<T>): Choice<T> | undefined {
  const symbol = nodes.operatorOf(tree);
  const [left, right] = tree.args;
  if (symbol === '!' && left) {
    const inner = choiceOf(left, nodes);
    return inner && { ...inner, isAmong: !inner.isAmong };
  }
  if (!left || !right) return undefined;
  if (symbol === 'in')
    return Array.isArray(right.value) && right.value.every(isScalar)
      ? { subject: left, values: right.value, isAmong: true }
      : undefined;
  if (symbol !== '==' && symbol !== '!=') return undefined;
  const [subject, { value }] = isScalar(left.value) ? [right, left] : [left, right];
  return isScalar(value) ? { subject, values: [value], isAmong: symbol === '==' } : undefined;
}

/** What two choices of one subject say together. */
export function bothOf<T>(a: Choice<T>, b: Choice<T>): Choice<T> {
  if (!a.isAmong && !b.isAmong) return { ...a, values: [...new Set([...a.values, ...b.values])] };
  const [listed, other] = a.isAmong ? [a, b] : [b, a];
  const others = new Set(other.values);
  return { ...listed, values: listed.values.filter((value) => others.has(value) === other.isAmong) };
}

/** The result of `test` where `fact` holds for the same subject; `undefined` if it can be either. */
export function decided<T>(test: Choice<T>, fact: Choice<T>): boolean | undefined {
  const isImpossible = (isAmong: boolean): boolean => {
    const both = bothOf({ ...test, isAmong }, fact);
    return both.isAmong && both.values.length === 0;
  };
  if (isImpossible(test.isAmong)) return false;
  return isImpossible(!test.isAmong) ? true : undefined;
}

/**
 * Reuses the translation of an expression in other cases, where the names that it read have the same values.
 *
 * A policy for all workloads is translated for about twenty cases. Once `variables.pod` has picked the Pod template,
 * the rest is the same for a Deployment and a Job.
 *
 * A *case* is one operation on one resource. `translator` in translate.ts records and looks up the translations. This
 * only saves time: a reused result must be the one that translating again would give.
 */

import type { Node } from '../tree/node.ts';
import { SHORT_FORMS, type Translated } from './values.ts';

/** The result of translating one whole expression, with what that depended on. */
export interface ExpressionTranslation {
  /** The names that it read, with their values, in the order of their first use. */
  readonly reads: ReadonlyMap<string, Translated | undefined>;
  /** The nodes that it visited, without those of the variables that it read. */
  readonly steps: number;
  readonly result: Translated;
}

/** The translations so far, by the tree of an expression. There is one such map for each policy and param. */
export type Translations = Map<Node, readonly ExpressionTranslation[]>;

/**
 * Whether each name that a translation read still has the same value. `valueFor` is asked in the original order, and
 * only up to the first difference, so it translates no variable needlessly.
 */
export function isReusable(
  { reads }: ExpressionTranslation,
  valueFor: (name: string) => Translated | undefined,
): boolean {
  return [...reads].every(([name, value]) => isSame(value, valueFor(name)));
}

/** Whether two translations are surely equal. It can return false for equal ones. */
function isSame(a: Translated | undefined, b: Translated | undefined): boolean {
  if (a === b) return true;
  if (a?.value.kind !== 'computed' || b?.value.kind !== 'computed') return false;
  const left = a.value;
  const right = b.value;
  return (
    // The shape of a constant follows from its value.
    (left.shape === right.shape || (left.node.kind === 'const' && right.node.kind === 'const')) &&
    left.node.text === right.node.text &&
    a.ok.text === b.ok.text &&
    SHORT_FORMS.every((name) => a[name]?.text === b[name]?.text)
  );
}

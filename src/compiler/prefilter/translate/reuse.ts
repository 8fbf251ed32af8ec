/**
 * A policy for all workloads is translated for about twenty cases. Once `variables.pod` has picked the Pod template, the rest is the same
 * for a Deployment and a Job. So a translation is kept with the names that it read, and is used again where those have the same values.
 */
import type { Node } from '../tree/node.ts';
import type { Translated } from './values.ts';

export interface Translation {
  /** In the order of their first use. */
  readonly reads: ReadonlyMap<string, Translated | undefined>;
  /** The nodes that it visited, without those of the variables that it read. */
  readonly steps: number;
  readonly result: Translated;
}

/** By the tree of an expression. One policy with one param has one of these. */
export type Translations = Map<Node, readonly Translation[]>;

/** `valueFor` is asked in the order of the translation, and only up to the first difference. So it translates no variable in vain. */
export function isReusable({ reads }: Translation, valueFor: (name: string) => Translated | undefined): boolean {
  return [...reads].every(([name, value]) => isSame(value, valueFor(name)));
}

const CONDITIONS = ['ok', 'isTrue', 'isFalse', 'isEmpty'] as const;

/** In doubt it says no. */
function isSame(a: Translated | undefined, b: Translated | undefined): boolean {
  if (a === b) return true;
  if (a?.value.kind !== 'computed' || b?.value.kind !== 'computed') return false;
  const [one, other] = [a.value, b.value];
  return (
    // The shape of a constant follows from its value.
    (one.shape === other.shape || (one.node.kind === 'const' && other.node.kind === 'const')) &&
    one.node.text === other.node.text &&
    CONDITIONS.every((name) => a[name]?.text === b[name]?.text)
  );
}

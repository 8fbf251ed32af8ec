/** Finds the new and changed exceptions that reach into every namespace. */
import { someOf } from '#authoring/output';
import type { BundleChange } from '../rollout/changes.ts';
import type { Objection } from './guards.ts';
import type { BundleToPublish } from './intent.ts';

/** Objects to the exceptions among `changes` that lack their `namespaces`. */
export function checkExceptionNamespaces(
  changes: readonly BundleChange[],
  { exceptionsWithoutNamespaces = [] }: BundleToPublish,
): Objection | undefined {
  const changed = new Set(changes.map(({ object }) => object));
  const names = exceptionsWithoutNamespaces.filter((name) => changed.has(`Exception ${name}`));
  if (names.length === 0) return undefined;

  return {
    warning: `the exception ${someOf(names, 'exceptions')} would hold in every namespace: give it \`namespaces\`, or \`namespaces: ["*"]\` if you mean all. To publish it as it is, add --allow-any-loss`,
  };
}

/** Finds the new and changed exceptions that reach into every namespace. */
import { someOf } from '#authoring/output';
import type { CompiledException, CompiledPolicies } from '#engine/policy';
import type { BundleChange } from '../rollout/changes.ts';
import type { Objection } from './guards.ts';
import type { BundleToPublish } from './intent.ts';

/** Objects to the exceptions among `changes` that are for a workload, and have no `namespaces`. */
export function checkExceptionNamespaces(
  changes: readonly BundleChange[],
  { exceptionsWithoutNamespaces = [] }: BundleToPublish,
): Objection | undefined {
  const changed = new Set(changes.map(({ object }) => object));
  const names = exceptionsWithoutNamespaces.filter((name) => changed.has(`Exception ${name}`));
  if (names.length === 0) return undefined;

  return {
    warning: `the exception ${someOf(names, 'exceptions')} would exempt a workload of that name in every namespace: give it \`namespaces\`, or \`namespaces: ["*"]\` if you mean all. To publish it as it is, add --allow-any-loss`,
  };
}

/**
 * Returns a warning for each exception among `changes` that turns its policies off everywhere, and has not ended. `now`
 * is in milliseconds.
 */
export function wideExceptionWarnings(
  changes: readonly BundleChange[],
  { exceptions = [] }: CompiledPolicies,
  now: number,
): readonly string[] {
  const changed = new Set(changes.map(({ object }) => object));

  return exceptions
    .filter(({ name, expires }) => changed.has(`Exception ${name}`) && Date.parse(expires) > now)
    .filter(coversEverything)
    .map(
      (exception) =>
        `Exception ${exception.name} turns off ${exceptedText(exception)} for all objects in all namespaces, until ${exception.expires}: unless you mean that, name its \`namespaces\``,
    );
}

function coversEverything({ namespaces, objects, containers, images, matchConditions }: CompiledException): boolean {
  const hasAllNamespaces = namespaces?.includes('*') ?? true;
  return hasAllNamespaces && !objects && !containers && !images && !matchConditions?.length;
}

function exceptedText({ policies, mutations = [], checks }: CompiledException): string {
  const names = someOf([...policies, ...mutations], 'policies');
  return checks ? `the check ${someOf(checks, 'checks')} of ${names}` : names;
}

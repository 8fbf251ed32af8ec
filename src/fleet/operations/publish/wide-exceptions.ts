/** Warns of an exception that lacks `namespaces` and `objects`, and so turns its policies off everywhere. */
import { someOf } from '#authoring/output';
import type { CompiledException, CompiledPolicies } from '#engine/policy';
import type { BundleChange } from '../rollout/changes.ts';

/** Returns a warning for each such exception among `changes` that has not ended. `now` is in milliseconds. */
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
        `Exception ${exception.name} turns off ${exceptedText(exception)} for all objects in all namespaces, until ${exception.expires}: unless you mean that, give it \`namespaces\` or \`objects\``,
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

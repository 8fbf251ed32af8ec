/**
 * Tries each mutation that asks for a native copy on the objects of the project's tests. The results go into the bundle,
 * because some commands choose the copies without the policy files.
 */
import type { Io } from '#authoring/output';
import { type AssumedCluster, simulate } from '#authoring/simulate';
import { readTestFiles, readTestObjects, type TestText } from '#authoring/simulate/samples';
import { type CompiledMutatingPolicy, type CompiledPolicies, type PatchResult, withoutGroups } from '#engine/policy';
import type { JsonObject } from '#engine/values';
import { mayConcern } from './patch-evidence.ts';
import { patchTrialOf, worstOf } from './patch-trial.ts';

export interface PolicyFiles {
  readonly paths: readonly string[];
  readonly exclude: readonly string[];
  /** All objects of these files. */
  readonly objects: readonly JsonObject[];
}

/** Fills in `testedMutations`. It reads no file if no mutation asks for a copy. */
export async function withTestedMutations(
  compiled: CompiledPolicies,
  { paths, exclude, objects }: PolicyFiles,
  io: Io,
): Promise<CompiledPolicies> {
  if (!compiled.testedMutations) return compiled;

  const tests = await readTestFiles(paths, io, exclude);
  const view = withoutGroups(compiled);
  const testedMutations = view.mutating.flatMap((policy) => {
    const result = policy.backstop && resultOfTests(policy, view, tests, objects);
    return result ? [{ name: policy.name, result }] : [];
  });
  return { ...compiled, testedMutations };
}

function resultOfTests(
  policy: CompiledMutatingPolicy,
  view: CompiledPolicies,
  tests: readonly TestText[],
  objects: readonly JsonObject[],
): PatchResult | undefined {
  const simulation = simulate(view, objects);
  const kinds = { ...simulation.kinds, onUnknownField: () => {} };
  const samples = tests
    .filter((file) => mayConcern(file, [policy.name], view))
    .flatMap((file) => readTestObjects(file, { ...simulation, kinds }));

  // The copy gets the project's params. If those patch no test's object, the tests' own params may.
  const trial = patchTrialOf(policy, view, kinds);
  const withOwnParams = ({ params }: AssumedCluster): CompiledPolicies => ({
    ...view,
    params: [...params.values()].flat(),
  });
  return (
    worstOf(samples.map(({ request, facts }) => trial(request, facts))) ??
    worstOf(samples.map(({ request, facts }) => patchTrialOf(policy, withOwnParams(facts), kinds)(request, facts)))
  );
}

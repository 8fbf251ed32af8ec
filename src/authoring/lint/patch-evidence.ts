/**
 * Looks for an object that a validation denies without a mutation's patch, and admits with it. It runs both policies
 * on simple objects, and then on those of the project's tests. If it finds none, nothing follows: a real object may
 * still depend on the patch.
 */

import { type AssumedCluster, type Simulation, simulate } from '#authoring/simulate';
import { readTestObjects, type TestText } from '#authoring/simulate/samples';
import type { PatchDependency } from '#compiler/webhook';
import type { AdmissionRequest } from '#engine/kubernetes';
import { allPolicies, type CompiledPolicies } from '#engine/policy';
import { type JsonObject, memoFor, objectAt, stringifyJson } from '#engine/values';
import { TEAM_NAMESPACE } from './own-requests.ts';
import { podsPatchedBy, simpleObjects } from './simple-objects.ts';
import { ANY_REGISTRY, buildCreation, inEveryNamespace, runnerOf } from './trial-runs.ts';

export interface RepairedObject {
  readonly manifest: JsonObject;
  /** Set for the object of a test. */
  readonly place?: string;
}

interface Sample extends RepairedObject {
  /** Its creation. `undefined` for an object that no API server would take. */
  readonly request: AdmissionRequest | undefined;
  /** What its test says of the cluster. */
  readonly cluster?: AssumedCluster;
}

// Pairs of one view share their samples, and pairs with one mutation its patches.
const simulations = memoFor<Simulation>();
const simpleSamples = memoFor<Sample>(2_000);
const testedSamples = memoFor<readonly Sample[]>(1_000);
const specialPods = memoFor<readonly JsonObject[]>();
const patchedObjects = memoFor<JsonObject | undefined>();

/** `view` has the cluster's params and exceptions. */
export function repairedObject(
  { validation, mutation, fields }: PatchDependency,
  view: CompiledPolicies,
  tests: readonly TestText[] = [],
): RepairedObject | undefined {
  const simulation = simulations(view, '', () => simulate(view, []));
  const kinds = { ...simulation.kinds, onUnknownField: () => {} };
  // The caller knows that some namespace has both.
  const pair = { ...view, validating: [inEveryNamespace(validation)], mutating: [inEveryNamespace(mutation)] };
  const [mutate, validate] = [runnerOf(pair, 'mutate', ANY_REGISTRY), runnerOf(pair, 'validate', ANY_REGISTRY)];
  const binding = mutation.bindings[0]?.name ?? '';

  /** `undefined` unless the mutation changes the object. */
  const applyPatch = (sample: Sample): JsonObject | undefined =>
    patchedObjects(sample, binding, () => {
      const outcome = sample.request && mutate(sample.request, sample.cluster);
      return outcome?.patch.length ? outcome.object : undefined;
    });

  const isRepaired = (sample: Sample): boolean => {
    const { request, cluster } = sample;
    const patched = applyPatch(sample);
    if (!patched || !request?.object) return false;

    // `undefined` if the policy needs a fact of the cluster.
    const admits = (object: JsonObject): boolean | undefined =>
      validate({ ...request, object: kinds.intake.prepare(object) }, cluster)?.verdict.allowed;
    return admits(patched) === true && admits(request.object) === false;
  };

  const toSample = (manifest: JsonObject): Sample =>
    simpleSamples(view, stringifyJson(manifest), () => ({
      manifest,
      request: buildCreation({ object: manifest, namespace: TEAM_NAMESPACE }, kinds),
    }));
  const special = (): readonly JsonObject[] =>
    specialPods(view, binding, () =>
      podsPatchedBy(mutation, (manifest) => applyPatch(toSample(manifest)) !== undefined),
    );
  for (const manifest of simpleObjects(pair, fields, special)) if (isRepaired(toSample(manifest))) return { manifest };

  for (const file of tests.filter((candidate) => mayConcern(candidate, [validation.name, mutation.name], view))) {
    const found = testedSamples(view, file.path, () => readSamples(file, { ...simulation, kinds })).find(isRepaired);
    if (found) return found;
  }
  return undefined;
}

/** Parsing all tests would take longer than the rest of `status`. So one in the folder of a third policy must name ours. */
export function mayConcern({ path, text }: TestText, names: readonly string[], compiled: CompiledPolicies): boolean {
  const folders = path.split(/[\\/]/).slice(-3, -1);
  if (names.some((name) => folders.includes(name) || text.includes(name))) return true;
  return !allPolicies(compiled).some(({ name }) => folders.includes(name));
}

function readSamples(file: TestText, simulation: Simulation): readonly Sample[] {
  return readTestObjects(file, simulation).flatMap(({ test, place, namespace, facts }) => {
    const manifest = objectAt(test, 'object');
    if (!manifest) return [];

    const { user } = test;
    const request = buildCreation(
      { object: manifest, namespace, ...(user !== undefined && { user }) },
      simulation.kinds,
    );
    return { manifest, place, request, cluster: facts };
  });
}

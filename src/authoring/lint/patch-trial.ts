/** Runs one mutation on one object and on its result, to see whether a native copy of it would do harm or good. */
import { type AssumedCluster, type Kinds, needsPatchProbe } from '#authoring/simulate';
import type { AdmissionRequest } from '#engine/kubernetes';
import { type CompiledMutatingPolicy, type CompiledPolicies, PATCH_RESULTS, type PatchResult } from '#engine/policy';
import { isList, isObject, type Json, type JsonObject, once } from '#engine/values';
import { canonicalJson } from '#runtime/bundle';
import { ANY_REGISTRY, inEveryNamespace, runnerOf } from './trial-runs.ts';

/** Returns `undefined` if the mutation does not patch the request's object, or needs a fact that `cluster` lacks. */
export type PatchTrial = (request: AdmissionRequest, cluster: AssumedCluster) => PatchResult | undefined;

/** `view` has the params. */
export function patchTrialOf(policy: CompiledMutatingPolicy, view: CompiledPolicies, { intake }: Kinds): PatchTrial {
  const runnerWith = (mutation: CompiledMutatingPolicy, params: CompiledPolicies['params']) =>
    runnerOf({ ...view, params, validating: [], mutating: [inEveryNamespace(mutation)] }, 'mutate', ANY_REGISTRY);
  const mutate = runnerWith(policy, view.params);
  const mutateBackwards = once(() => runnerWith(policy, view.params.map(withKeysReversed)));
  const probe = once(() => runnerWith(needsPatchProbe(policy), view.params));

  return (request, cluster) => {
    const outcome = mutate(request, cluster);
    if (!outcome?.object || outcome.patch.length === 0) return undefined;

    const patched = { ...request, object: intake.prepare(outcome.object) };
    const again = mutate(patched, cluster);
    if (!again?.verdict.allowed || again.patch.length > 0) return 'patches-again';

    // k8s: the API server walks a map in a random order. The engine takes the order of its keys.
    const namespaces = new Map([...(cluster.namespaces ?? [])].map(([name, one]) => [name, withKeysReversed(one)]));
    const object = request.object ? withKeysReversed(request.object) : null;
    const backwards = mutateBackwards()({ ...request, object }, { ...cluster, namespaces });
    if (canonicalJson(backwards?.object ?? null) !== canonicalJson(outcome.object)) return 'depends-on-map-order';

    return probe()(patched, cluster)?.verdict.allowed ? 'done' : 'still-matches';
  };
}

/** Returns the result that speaks most against a copy, or `undefined` if no object was patched. */
export function worstOf(results: readonly (PatchResult | undefined)[]): PatchResult | undefined {
  return PATCH_RESULTS.find((result) => results.includes(result));
}

function withKeysReversed(object: JsonObject): JsonObject {
  const reversed = (value: Json): Json => {
    if (isList(value)) return value.map(reversed);
    return isObject(value) ? withKeysReversed(value) : value;
  };
  return Object.fromEntries(
    Object.entries(object)
      .reverse()
      .map(([key, value]) => [key, reversed(value)]),
  );
}

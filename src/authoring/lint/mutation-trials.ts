/**
 * Runs mutations on simple objects, in the ways in which native copies would run. A trial can show that a copy changes
 * the result. It proves nothing about other objects.
 */
import { simulate } from '#authoring/simulate';
import { usualImages } from '#authoring/simulate/samples';
import { footprintOf } from '#compiler/webhook';
import type { AdmissionRequest } from '#engine/kubernetes';
import type { CompiledMutatingPolicy, CompiledPolicies, PatchResult } from '#engine/policy';
import { editAt, type JsonObject, memoFor, objectsAt, orNew } from '#engine/values';
import { canonicalJson } from '#runtime/bundle';
import { patchTrialOf, worstOf } from './patch-trial.ts';
import { podsPatchedBy, simpleObjects } from './simple-objects.ts';
import { trialCluster, trialNamespacesFor } from './trial-namespaces.ts';
import { ANY_REGISTRY, buildCreation, inEveryNamespace, runnerOf } from './trial-runs.ts';

type Mutation = CompiledMutatingPolicy;

/**
 * - `same`: both orders give what the function alone gives.
 * - `same-after-call`: they do, but only once the function has run too.
 * - `differs`: some object is stored in another form.
 * - `unknown`: no object gets a patch from both.
 */
export type OrderResult = 'same' | 'same-after-call' | 'differs' | 'unknown';

export interface MutationTrials {
  /** What the policy does with the objects that it patches. `undefined` if it patches none. */
  resultOf(policy: Mutation): PatchResult | undefined;
  /** Tries a copy of `second` before and after one of `first`. Without `hasCopy`, `first` runs only in the function. */
  compareOrders(first: Mutation, second: Mutation, hasCopy: boolean): OrderResult;
}

/** `ofCluster` has the cluster's params. Its exceptions are left out, or one could hide a patch from the trial. */
export function createMutationTrials(ofCluster: CompiledPolicies): MutationTrials {
  const view: CompiledPolicies = { ...ofCluster, exceptions: [], activeExceptions: [] };
  const kinds = { ...simulate(view, []).kinds, onUnknownField: () => {} };
  const only = (policies: readonly Mutation[]): CompiledPolicies => ({
    ...view,
    validating: [],
    mutating: policies.map(inEveryNamespace),
  });

  const cluster = trialCluster(view);
  const runners = new Map<string, ReturnType<typeof runnerOf>>();
  const results = memoFor<AdmissionRequest>();
  /** Returns the request after one call of the function: itself if nothing is patched, and without an object if it is denied. */
  const call = (request: AdmissionRequest, policies: readonly Mutation[]): AdmissionRequest => {
    const names = policies.map(({ name }) => name).join();
    return results(request, names, () => {
      const run = orNew(runners, names, () => runnerOf(only(policies), 'mutate', ANY_REGISTRY));
      const outcome = request.object ? run(request, cluster) : undefined;
      if (!outcome?.object) return { ...request, object: null };
      return outcome.patch.length > 0 ? { ...request, object: kinds.intake.prepare(outcome.object) } : request;
    });
  };
  const changes = (policy: Mutation, request: AdmissionRequest): boolean => {
    const result = call(request, [policy]);
    return result !== request && result.object !== null;
  };
  /** Returns the request after one call for each list of policies. */
  const after = (request: AdmissionRequest, ...calls: readonly (readonly Mutation[])[]): AdmissionRequest =>
    calls.reduce((patched, policies) => call(patched, policies), request);

  const toRequests = (manifest: JsonObject, policies: readonly Mutation[]): readonly AdmissionRequest[] =>
    trialNamespacesFor(policies).flatMap((namespace) => buildCreation({ object: manifest, namespace }, kinds) ?? []);
  const patchedPods = new Map<string, readonly JsonObject[]>();
  const findPatchedPods = (policy: Mutation): readonly JsonObject[] =>
    podsPatchedBy(policy, (manifest) => toRequests(manifest, [policy]).some((request) => changes(policy, request)));
  const samplesFor = (policies: readonly Mutation[]): readonly AdmissionRequest[] => {
    const written = policies.flatMap((policy) => footprintOf(policy).writes);
    const special = policies.flatMap((policy) => orNew(patchedPods, policy.name, () => findPatchedPods(policy)));
    // One policy may be for Pods with an annotation, and the other for images from some registry.
    const withImages = special.flatMap((pod) => usualImages(view).map((image) => withImage(pod, image)));
    return [...simpleObjects(only(policies), written, () => [...special, ...withImages])].flatMap((manifest) =>
      toRequests(manifest, policies),
    );
  };

  return {
    resultOf(policy) {
      const trial = patchTrialOf(policy, view, kinds);
      return worstOf(samplesFor([policy]).map((request) => trial(request, cluster)));
    },

    compareOrders(first, second, hasCopy) {
      const both = [first, second];
      const samples = samplesFor(both);
      const inBothOrders = [
        [[first], [second]],
        [[second], [first]],
      ];
      const orders = hasCopy ? inBothOrders : [[[second]]];
      const stored = (request: AdmissionRequest, calls: readonly (readonly Mutation[])[]): string =>
        canonicalJson(after(request, ...calls).object ?? null);
      const differsWith = (...later: readonly (readonly Mutation[])[]): boolean =>
        samples.some((request) =>
          orders.some((order) => stored(request, [...order, ...later]) !== stored(request, [both])),
        );

      const needsCall = differsWith();
      if (needsCall && differsWith(both)) return 'differs';

      const getsBoth = (request: AdmissionRequest): boolean =>
        changes(first, request) && (changes(second, request) || changes(second, after(request, [first])));
      if (!samples.some(getsBoth)) return 'unknown';
      return needsCall ? 'same-after-call' : 'same';
    },
  };
}

function withImage(pod: JsonObject, image: string): JsonObject {
  const containers = objectsAt(pod, 'spec', 'containers').map((container) => ({ ...container, image }));
  return editAt(pod, ['spec'], (spec) => ({ ...spec, containers }));
}

/**
 * Runs mutations on simple objects, in the ways in which native copies would run. A trial can show that a copy changes
 * the result. It proves nothing about other objects.
 */
import { simulate } from '#authoring/simulate';
import { usualImages } from '#authoring/simulate/samples';
import { NEEDS_PATCH } from '#engine/policy';
import { footprintOf } from '#compiler/webhook';
import type { AdmissionRequest } from '#engine/kubernetes';
import type { CompiledMutatingPolicy, CompiledPolicies, Outcome } from '#engine/policy';
import { editAt, type JsonObject, objectsAt, orNew } from '#engine/values';
import { canonicalJson } from '#runtime/bundle';
import { TEAM_NAMESPACE } from './own-requests.ts';
import { podsPatchedBy, simpleObjects } from './simple-objects.ts';
import { buildCreation, inEveryNamespace, runnerOf } from './trial-runs.ts';

type Mutation = CompiledMutatingPolicy;

/**
 * - `same`: both orders give what the function alone gives.
 * - `same-after-call`: they do, but only once the function has run too.
 * - `differs`: some object is stored in another form.
 * - `unknown`: no object gets a patch from both.
 */
export type OrderResult = 'same' | 'same-after-call' | 'differs' | 'unknown';

export interface MutationTrials {
  /** Whether the policy changes some object that it has just patched. */
  patchesTwice(policy: Mutation): boolean;
  /** Whether the policy says that an object with its patch needs no more, so that the prefilter makes no call. */
  isDoneAfterPatch(policy: Mutation): boolean;
  /** Tries copies of two policies in both orders. */
  compareOrders(first: Mutation, second: Mutation): OrderResult;
}

/** `view` has the cluster's params and exceptions. */
export function createMutationTrials(view: CompiledPolicies): MutationTrials {
  const kinds = { ...simulate(view, []).kinds, onUnknownField: () => {} };
  const only = (policies: readonly Mutation[]): CompiledPolicies => ({
    ...view,
    validating: [],
    mutating: policies.map(inEveryNamespace),
  });

  const runners = new Map<string, ReturnType<typeof runnerOf>>();
  /** Runs policies as one call of the function does. `undefined` if they need a fact of the cluster. */
  const run = (policies: readonly Mutation[], request: AdmissionRequest): Outcome | undefined => {
    const names = policies.map(({ name }) => name).join();
    return orNew(runners, names, () => runnerOf(only(policies), 'mutate'))(request);
  };
  const changes = (policy: Mutation, request: AdmissionRequest): boolean =>
    Boolean(run([policy], request)?.patch.length);

  /** Returns the request after one call for each list of policies. A denied request has no object. */
  const after = (request: AdmissionRequest, ...calls: readonly (readonly Mutation[])[]): AdmissionRequest => {
    let { object } = request;
    for (const policies of calls) {
      const patched = object && run(policies, { ...request, object })?.object;
      object = patched ? kinds.intake.prepare(patched) : null;
    }
    return { ...request, object: object ?? null };
  };

  const toRequest = (manifest: JsonObject): readonly AdmissionRequest[] => {
    const request = buildCreation({ object: manifest, namespace: TEAM_NAMESPACE }, kinds);
    return request ? [request] : [];
  };
  const samplesFor = (policies: readonly Mutation[]): readonly AdmissionRequest[] => {
    const written = policies.flatMap((policy) => footprintOf(policy).writes);
    const special = policies.flatMap((policy) =>
      podsPatchedBy(policy, (manifest) => toRequest(manifest).some((request) => changes(policy, request))),
    );
    // One policy may be for Pods with an annotation, and the other for images from some registry.
    const withImages = special.flatMap((pod) => usualImages(view).map((image) => withImage(pod, image)));
    return [...simpleObjects(only(policies), written, () => [...special, ...withImages])].flatMap(toRequest);
  };

  const patchedSamples = new Map<string, readonly AdmissionRequest[]>();
  const patchedBy = (policy: Mutation): readonly AdmissionRequest[] =>
    orNew(patchedSamples, policy.name, () =>
      samplesFor([policy])
        .filter((request) => changes(policy, request))
        .map((request) => after(request, [policy])),
    );

  return {
    patchesTwice: (policy) => patchedBy(policy).some((request) => changes(policy, request)),

    isDoneAfterPatch(policy) {
      if (policy.variables.some(({ name }) => name === NEEDS_PATCH)) return true;

      const stillRuns = (request: AdmissionRequest): boolean =>
        run([policy], request)?.records.some(({ kind }) => kind === 'mutate') ?? true;
      return patchedBy(policy).length > 0 && !patchedBy(policy).some(stillRuns);
    },

    compareOrders(first, second) {
      const both = [first, second];
      const samples = samplesFor(both);
      const orders = [
        [[first], [second]],
        [[second], [first]],
      ];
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

/**
 * Looks for an object that a validation denies without a mutation's patch, and admits with it. It runs both policies
 * on simple objects, and then on those of the project's tests. If it finds none, nothing follows: a real object may
 * still depend on the patch.
 */
import { buildRequest, type Kinds, kindsOf } from '#authoring/simulate';
import type { PatchDependency } from '#compiler/webhook';
import { InputError } from '#engine/diagnostics';
import type { AdmissionRequest } from '#engine/kubernetes';
import type { CompiledPolicies } from '#engine/policy';
import { type JsonObject, memoFor } from '#engine/values';
import { OWN_NAMESPACE } from './own-requests.ts';
import { podsPatchedBy, simpleObjects } from './simple-objects.ts';
import type { TestedObjects } from './tested-objects.ts';
import { ANY_REGISTRY, inEveryNamespace, runnerOf } from './trial-runs.ts';

export interface RepairedObject {
  readonly manifest: JsonObject;
  /** Set for the object of a test. */
  readonly place?: string;
}

const kindsOfViews = memoFor<Kinds>();
const specialPods = memoFor<readonly JsonObject[]>();
const requestsOfManifests = memoFor<AdmissionRequest | undefined>();

/** `view` has the cluster's params and exceptions. */
export function repairedObject(
  { validation, mutation, fields }: PatchDependency,
  view: CompiledPolicies,
  tested: TestedObjects = () => [],
): RepairedObject | undefined {
  const kinds = kindsOfViews(view, '', () => ({ ...kindsOf(view), onUnknownField: () => {} }));
  // The caller knows that some namespace has both.
  const pair = { ...view, validating: [inEveryNamespace(validation)], mutating: [inEveryNamespace(mutation)] };
  const [mutate, validate] = [runnerOf(pair, 'mutate', ANY_REGISTRY), runnerOf(pair, 'validate', ANY_REGISTRY)];

  // `undefined` if the policy needs a fact of the cluster.
  const admits = (request: AdmissionRequest, object: JsonObject): boolean | undefined =>
    validate({ ...request, object: kinds.intake.prepare(object) })?.verdict.allowed;

  /** `undefined` unless the mutation changes the object. */
  const patchOf = (manifest: JsonObject) => {
    const request = requestsOfManifests(manifest, '', () => creationOf(manifest, kinds));
    const { object: after, patch = [] } = (request && mutate(request)) ?? {};
    return request?.object && after && patch.length > 0 ? { request, before: request.object, after } : undefined;
  };
  const isRepaired = (manifest: JsonObject): boolean => {
    const trial = patchOf(manifest);
    return (
      trial !== undefined &&
      admits(trial.request, trial.after) === true &&
      admits(trial.request, trial.before) === false
    );
  };

  // This search is most of the work, and the same for each validation.
  const special = specialPods(view, mutation.bindings[0]?.name ?? '', () =>
    podsPatchedBy(mutation, (manifest) => patchOf(manifest) !== undefined),
  );

  for (const manifest of simpleObjects(pair, fields, special)) if (isRepaired(manifest)) return { manifest };
  return tested().find(({ manifest }) => isRepaired(manifest));
}

/** `undefined` for an object that no API server would take. */
function creationOf(object: JsonObject, kinds: Kinds): AdmissionRequest | undefined {
  try {
    return buildRequest({ object, namespace: OWN_NAMESPACE }, kinds);
  } catch (error) {
    if (error instanceof InputError) return undefined;
    throw error;
  }
}

/** Writes compiled policies as manifests again, because a bundle keeps no files. */
import { nativeManifestsOf } from '#compiler/native';
import { allPolicies, type CompiledException, type CompiledPolicies, type CompiledPolicy } from '#engine/policy';
import type { JsonObject } from '#engine/values';

/** Returns a policy and its bindings. Its `help` is left out, which `nativeManifestsOf` would write into each message. */
export function policyManifests(policy: CompiledPolicy): readonly JsonObject[] {
  if ('mutations' in policy) return nativeManifestsOf(policy);
  const { help: _, ...withoutHelp } = policy;
  return nativeManifestsOf(withoutHelp);
}

/** Returns the policies, params and exceptions of one cluster's view. Definitions and attestors cannot be written again. */
export function viewManifests(view: CompiledPolicies): readonly JsonObject[] {
  return [
    ...allPolicies(view).flatMap(policyManifests),
    ...view.params,
    ...(view.activeExceptions ?? []).map(exceptionManifest),
  ];
}

/** The exception holds in the cluster, so it needs no field that chooses clusters. */
function exceptionManifest(exception: CompiledException): JsonObject {
  const {
    name,
    policies,
    containerValues,
    matchConditions,
    clusters: _names,
    clusterSelector: _selector,
    ...spec
  } = exception;
  const conditions = matchConditions?.map((condition) => ({
    name: condition.name,
    expression: condition.expression.source,
  }));
  return {
    apiVersion: 'postern.dev/v1',
    kind: 'Exception',
    metadata: { name },
    spec: {
      ...(policies.length > 0 && { policies }),
      namespaces: ['*'],
      ...spec,
      ...(containerValues && { allow: containerValues }),
      ...(conditions && { matchConditions: conditions }),
    },
  };
}

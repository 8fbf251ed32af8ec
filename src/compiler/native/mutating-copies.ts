/**
 * Builds native copies of mutating policies. A copy patches before any webhook is called, and the function goes on
 * evaluating the policy. The prefilter then sees an object that needs no patch, and makes no call.
 *
 * This file has what a policy must meet by itself. authoring/lint/copied-mutations.ts chooses among such policies.
 */
import { BUILTIN_RESOURCES, minorOf, POLICY_GROUP } from '#engine/kubernetes';
import type { CompiledMutatingPolicy, CompiledPolicies } from '#engine/policy';
import type { JsonObject } from '#engine/values';
import { withInlineParams } from './inline-params.ts';
import { nativeManifestsOf } from './manifests.ts';
import { AFTER_UPGRADE, outside, whyClusterCannotRun } from './native-copies.ts';
import { type OwnRequests, withoutOwnRequests } from './own-requests.ts';
import { exceptionsFromMutation, mutationWithExceptions } from './with-exceptions.ts';

/** The first minor version whose API server gets copies. The beta API of earlier ones crashes on some JSON Patches. */
export const MUTATING_COPIES_SINCE = 36;

/** The settings of a cluster that decide whether a mutation gets a copy. */
export interface CopyingCluster {
  readonly kubernetes?: string | undefined;
  readonly mutateFirst?: boolean | undefined;
}

/** Says why a mutation cannot have a copy, whatever the other policies are, and what would change that. `undefined` if it can. */
export function whyNoMutatingCopy(
  policy: CompiledMutatingPolicy,
  view: CompiledPolicies,
  { kubernetes, mutateFirst }: CopyingCluster,
): string | undefined {
  if (kubernetes !== undefined && minorOf(kubernetes) < MUTATING_COPIES_SINCE)
    return `a native copy of a mutation needs Kubernetes 1.${MUTATING_COPIES_SINCE}. ${AFTER_UPGRADE}`;

  const missing = whyClusterCannotRun(policy, view, kubernetes);
  if (missing !== undefined) return missing;
  if (policy.reinvocationPolicy !== 'IfNeeded')
    return 'with a native copy it would run twice, so it must leave a patched object as it is, and needs `reinvocationPolicy: IfNeeded`';
  if (!mutateFirst)
    return 'without `mutateFirst`, a native copy would overtake the webhooks of others. Remove `mutateFirst: false` from postern.yaml';
  if (withInlineParams(policy, view.params).some(({ paramKind }) => paramKind))
    return 'a native copy of a mutation needs all its params among the policy files. Add them there, with their namespace in `paramRef`';
  if (matchesMoreThanWebhooks(policy))
    return `a native copy would patch what no webhook gets, because its rules have a wildcard or the group ${POLICY_GROUP}. Name only other resources`;
  // k8s: the API server polls schemas every five seconds, and until then answers 503 whatever `failurePolicy` says.
  if (matchesCustomGroup(policy))
    return 'for five seconds after a CustomResourceDefinition is made, a native copy would refuse its objects. There is no way around that for custom resources, so give built-in ones a policy of their own';

  // In the function, an error in such a condition only means that the exception does not apply.
  const conditional = exceptionsFromMutation(policy, view.activeExceptions).find(
    ({ matchConditions }) => matchConditions?.length,
  );
  if (conditional)
    return `a native copy would fail for each error in the conditions of the exception ${conditional.name}. Limit that exception by \`objects\` instead`;
  return undefined;
}

function matchesMoreThanWebhooks({ matchConstraints }: CompiledMutatingPolicy): boolean {
  return (matchConstraints?.resourceRules ?? []).some(
    ({ apiGroups = [], resources = [] }) =>
      apiGroups.includes(POLICY_GROUP) || [...apiGroups, ...resources].some((name) => name.includes('*')),
  );
}

function matchesCustomGroup({ matchConstraints }: CompiledMutatingPolicy): boolean {
  const groups = (matchConstraints?.resourceRules ?? []).flatMap(({ apiGroups = [] }) => apiGroups);
  return groups.some((name) => !BUILTIN_RESOURCES.some(({ group }) => group === name));
}

/** Returns the manifests of a mutation's copies, each with its bindings. The arguments are as for `nativeCopiesOf`. */
export function mutatingCopiesOf(
  policy: CompiledMutatingPolicy,
  view: CompiledPolicies,
  excluded: readonly string[],
  own: OwnRequests = {},
): readonly JsonObject[] {
  const narrowed = withoutOwnRequests(outside(excluded, policy), own);
  const excepted = mutationWithExceptions(narrowed, view.activeExceptions);
  return withInlineParams(excepted, view.params).flatMap(nativeManifestsOf);
}

/**
 * Finds what a check denies besides the values that `allow` can list, by running it on trial Pods. An exception
 * with `allow` does not excuse that.
 */

import { assumedCluster, buildRequest, clusterKindsFor } from '#authoring/simulate';
import { BARE_POD, listPodVariants, wrapTemplate } from '#authoring/simulate/samples';
import { queryExpressions } from '#compiler/compile';
import { type AdmissionRequest, POD_KIND, WORKLOAD_KINDS } from '#engine/kubernetes';
import {
  admit,
  type CompiledPolicies,
  type CompiledValidatingPolicy,
  checkOf,
  type Facts,
  loadPolicies,
  NO_FACTS,
  type PolicySet,
  viewOf,
  withoutGroups,
} from '#engine/policy';
import type { AllowedList } from '#engine/policy/matching/allowed-lists.ts';
import { type JsonObject, memoFor, unbounded } from '#engine/values';

export interface OtherDenials {
  /** The check fails for a Pod that sets nothing, so it demands a field. */
  readonly deniesBarePod: boolean;
  /** Otherwise, the paths of the fields that make it fail. */
  readonly fields: readonly string[];
}

const NAMESPACE = 'default';

/** Which paths of trial Pods are values of each list. */
const PATHS: Readonly<Record<AllowedList, RegExp>> = {
  capabilities: /\.capabilities\.add$/,
  hostPaths: /\.hostPath\b/,
  hostPorts: /\.hostPort$/,
  sysctls: /\.sysctls\b/,
};

const trials = memoFor<OtherDenials>();

/** `listed` are the lists that the exception has. */
export function otherDenials(
  compiled: CompiledPolicies,
  policy: CompiledValidatingPolicy,
  check: string,
  listed: readonly string[],
): OtherDenials {
  const { deniesBarePod, fields } = trials(policy, check, () => tryCheck(compiled, policy, check));
  const excused = Object.entries(PATHS).flatMap(([list, path]) => (listed.includes(list) ? path : []));

  return { deniesBarePod, fields: fields.filter((field) => !excused.some((path) => path.test(field))) };
}

function tryCheck(compiled: CompiledPolicies, policy: CompiledValidatingPolicy, check: string): OtherDenials {
  const alone = withOnlyCheck(policy, check);
  const { exceptions: _, ...rest } = withoutGroups({ ...compiled, validating: [alone], mutating: [] });
  const policies = loadPolicies(viewOf(rest, { now: 0 }), { lazy: true });
  if ('error' in policies) return { deniesBarePod: false, fields: [] };

  const kinds = clusterKindsFor({});
  // A policy can judge Pods, or only the workloads that make them.
  const requestsFor = [POD_KIND, ...WORKLOAD_KINDS].map((kind) => {
    const metadata = { name: 'trial', namespace: NAMESPACE };
    const request = buildRequest({ object: wrapTemplate(kind, BARE_POD, metadata) }, kinds);
    return (pod: JsonObject): AdmissionRequest => ({
      ...request,
      object: wrapTemplate(kind, pod, kind === POD_KIND ? {} : metadata),
    });
  });
  const denies = (pod: JsonObject): boolean => requestsFor.some((requestFor) => isDenied(policies, requestFor(pod)));
  if (denies(BARE_POD)) return { deniesBarePod: true, fields: [] };

  const query = queryExpressions(
    alone.validations.map(({ expression }) => expression),
    policy.variables,
  );
  const denied = listPodVariants(query).filter(({ pod }) => denies(pod));
  return { deniesBarePod: false, fields: [...new Set(denied.map(({ field }) => field))] };
}

/**
 * The check denies wherever its rules match, since selectors and conditions can name the excepted workloads. An error is
 * not a denial here: a trial Pod can lack what every real Pod has.
 */
function withOnlyCheck(policy: CompiledValidatingPolicy, check: string): CompiledValidatingPolicy {
  return {
    ...policy,
    failurePolicy: 'Ignore',
    matchConditions: [],
    validations: policy.validations.filter((validation) => checkOf(validation) === check),
    bindings: policy.bindings.map(({ matchResources: _, ...binding }) => ({ ...binding, validationActions: ['Deny'] })),
    ...(policy.matchConstraints && {
      matchConstraints: { ...policy.matchConstraints, namespaceSelector: {}, objectSelector: {} },
    }),
  };
}

/** A param that only the cluster has is taken as empty. With any other fact that is missing, the Pod is not denied. */
function isDenied(policies: PolicySet, request: AdmissionRequest): boolean {
  const facts: Facts = assumedCluster({ params: new Map() }).atHand?.(NAMESPACE) ?? NO_FACTS;

  let answer = admit(policies, 'validate', request, facts, unbounded());
  if (answer.kind === 'needs') {
    const empty = { kind: 'found', value: [{ metadata: { name: 'trial' }, data: {}, spec: {} }] } as const;
    const params = new Map(answer.params.map(({ key }) => [key, empty]));
    answer = admit(policies, 'validate', request, { ...facts, params }, unbounded());
  }
  return answer.kind === 'outcome' && !answer.verdict.allowed;
}

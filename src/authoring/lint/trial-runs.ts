/** Runs policies on requests that `lint` makes up. */

import { type AssumedCluster, assumedCluster, buildRequest, type Kinds } from '#authoring/simulate';
import { InputError } from '#engine/diagnostics';
import type { AdmissionRequest } from '#engine/kubernetes';
import {
  admit,
  type CompiledPolicies,
  type CompiledPolicy,
  type CompiledValidatingPolicy,
  type Facts,
  loadPolicies,
  NO_FACTS,
  type Outcome,
  type Phase,
} from '#engine/policy';
import { type JsonObject, unbounded } from '#engine/values';
import { TEAM_NAMESPACE } from './own-requests.ts';

/** Each tag has a digest, so that a mutation can pin it. */
export const ANY_REGISTRY = { images: () => ({ digest: `sha256:${'0'.repeat(64)}` }) };

/** Returns the policy with only its bindings that deny, each widened to all namespaces. */
export function denyingEverywhere(policy: CompiledValidatingPolicy): CompiledValidatingPolicy {
  const bindings = policy.bindings.filter(({ validationActions }) => validationActions.includes('Deny'));
  return inEveryNamespace({ ...policy, bindings });
}

/** A trial stands for a request in any namespace that the policy selects. */
export function inEveryNamespace<Policy extends CompiledPolicy>(policy: Policy): Policy {
  const anywhere = <Match extends object>(match: Match): Match => ({ ...match, namespaceSelector: {} });
  const bindings = policy.bindings.map((binding) => ({
    ...binding,
    ...(binding.matchResources && { matchResources: anywhere(binding.matchResources) }),
  }));

  return {
    ...policy,
    bindings,
    ...(policy.matchConstraints && { matchConstraints: anywhere(policy.matchConstraints) }),
  };
}

/**
 * The function gives `undefined` if the policies need a fact, such as a param of the cluster or a look-up.
 * It takes the request's namespace from `cluster`, where it has no labels by default.
 */
export function runnerOf(
  compiled: CompiledPolicies,
  phase: Phase,
  moreFacts: Partial<Facts> = {},
): (request: AdmissionRequest, cluster?: AssumedCluster) => Outcome | undefined {
  const policies = loadPolicies(compiled, { lazy: true });

  return (request, cluster = { params: new Map() }) => {
    const facts = {
      ...(assumedCluster(cluster).atHand?.(request.namespace || TEAM_NAMESPACE) ?? NO_FACTS),
      ...moreFacts,
    };
    const answer = 'error' in policies ? undefined : admit(policies, phase, request, facts, unbounded());
    return answer?.kind === 'outcome' ? answer : undefined;
  };
}

/** Builds the request that creates a test's object. `undefined` for an object that no API server would take. */
export function buildCreation(test: JsonObject, kinds: Kinds): AdmissionRequest | undefined {
  try {
    return buildRequest(test, kinds);
  } catch (error) {
    if (error instanceof InputError) return undefined;
    throw error;
  }
}

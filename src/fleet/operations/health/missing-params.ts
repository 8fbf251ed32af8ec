/**
 * Names the params that bindings cannot find. With `parameterNotFoundAction: Allow`, a typo there admits everything.
 */

import type { ClusterClient } from '#cluster-client';
import {
  allPolicies,
  type CompiledBinding,
  type CompiledPolicies,
  type CompiledValidatingPolicy,
  viewOf,
} from '#engine/policy';
import { canonicalJson, isInEffect } from '#runtime/bundle';
import { isSecret, type MissingParam, missingParamsIn, paramScopeOf, readSnapshot, scopeOf } from '#runtime/facts';
import { readFacts } from '#snapshots';
import { unlessLost } from '../bundles/archive.ts';
import type { Fleet } from '../fleet.ts';
import type { ObservedClusterState } from '../state/cluster-state.ts';

/**
 * Returns a sentence for each binding that finds no param, with what it then does. That is not an error: a param
 * may be meant only for other clusters.
 */
export async function missingParams(
  { archive }: Fleet,
  { cluster, observed: { snapshot }, wanted, now }: ObservedClusterState,
  client: ClusterClient | undefined,
): Promise<readonly string[]> {
  const inSnapshot = snapshot?.kind === 'stored' ? snapshot.missingParams : [];
  const liveClient = cluster.facts?.source === 'live' ? client : undefined;

  const compiled = await unlessLost(archive.policies(wanted.digest));
  if (!compiled) return [];

  const view = viewOf(compiled, wanted);
  const missing = liveClient ? await missingInCluster(liveClient, view) : inSnapshot;

  const suspended = (cluster.suspensions ?? [])
    .filter((suspension) => isInEffect(suspension, now))
    .map(({ policy }) => policy);

  const sentences: string[] = [];
  for (const policy of allPolicies(view)) {
    const denial = suspended.includes(policy.name)
      ? 'will deny all that it matches once the suspension of its policy ends'
      : 'denies all that it matches';

    for (const binding of policy.bindings) {
      const problem = paramProblem(view, policy.paramKind, binding, missing);
      if (!problem) continue;

      const effect = problem.isError && policy.failurePolicy !== 'Ignore' ? denial : 'does nothing';
      sentences.push(`the binding ${binding.name} ${effect}, because ${problem.cause}`);
    }
  }
  return sentences;
}

/**
 * Says why a binding finds no param, if it finds none. With `isError` the policy's `failurePolicy` then decides, and
 * otherwise the binding is skipped.
 */
function paramProblem(
  view: CompiledPolicies,
  paramKind: CompiledValidatingPolicy['paramKind'],
  { paramRef }: CompiledBinding,
  missing: readonly MissingParam[],
): { readonly cause: string; readonly isError: boolean } | undefined {
  if (paramKind && !paramKind.resource) {
    const cause = `no CustomResourceDefinition among the policies has its param kind, ${paramKind.kind} (${paramKind.apiVersion})`;
    return { cause, isError: true };
  }

  const scope = paramScopeOf(view, paramKind, paramRef);
  const param = scope && missing.find((candidate) => canonicalJson(candidate.scope) === canonicalJson(scope));
  if (!param) return undefined;

  return {
    cause: explainMissingParam(param),
    isError: param.isUnserved || paramRef?.parameterNotFoundAction === 'Deny',
  };
}

/** Asks the cluster which params of a view it lacks. Secrets, and what this account may not list, are not reported. */
async function missingInCluster(client: ClusterClient, view: CompiledPolicies): Promise<readonly MissingParam[]> {
  const params = scopeOf(view).params.filter((param) => !isSecret(param));
  const { document } = await readFacts(client, { namespaces: false, access: false, params }, 'self-managed');
  return missingParamsIn(readSnapshot(document));
}

function explainMissingParam({
  scope: { apiVersion, kind, name, selector, namespace, namespaced },
  isUnserved,
}: MissingParam): string {
  if (isUnserved) return `the cluster does not serve its param kind, ${kind} (${apiVersion})`;

  const which = name === undefined ? selector && ` with the labels \`${selector}\`` : ` \`${name}\``;
  const place = namespace === undefined ? ' in any namespace' : ` in the namespace ${namespace}`;
  return `its param is missing: the cluster has no ${kind}${which}${namespaced ? place : ''}`;
}

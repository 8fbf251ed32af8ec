/** Native copies: policies that the API server runs too, so that they hold while the function does not answer. */

import { compileExpression, lowestVersion, whyNotNative } from '#compiler/compile';
import { minorOf } from '#engine/kubernetes';
import { type CompiledPolicies, isPattern } from '#engine/policy';
import type { JsonObject } from '#engine/values';
import { type BoundPolicy, outsideOfPatterns } from '#engine/webhook';
import { byNamespace, withInlineParams } from './inline-params.ts';
import { manifestsOf } from './manifests.ts';
import { type OwnRequests, withoutOwnRequests } from './own-requests.ts';
import { paramWatches } from './param-watch.ts';
import { withConditionsOf, withExceptions } from './with-exceptions.ts';

export interface NativeCopies {
  /** Param watches first, then each policy with its bindings: the order in which to apply them. */
  readonly objects: readonly JsonObject[];
  readonly policies: readonly string[];
  /** For each marked policy that only the function runs, its name and the reason. */
  readonly leftOut: readonly string[];
}

/** `view` is that of the cluster (`viewOf`), `kubernetes` its minor version, and `excluded` its namespaces without policies. */
export function nativeCopiesOf(
  view: CompiledPolicies,
  kubernetes: string | undefined,
  excluded: readonly string[],
  own: OwnRequests = {},
): NativeCopies {
  const leftOut: string[] = [];
  const policies = view.validating.filter((policy) => {
    if (!policy.backstop || policy.bindings.length === 0) return false;
    const { minor, because } = lowestVersion(withConditionsOf(policy, view.activeExceptions));
    const extension = whyNotNative(policy);
    if (!extension && kubernetes !== undefined && minor <= minorOf(kubernetes)) return true;
    const why =
      kubernetes === undefined ? 'the version of the cluster is not known' : `${because} needs Kubernetes 1.${minor}`;
    leftOut.push(`${policy.name}: ${extension ?? why}`);
    return false;
  });
  const copies = policies.flatMap((policy) => {
    const narrowed = outside(excluded, policy);
    return withInlineParams(withExceptions(withoutOwnRequests(narrowed, own), view.activeExceptions), view.params);
  });
  const watches = paramWatches(copies.flatMap(({ paramKind }) => paramKind ?? []));
  return { objects: [...watches, ...copies.flatMap(manifestsOf)], policies: policies.map(({ name }) => name), leftOut };
}

/** The policy without the namespaces of these names and patterns. */
export function outside<Policy extends BoundPolicy>(excluded: readonly string[], policy: Policy): Policy {
  const names = excluded.filter((name) => !isPattern(name));
  const conditions = outsideOfPatterns(excluded).map(({ name, expression: source }) => {
    const result = compileExpression(source, 'matchCondition', { params: false, variables: [] });
    return {
      name,
      expression: result.ok ? { source, code: result.code, type: 'bool' } : { source, error: result.error },
    };
  });
  return {
    ...policy,
    matchConstraints: byNamespace('NotIn', names, policy.matchConstraints ?? {}),
    matchConditions: [...policy.matchConditions, ...conditions],
  };
}

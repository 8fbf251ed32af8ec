/**
 * Builds native copies: policies that the API server runs too, so that they hold while the function does not answer. A
 * validating policy gets one if it is marked as a `backstop`, has a binding, and the cluster's version can run it.
 * A mutating one must meet further conditions (mutating-copies.ts).
 */

import { compileExpression, lowestVersion, whyNotNative } from '#compiler/compile';
import { minorOf } from '#engine/kubernetes';
import { type CompiledPolicies, type CompiledPolicy, isPattern } from '#engine/policy';
import type { JsonObject } from '#engine/values';
import { outsideOfPatterns } from '#engine/webhook';
import { byNamespace, withInlineParams } from './inline-params.ts';
import { nativeManifestsOf } from './manifests.ts';
import { type OwnRequests, withoutOwnRequests } from './own-requests.ts';
import { paramWatches } from './param-watch.ts';
import { withConditionsOf, withExceptions } from './with-exceptions.ts';

export interface NativeCopies {
  /** Param watches first, then each policy with its bindings: the order in which to apply them. */
  readonly objects: readonly JsonObject[];
  /** The names of the policies that have a copy. */
  readonly policies: readonly string[];
  /** The name of each marked policy that only the function runs, with the reason. */
  readonly leftOut: readonly string[];
}

/**
 * Builds the native copies for one cluster. `view` has the policies as that cluster sees them (`viewOf`), `kubernetes`
 * is its minor version, such as `1.32`, and `excluded` has the names and patterns of its namespaces without policies.
 */
export function nativeCopiesOf(
  view: CompiledPolicies,
  kubernetes: string | undefined,
  excluded: readonly string[],
  own: OwnRequests = {},
): NativeCopies {
  const leftOut: string[] = [];
  const policies = view.validating.filter((policy) => {
    if (!policy.backstop || policy.bindings.length === 0) return false;

    const reason = whyClusterCannotRun(policy, view, kubernetes);
    if (reason !== undefined) leftOut.push(`${policy.name}: ${reason}`);
    return reason === undefined;
  });

  const copies = policies.flatMap((policy) => {
    const narrowed = withoutOwnRequests(outside(excluded, policy), own);
    const excepted = withExceptions(narrowed, view.activeExceptions);
    return withInlineParams(excepted, view.params);
  });

  // Only a copy that still reads params from the cluster has a `paramKind`.
  const watches = paramWatches(copies.flatMap(({ paramKind }) => paramKind ?? []));
  return {
    objects: [...watches, ...copies.flatMap(nativeManifestsOf)],
    policies: policies.map(({ name }) => name),
    leftOut,
  };
}

export const AFTER_UPGRADE = 'The first sync after an upgrade of the cluster installs it';

/** Says why an API server of this minor version cannot run a policy with its exceptions, or `undefined` if it can. */
export function whyClusterCannotRun(
  policy: CompiledPolicy,
  { activeExceptions }: CompiledPolicies,
  kubernetes: string | undefined,
): string | undefined {
  const extension = whyNotNative(policy);
  if (extension) return `${extension}. There is no way around that`;
  if (kubernetes === undefined)
    return 'the version of the cluster is not known. Give it as `kubernetes` in postern.yaml';

  const { minor, because } = lowestVersion(withConditionsOf(policy, activeExceptions));
  return minor <= minorOf(kubernetes) ? undefined : `${because} needs Kubernetes 1.${minor}. ${AFTER_UPGRADE}`;
}

/**
 * Narrows a policy so that it skips the excluded namespaces. Names go into its `namespaceSelector`. A selector cannot
 * match a pattern, so patterns become match conditions. Those are compiled, because simulations run the result in the
 * engine.
 */
export function outside<Policy extends CompiledPolicy>(excluded: readonly string[], policy: Policy): Policy {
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

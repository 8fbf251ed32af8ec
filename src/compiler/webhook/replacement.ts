/**
 * Decides whether a cluster's webhooks can take over from an *original*: a native policy that was imported into postern
 * and is still in the cluster. The *copy* is the imported policy.
 *
 * The caller is src/fleet/operations/objects/originals.ts.
 */
import type { CompiledPolicies, Phase } from '#engine/policy';
import { boundIn } from './entries.ts';
import { unreachable } from './generation-warnings.ts';
import { outageInPhase } from './outage.ts';
import type { Routing } from './routing.ts';
import { isEnforcing } from './subjects.ts';

export interface Replacement {
  /** Why the copy does not enforce what it is written for, so that the original must stay. */
  readonly obstacle: string | undefined;
  /** Whether requests pass without some binding of the copy while the function does not answer. */
  readonly isSkippedInOutage: boolean;
}

/**
 * Says how far the policy `name` can replace its native original. `compiled` is the view that decides in the cluster.
 */
export function replacementBy(name: string, phase: Phase, compiled: CompiledPolicies, routing: Routing): Replacement {
  const enforcing = boundIn(compiled, phase, routing).filter(
    ({ policy, binding }) => policy.name === name && isEnforcing(binding),
  );

  // No policy counts as native here: the question is what an outage does once the original is gone.
  const { skips } = outageInPhase(phase, routing, compiled, []);
  return {
    obstacle:
      enforcing.length === 0
        ? `\`${name}\` has no binding that denies here`
        : enforcing.flatMap(unreachable)[0]?.message,
    isSkippedInOutage: enforcing.some(({ binding }) => skips.includes(binding.name)),
  };
}

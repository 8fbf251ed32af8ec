/**
 * Finds denials that depend on a patch. With a mirror for images and a list of allowed registries, ordinary Pods comply
 * only after the mutation. An outage skips that, and the API server then refuses them as violators.
 *
 * An outage is a time in which the function does not answer (outage.ts). The result only feeds a warning, and changes
 * no webhook.
 */
import { repairableFields } from '#compiler/compile';
import type { CompiledMutatingPolicy, CompiledPolicies, CompiledValidatingPolicy } from '#engine/policy';
import { groupsOf } from '#engine/values';
import type { BoundPolicy } from '#engine/webhook';
import { type Bound, boundIn, type EntrySettings } from './entries.ts';
import { isSatisfiable } from './label-sets.ts';
import { canMeet } from './order/dependencies.ts';
import { outageInPhase } from './outage.ts';
import type { RoutingEntry } from './routing-entry.ts';

/** The names of two policies. */
export interface PatchDependency {
  readonly validation: string;
  readonly mutation: string;
}

/**
 * Lists the pairs of a validation that holds in an outage, and a mutation that is skipped then and may repair what the
 * validation checks. In doubt, a pair is listed. `native` names the policies that the API server runs too.
 */
export function patchDependencies(
  routing: EntrySettings & { readonly entries: readonly RoutingEntry[] },
  compiled: CompiledPolicies,
  native: readonly string[],
): readonly PatchDependency[] {
  const { skips } = outageInPhase('mutate', routing, compiled, native);
  if (skips.length === 0) return [];

  const { refusesViolators } = outageInPhase('validate', routing, compiled, native);
  const mutations = boundIn(compiled, 'mutate', routing).filter(({ binding }) => skips.includes(binding.name));
  const denials = boundIn(compiled, 'validate', routing).filter(({ binding }) =>
    refusesViolators.includes(binding.name),
  );

  // Bindings for different namespaces can still meet at an object without a namespace.
  const candidates = denials.flatMap((denial) =>
    mutations
      .filter((mutation) => shareNamespace(mutation, denial) || canMeet(mutation, denial))
      .map((mutation) => ({ denial, mutation })),
  );
  return groupsOf(candidates, ({ denial, mutation }) => `${denial.policy.name} ${mutation.policy.name}`)
    .filter((pairs) => pairs.some(({ denial, mutation }) => canRepair(mutation, denial)))
    .map(([{ denial, mutation }]) => ({ validation: denial.policy.name, mutation: mutation.policy.name }));
}

/**
 * Whether some namespace can match both bindings. All terms of a binding have the same requirements on the namespace's
 * name, so the first stands for all.
 */
function shareNamespace(first: Bound, second: Bound): boolean {
  const requirementsOf = ({ checks, terms }: Bound) => [...checks.namespace, ...(terms[0]?.namespaces ?? [])];
  return isSatisfiable([...requirementsOf(first), ...requirementsOf(second)]);
}

/** Whether the mutation may write a field in a way that satisfies the validation. */
function canRepair(mutation: Bound, denial: Bound): boolean {
  // INVARIANT: `boundIn` gives each phase the policies of its kind.
  const writer = narrowedToBinding(mutation) as CompiledMutatingPolicy;
  return repairableFields(writer, narrowedToBinding(denial) as CompiledValidatingPolicy).length > 0;
}

/** Returns the policy with its rules narrowed to those that its binding matches too. */
function narrowedToBinding({ policy, binding, terms }: Bound): BoundPolicy {
  if (!policy.matchConstraints || !binding.matchResources?.resourceRules?.length) return policy;

  return { ...policy, matchConstraints: { ...policy.matchConstraints, resourceRules: terms.map(({ rule }) => rule) } };
}

/**
 * Finds denials that depend on a patch. With a mirror for images and a list of allowed registries, ordinary Pods comply
 * only after the mutation. An outage skips that, and the API server then refuses them as violators.
 *
 * An outage is a time in which the function does not answer (outage.ts). The result only feeds a warning, and changes
 * no webhook.
 */

import { type KnownParams, repairableFields } from '#compiler/compile';
import type {
  CompiledBinding,
  CompiledMutatingPolicy,
  CompiledPolicies,
  CompiledPolicy,
  CompiledValidatingPolicy,
} from '#engine/policy';
import { bundledParams } from '#engine/policy/matching/params.ts';
import type { JsonObject } from '#engine/values';
import { boundIn, type EntrySettings, type PolicyWithBinding } from './entries.ts';
import { isSatisfiable } from './label-sets.ts';
import { canMeet } from './order/dependencies.ts';
import { outageInPhase } from './outage.ts';
import type { RoutingEntry } from './routing-entry.ts';

/** Two policies, each with only one of its bindings, and with only the rules that this matches too. */
export interface PatchDependency {
  readonly validation: CompiledValidatingPolicy;
  readonly mutation: CompiledMutatingPolicy;
  /** Those through which the mutation may repair a violation. `*` stands for any index or key. */
  readonly fields: readonly (readonly string[])[];
}

/**
 * Lists the pairs of a validation that holds in an outage, and a mutation that is skipped then and may repair what the
 * validation checks. It leaves out a pair only if the fields, or the keys in the policies' params, rule that
 * out. `native` names the policies that the API server runs too.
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
  return candidates.flatMap(({ denial, mutation }) => dependencyOf(mutation, denial, compiled) ?? []);
}

/**
 * Whether some namespace can match both bindings. All terms of a binding have the same requirements on the namespace's
 * name, so the first stands for all.
 */
function shareNamespace(first: PolicyWithBinding, second: PolicyWithBinding): boolean {
  const requirementsOf = ({ checks, terms }: PolicyWithBinding) => [
    ...checks.namespace,
    ...(terms[0]?.namespaces ?? []),
  ];
  return isSatisfiable([...requirementsOf(first), ...requirementsOf(second)]);
}

function dependencyOf(
  writer: PolicyWithBinding,
  denial: PolicyWithBinding,
  { params }: CompiledPolicies,
): PatchDependency | undefined {
  // INVARIANT: `boundIn` gives each phase the policies of its kind.
  const mutation = narrowedToBinding(writer) as CompiledMutatingPolicy;
  const validation = narrowedToBinding(denial) as CompiledValidatingPolicy;

  const known = { mutation: paramsOf(writer, params), validation: paramsOf(denial, params) };
  const fields = repairableFields(mutation, validation, undefined, known);
  if (fields.length === 0) return undefined;

  const isBinding = (bound: PolicyWithBinding) => (binding: CompiledBinding) => binding.name === bound.binding.name;
  return {
    mutation: { ...mutation, bindings: mutation.bindings.filter(isBinding(writer)) },
    validation: { ...validation, bindings: validation.bindings.filter(isBinding(denial)) },
    fields,
  };
}

/** The params that a binding has for every request. `undefined` if they come from the cluster. */
function paramsOf(
  { policy: { paramKind }, binding: { paramRef } }: PolicyWithBinding,
  all: readonly JsonObject[],
): KnownParams {
  if (!paramKind || !paramRef) return [];

  const ofKind = all.filter(({ apiVersion, kind }) => apiVersion === paramKind.apiVersion && kind === paramKind.kind);
  const found = bundledParams(paramKind, paramRef, ofKind);
  return found.length > 0 ? found : undefined;
}

/** Returns the policy with its rules narrowed to those that its binding matches too. */
function narrowedToBinding({ policy, binding, terms }: PolicyWithBinding): CompiledPolicy {
  if (!policy.matchConstraints || !binding.matchResources?.resourceRules?.length) return policy;

  return { ...policy, matchConstraints: { ...policy.matchConstraints, resourceRules: terms.map(({ rule }) => rule) } };
}

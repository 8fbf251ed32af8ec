/** Lets a command predict a patch in the order of a cluster's webhooks. */
import type { CompiledPolicies } from '#engine/policy';
import { planRouting, type RoutingOptions } from '../routing.ts';
import { bindingsByCall } from './calls.ts';

/**
 * Returns the view with its mutations in the order of the webhooks that `options` would give. A policy with bindings in
 * several webhooks is listed once for each.
 */
export function inWebhookOrder(view: CompiledPolicies, options: RoutingOptions): CompiledPolicies {
  const bindings = view.mutating.flatMap((policy) => policy.bindings);
  if (bindings.length < 2) return view;

  const { entries } = planRouting([{ ...view, validating: [] }], { ...options, skipsFilters: true }).routing;
  const calls = bindingsByCall(entries, view);
  if (calls.length < 2) return view;

  const positions = new Map(calls.flatMap((names, position) => [...names].map((name) => [name, position] as const)));
  const bound = calls.flatMap((_, position) =>
    view.mutating.flatMap((policy) => {
      const own = policy.bindings.filter(({ name }) => (positions.get(name) ?? 0) === position);
      return own.length > 0 ? [{ ...policy, bindings: own }] : [];
    }),
  );
  return { ...view, mutating: [...bound, ...view.mutating.filter((policy) => policy.bindings.length === 0)] };
}

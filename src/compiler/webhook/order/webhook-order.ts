/**
 * Lets a command, such as the audit, predict a patch in the order of a cluster's webhooks. The engine applies mutations
 * in the order of their list, which is by name. A cluster calls one webhook after the other, and that order can differ.
 */
import type { CompiledPolicies } from '#engine/policy';
import { planRouting, type RoutingOptions } from '../routing.ts';
import { bindingsByCall } from './calls.ts';

/**
 * Returns the view (the compiled policies of one cluster) with its mutations in the order of the webhooks that
 * `options` would give. A policy with bindings in several webhooks is listed once for each. Policies without bindings
 * come last.
 */
export function inWebhookOrder(view: CompiledPolicies, options: RoutingOptions): CompiledPolicies {
  const bindings = view.mutating.flatMap((policy) => policy.bindings);
  if (bindings.length < 2) return view;

  const { entries } = planRouting([{ ...view, validating: [] }], { ...options, skipsFilters: true }).routing;
  const calls = bindingsByCall(entries, view);
  if (calls.length < 2) return view;

  // A binding that is in no call, because it matches no request, counts for the first one.
  const positions = new Map(calls.flatMap((names, position) => [...names].map((name) => [name, position] as const)));
  const ordered = calls.flatMap((_, position) =>
    view.mutating.flatMap((policy) => {
      const bindingsInCall = policy.bindings.filter(({ name }) => (positions.get(name) ?? 0) === position);
      return bindingsInCall.length > 0 ? [{ ...policy, bindings: bindingsInCall }] : [];
    }),
  );
  return { ...view, mutating: [...ordered, ...view.mutating.filter((policy) => policy.bindings.length === 0)] };
}

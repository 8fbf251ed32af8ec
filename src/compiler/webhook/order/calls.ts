/**
 * Lists the mutating calls of a routing in the order in which the API server makes them. inversions.ts checks that
 * order, and webhook-order.ts simulates it.
 *
 * A call is usually one entry (../entries.ts). Entries that divide the requests among them (`Share`) count as one call.
 */
import type { CompiledPolicies } from '#engine/policy';
import { groupsOf } from '#engine/values';
import { policiesOfEntry } from '#engine/webhook';
import type { RoutingEntry } from '../routing-entry.ts';

export type NamedEntry = Pick<RoutingEntry, 'phase' | 'name' | 'share'>;

/**
 * Returns for each mutating call the names of the bindings that it runs. `entries` must be in the routing's order. The
 * bindings are selected by the entry's name, as the function does it, so `compiled` can be any revision.
 */
export function bindingsByCall(
  entries: readonly NamedEntry[],
  compiled: CompiledPolicies,
): readonly ReadonlySet<string>[] {
  const mutating = entries.filter(({ phase }) => phase === 'mutate');
  const calls = groupsOf(mutating, ({ name, share }) => (share ? `call ${share.call}` : name));

  return calls.map((sharing) => {
    const policies = sharing.flatMap(({ name }) => policiesOfEntry(compiled, 'mutate', name).mutating);
    return new Set(policies.flatMap(({ bindings }) => bindings.map(({ name }) => name)));
  });
}

/** The mutating calls of a routing, in their order. */
import type { CompiledPolicies } from '#engine/policy';
import { groupsOf } from '#engine/values';
import { policiesOfEntry } from '#engine/webhook';
import type { RoutingEntry } from '../routing-entry.ts';

export type NamedEntry = Pick<RoutingEntry, 'phase' | 'name' | 'share'>;

/**
 * Returns for each mutating call the names of the bindings that it runs. Entries that share their requests are one
 * call.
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

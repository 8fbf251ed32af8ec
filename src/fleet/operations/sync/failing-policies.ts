/** Keeps a sync from enforcing a policy that is known to refuse compliant requests too. */
import { findCertainFailures } from '#compiler/compile/warnings/certain-failures.ts';
import { InputError } from '#engine/diagnostics';
import type { CompiledPolicies } from '#engine/policy';
import type { Channel } from '#runtime/bundle';
import { unlessLost } from '../bundles/archive.ts';
import type { Fleet } from '../fleet.ts';

/**
 * Throws `InputError` if a policy always fails, unless it already does so in the channel or its canary. Such a project
 * must still be able to sync its other changes.
 */
export async function refuseNewFailures(
  { archive }: Fleet,
  compiled: CompiledPolicies,
  active: Channel | undefined,
): Promise<void> {
  const failures = new Map(findCertainFailures(compiled));
  if (failures.size === 0) return;

  const canary = active?.candidate?.shadow ? undefined : active?.candidate;
  for (const { digest } of [active, canary].filter((enforced) => enforced !== undefined)) {
    const published = await unlessLost(archive.policies(digest));
    // Nobody can tell what a lost bundle had, and this sync may be the one that restores it.
    if (!published) return;
    for (const policy of findCertainFailures(published).keys()) failures.delete(policy);
  }

  const reasons = [...failures].map(
    ([policy, { message, help }]) =>
      `${policy} would refuse every request that it applies to, because ${message}${help ? `; ${help}` : ''}`,
  );
  if (reasons.length > 0) throw new InputError(`nothing was published: ${reasons.join('\n')}`);
}

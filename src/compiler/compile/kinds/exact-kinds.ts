/** The kinds on which a proof about a policy may rely. */
import { type MatchResources, type NamedRule, type ObjectKind, splitResource } from '#engine/kubernetes';
import { BUILTIN_GROUPS, matchedKinds } from './matched-kinds.ts';
import type { ServedKind } from './mutated-kinds.ts';

/**
 * Lists the matched kinds, or none if the rules could match further kinds in some cluster. So each group must be known,
 * and no group, resource or subresource may be `*`: `pods/*` also gets a PodExecOptions.
 */
export function listExactKinds(
  match: MatchResources | undefined,
  served: readonly ServedKind[],
): readonly ObjectKind[] {
  const isExact = ({ apiGroups = [], resources = [] }: NamedRule): boolean => {
    const serves = (group: string, entry: string): boolean =>
      served.some((row) => row.group === group && row.resource === splitResource(entry).resource);

    return resources.every(
      (entry) =>
        !entry.includes('*') &&
        apiGroups.some((group) => serves(group, entry)) &&
        apiGroups.every((group) => BUILTIN_GROUPS.has(group) || serves(group, entry)),
    );
  };

  const { kinds, complete } = matchedKinds(match, served);
  return complete && match?.resourceRules?.every(isExact) ? kinds : [];
}

/**
 * The API server converts an object once for each call: not at all if a rule of the webhook names the request's version,
 * and otherwise to that of the first rule which matches. So policies that need different conversions cannot share an
 * entry. These are the words of an entry's name that keep them apart, each with a digest of a policy.
 *
 * INVARIANT: installed URLs have these digests. To divide policies in another way, add a word.
 */

import { splitResource } from '#engine/kubernetes';
import type { CompiledPolicy } from '#engine/policy';
import { hashOf } from './hash.ts';
import { EVENT_GROUPS } from './rules.ts';

/** Equal for policies that name the same API versions. */
function versionsOf({ matchConstraints }: CompiledPolicy): string {
  const rules = matchConstraints?.resourceRules ?? [];
  return hashOf([...new Set(rules.flatMap(({ apiVersions = [] }) => apiVersions))].sort());
}

/** Equal for policies that match Events in the same API groups, or in none. */
function eventGroupsOf({ matchConstraints }: CompiledPolicy): string {
  const groups = (matchConstraints?.resourceRules ?? [])
    .filter(({ resources = [] }) => resources.some((entry) => ['events', '*'].includes(splitResource(entry).resource)))
    .flatMap(({ apiGroups = [] }) => apiGroups);
  return hashOf(EVENT_GROUPS.filter((group) => groups.includes(group) || groups.includes('*')));
}

/** Equal for policies with the same rules in the same order. They always need the same conversions. */
function rulesOf({ matchConstraints }: CompiledPolicy): string {
  const rules = matchConstraints?.resourceRules ?? [];
  return hashOf(rules.map((rule) => [rule.operations, rule.apiGroups, rule.apiVersions, rule.resources, rule.scope]));
}

export type ConversionWord = 'versions' | 'events' | 'rules';

/** The ways to group policies, from the one that makes the fewest entries to the one that makes the most. */
export const CONVERSION_WORDS: readonly (readonly [ConversionWord, (policy: CompiledPolicy) => string])[] = [
  ['versions', versionsOf],
  ['events', eventGroupsOf],
  ['rules', rulesOf],
];

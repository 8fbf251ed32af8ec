/**
 * The custom kinds that `postern add --kind` has added to a policy for Pod templates.
 *
 * Without a schema, each field of such a template needs guards for its type, so the filter of one policy could take
 * most of the room in a webhook. The filter of a binding for only those kinds therefore has nothing but the policy's
 * match conditions, which let an update pass that leaves the template alone. The policy opts in by the name of a match
 * condition, because a bundle keeps those, and no annotations.
 */
import type { Rule } from '#engine/webhook';

const CONDITION_SUFFIX = '/has-a-pod-template';

/** Completes "it is not filtered, because …". INVARIANT: stored routings have this text in the digests of bindings. */
export const FOR_ADDED_KINDS = 'it is for a custom workload, whose fields can have any type';

/** Names the match condition for a kind such as `rollouts.argoproj.io`. */
export function addedKindCondition(kind: string): string {
  return `${kind}${CONDITION_SUFFIX}`;
}

/** Lists the added kinds, each as `<resource>.<group>`. `conditionNames` are those of a policy's match conditions. */
export function listAddedKinds(conditionNames: readonly string[]): readonly string[] {
  return conditionNames
    .filter((name) => name.endsWith(CONDITION_SUFFIX))
    .map((name) => name.slice(0, -CONDITION_SUFFIX.length));
}

/** Whether there are rules, and they match nothing but some of `kinds`. */
export function areOnlyForKinds(
  rules: readonly Partial<Pick<Rule, 'apiGroups' | 'resources'>>[],
  kinds: readonly string[],
): boolean {
  const matched = rules.flatMap(({ apiGroups = [], resources = [] }) =>
    apiGroups.flatMap((group) => resources.map((resource) => `${resource}.${group}`)),
  );
  return matched.length > 0 && matched.every((kind) => kinds.includes(kind));
}

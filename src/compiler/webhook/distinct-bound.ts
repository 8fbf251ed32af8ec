/**
 * Removes duplicates from the bindings of several revisions, before layout.ts groups them into entries. One routing
 * serves the current revision, the previous one and a canary, and most bindings are the same in all of them.
 */
import { memoFor, order } from '#engine/values';
import { asksOf, CONVERSION_WORDS } from '#engine/webhook';
import type { PolicyWithBinding } from './entries.ts';
import { footprintOf } from './order/footprint.ts';

const keys = memoFor<string>();

/**
 * Sorts bindings by name, and keeps only one copy of a binding that needs the same webhook in several revisions. With
 * `isOrdered`, two revisions of a mutation also stay apart if they use different fields, because they can need
 * different places in the order.
 *
 * Of equal copies, the last one is kept. The order of the result reaches the stored routing, and so its id.
 */
export function distinctBound(bound: readonly PolicyWithBinding[], isOrdered: boolean): readonly PolicyWithBinding[] {
  const identify = (member: PolicyWithBinding): string =>
    isOrdered ? `${webhookKey(member)} ${JSON.stringify(footprintOf(member.policy))}` : webhookKey(member);

  const byKey = new Map(bound.map((member) => [identify(member), member]));
  return [...byKey].sort(([a], [b]) => order(a, b)).map(([, member]) => member);
}

/**
 * Returns a key that is equal for bindings that need the same webhook. It has the names, all other fields of `PolicyWithBinding`,
 * and the digests by which entries are divided for conversions and access checks. It is also the sort key, so the names
 * must come first.
 */
function webhookKey(bound: PolicyWithBinding): string {
  return keys(bound, '', () => {
    const { policy, binding, ...webhookFields } = bound;
    const [versions, ...finer] = CONVERSION_WORDS.map(([, digestOf]) => digestOf(policy));
    return `${policy.name} ${binding.name} ${versions} ${JSON.stringify(webhookFields)} ${asksOf(policy, undefined)} ${finer}`;
  });
}

/** Joins the bindings of several revisions. */
import { memoFor, order } from '#engine/values';
import { asksOf, CONVERSION_WORDS } from '#engine/webhook';
import type { Bound } from './entries.ts';
import { footprintOf } from './order/footprint.ts';

const keys = memoFor<string>();

/**
 * Sorts bindings by name, and keeps only one copy of a binding that needs the same webhook in several revisions. With
 * `isOrdered`, two revisions of a mutation also stay apart if they use different fields, because they can need
 * different places in the order.
 */
export function distinctBound(bound: readonly Bound[], isOrdered: boolean): readonly Bound[] {
  const identify = (member: Bound): string =>
    isOrdered ? `${webhookKey(member)} ${JSON.stringify(footprintOf(member.policy))}` : webhookKey(member);

  const byKey = new Map(bound.map((member) => [identify(member), member]));
  return [...byKey].sort(([a], [b]) => order(a, b)).map(([, member]) => member);
}

function webhookKey(bound: Bound): string {
  return keys(bound, '', () => {
    const { policy, binding, ...rest } = bound;
    const [versions, ...finer] = CONVERSION_WORDS.map(([, digestOf]) => digestOf(policy));
    return `${policy.name} ${binding.name} ${versions} ${JSON.stringify(rest)} ${asksOf(policy, undefined)} ${finer}`;
  });
}

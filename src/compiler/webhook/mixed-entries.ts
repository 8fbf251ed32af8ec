/**
 * Lets mutations with `failurePolicy: Fail` and with `Ignore` share an entry, so that one call applies all their
 * patches. Such an entry is *mixed*.
 *
 * Its open webhook comes first, gets each request that any of the policies needs, and runs them all. Its closed webhook
 * is a *guard*: it has the conditions of the `Fail` policies (runtime/serve/decider/guard-call.ts). After their patches
 * these are usually false, so the guard is called only if the first call has failed, or if a condition stays true. An
 * outage therefore refuses the same requests as without mixing.
 *
 * An entry is a set of bindings that the function evaluates in one call (entries.ts). layout.ts mixes entries where
 * that saves calls.
 */
import { groupsOf } from '#engine/values';
import { digestOfChecks } from '#engine/webhook';
import { type EntryPlan, MOST_CHECKED, type PolicyWithBinding, planEntries } from './entries.ts';
import type { EntryShard, RoutingEntry } from './routing-entry.ts';

/**
 * Like `planEntries`, but it mixes the bindings that have `reinvocationPolicy: IfNeeded`. Only those bear the guard's
 * call, which can run them a second time.
 */
export function planMixedEntries(bound: readonly PolicyWithBinding[]): readonly EntryPlan[] {
  const reinvoked = bound.filter(({ reinvocationPolicy }) => reinvocationPolicy === 'IfNeeded');
  const hasBothPolicies = groupsOf(reinvoked, ({ failurePolicy }) => failurePolicy).length > 1;
  // With more selectors than that, the function would need facts to match some of them.
  const fitsSelectors = groupsOf(reinvoked, ({ checks }) => digestOfChecks(checks)).length <= MOST_CHECKED;
  if (!hasBothPolicies || !fitsSelectors) return planEntries(bound);

  const asFailing = bound.map((member) =>
    reinvoked.includes(member) ? { ...member, failurePolicy: 'Fail' as const } : member,
  );
  return planEntries(asFailing).map((plan) => {
    if (plan.reinvocationPolicy === 'Never') return plan;

    const { failurePolicy: _, ...scope } = plan.scope;
    return { ...plan, scope, isMixed: true };
  });
}

/** Returns the webhooks of a mixed entry in the order of their calls. */
export function guardedParts(open: readonly EntryShard[], closed: readonly EntryShard[]): readonly EntryShard[] {
  if (closed.length === 0) return open;

  return [
    ...open.map((part): EntryShard => ({ ...part, role: 'guarded' })),
    ...closed.map((part): EntryShard => ({ ...part, role: 'guard' })),
  ];
}

/** Whether any of these entries has a guard. An older function does not know what that asks of it. */
export function hasGuards(entries: readonly RoutingEntry[]): boolean {
  return entries.some(({ parts = [] }) => parts.some(({ role }) => role === 'guard'));
}

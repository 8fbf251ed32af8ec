/** A request that an exception lets pass is recorded as a warning. People should see it apart from the violators. */
import { notedExceptions } from '#engine/policy';
import { groupBy } from '#engine/values';
import type { Violation } from '#runtime/bundle';
import type { Count, ObjectViolation, Summary } from './summary.ts';

export type ShownAction = Violation['action'] | 'Excepted';
export type ShownActions = Readonly<Record<ShownAction, number>>;

export interface ShownCount extends Count {
  readonly actions: ShownActions;
}

/** Returns the action of a record, or `Excepted`. A message can imitate an exception's note, so a denial stays one. */
export function showAction({ action, message }: Pick<Violation, 'action' | 'message'>): ShownAction {
  const hasPassed = action === 'Warn' || action === 'Audit';
  return hasPassed && notedExceptions(message).length > 0 ? 'Excepted' : action;
}

/** Returns the counts of a summary with the excepted requests apart. JSON keeps those in `Warn` and `Audit`. */
export function countExceptedApart(
  summary: Summary,
): Readonly<Record<'policies' | 'byNamespace' | 'byCluster' | 'byDay', readonly ShownCount[]>> {
  const excepted = summary.objects.filter((violation) => showAction(violation) === 'Excepted');

  const split = (counts: readonly Count[], getName: (violation: ObjectViolation) => string): readonly ShownCount[] => {
    const byName = groupBy(excepted, getName);
    return counts.map((row) => {
      const actions = { ...row.actions, Excepted: 0 };
      for (const { action, count } of byName.get(row.name) ?? []) {
        actions[action] -= count;
        actions.Excepted += count;
      }
      return { ...row, actions };
    });
  };

  return {
    policies: split(summary.policies, ({ policy }) => policy),
    byNamespace: split(summary.byNamespace, ({ namespace = '' }) => namespace),
    byCluster: split(summary.byCluster, ({ cluster }) => cluster),
    byDay: split(summary.byDay, ({ time }) => time.slice(0, 10)),
  };
}

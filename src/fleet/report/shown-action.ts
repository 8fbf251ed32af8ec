/** A request that an exception lets pass is recorded as a warning. People should see it apart from the violators. */
import { notedExceptions } from '#engine/policy';
import { groupBy } from '#engine/values';
import type { Violation } from '#runtime/bundle';
import { countByAction, countRequests, type RequestCount, sumOf } from './request-count.ts';
import { ACTIONS, type Count, type ObjectViolation, type Summary } from './summary.ts';

export type ShownAction = Violation['action'] | 'Excepted';
export type ShownActions = Readonly<Record<ShownAction, number>>;

export interface ShownCount extends Count {
  readonly actions: ShownActions;
  readonly requests: RequestTotal;
}

export interface RequestTotal extends RequestCount {
  /** Those of `count` that were denied, failed or were undecided. */
  readonly refused: number;
}

/** Returns the action of a record, or `Excepted`. A message can imitate an exception's note, so a denial stays one. */
export function showAction({ action, message }: Pick<Violation, 'action' | 'message'>): ShownAction {
  const hasPassed = action === 'Warn' || action === 'Audit';
  return hasPassed && notedExceptions(message).length > 0 ? 'Excepted' : action;
}

/** Counts requests by the action that is shown for them. */
export function countShown(violations: readonly ObjectViolation[]): Omit<ShownCount, 'name'> {
  return { ...countByAction(violations, [...ACTIONS, 'Excepted'], showAction), requests: countOnce(violations) };
}

/** Counts each request once, also if it has several actions, such as a warning and a denial. */
export function countOnce(violations: readonly ObjectViolation[]): RequestTotal {
  const refusals = violations.filter(({ action }) => action !== 'Warn' && action !== 'Audit');
  const [all, refused] = [countRequests(violations), countRequests(refusals)];
  if (all.countsViolations || refused.countsViolations)
    return { count: sumOf(violations), refused: sumOf(refusals), countsViolations: true };
  return { count: all.count, refused: refused.count };
}

/** Returns the counts of a summary with the excepted requests apart. JSON keeps those in `Warn` and `Audit`. */
export function countExceptedApart(
  summary: Summary,
): Readonly<Record<'policies' | 'byNamespace' | 'byCluster' | 'byDay', readonly ShownCount[]>> {
  const split = (counts: readonly Count[], getName: (violation: ObjectViolation) => string): readonly ShownCount[] => {
    const byName = groupBy(summary.objects, getName);
    return counts.map(({ countsViolations: _, ...row }) => ({ ...row, ...countShown(byName.get(row.name) ?? []) }));
  };

  return {
    policies: split(summary.policies, ({ policy }) => policy),
    byNamespace: split(summary.byNamespace, ({ namespace = '' }) => namespace),
    byCluster: split(summary.byCluster, ({ cluster }) => cluster),
    byDay: split(summary.byDay, ({ time }) => time.slice(0, 10)),
  };
}

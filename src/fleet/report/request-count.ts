/**
 * Counts the requests behind records of violations. A request that fails two checks has a record for each, and no id
 * that joins them.
 */
import { groupsOf } from '#engine/values';
import type { Violation } from '#runtime/bundle';

type Recorded = Violation & { readonly cluster: string };

export interface RequestCount {
  readonly count: number;
  /** Set if the records do not show which of them share a request. `count` is then the number of violations. */
  readonly countsViolations?: true;
}

/** The stored records of one call can have times that differ by this much. */
const REVIEW_MS = 100;
/** The same for two webhooks that one request calls at once. With the prefilter, one denies and the other warns. */
const TWO_WEBHOOKS_MS = 250;

export function countRequests(violations: readonly Recorded[]): RequestCount {
  const counts = groupsOf(violations, requestKey).map(requestsForOneObject);
  if (counts.includes(undefined)) return { count: sumOf(violations), countsViolations: true };
  return { count: counts.reduce((sum: number, count = 0) => sum + count, 0) };
}

/** Counts the requests of each action. If the records do not allow that for one action, all are counted as violations. */
export function countByAction<Action extends string, Record extends Recorded>(
  violations: readonly Record[],
  actions: readonly Action[],
  actionOf: (violation: Record) => Action,
): { readonly actions: { readonly [Name in Action]: number }; readonly countsViolations?: true } {
  const groups = actions.map((action) => violations.filter((violation) => actionOf(violation) === action));
  const requests = groups.map(countRequests);
  const countsViolations = requests.some((one) => one.countsViolations);

  const counts = countsViolations ? groups.map(sumOf) : requests.map(({ count }) => count);
  const entries = actions.map((action, index) => [action, counts[index]]);
  return { actions: Object.fromEntries(entries), ...(countsViolations && { countsViolations }) };
}

/** Is equal for records that could be about the same request. */
function requestKey({ cluster, time, operation, resource, namespace, name, workload, byWorkload }: Recorded): string {
  return JSON.stringify([cluster, time.slice(0, 10), operation, resource, namespace, byWorkload ? workload : name]);
}

/** `undefined` if two checks have failed in the same period, but not at the same times. */
function requestsForOneObject(records: readonly Recorded[]): number | undefined {
  // Records with the same first time, last time and count are about the same requests.
  const series = groupsOf(records, ({ time, last, count }) => `${time} ${last} ${count}`).map((same) => ({
    ...same[0],
    checks: same.map(({ policy, binding, check }) => `${policy} ${binding} ${check}`),
  }));
  series.sort((first, second) => Date.parse(first.time) - Date.parse(second.time));

  // One request fails a check once, so series that share a check have different requests, whenever they were.
  let running: typeof series = [];
  let count = 0;
  for (const next of series) {
    const slackAfter = ({ action }: Recorded): number => (action === next.action ? REVIEW_MS : TWO_WEBHOOKS_MS);
    running = running.filter((earlier) => endOf(earlier) + slackAfter(earlier) >= Date.parse(next.time));
    const withOtherChecks = running.filter(({ checks }) => !checks.some((check) => next.checks.includes(check)));

    const [other, third] = withOtherChecks;
    if (!other) {
      running.push(next);
      count += next.count;
    } else if (!third && areOfSameRequests(other, next)) other.checks.push(...next.checks);
    else return undefined;
  }
  return count;
}

/**
 * Whether two webhooks have recorded the same requests: as many, and from and until almost the same time. Records with
 * one action may as well be of a client that has tried again at once, so they never count as such.
 */
function areOfSameRequests(first: Recorded, second: Recorded): boolean {
  const gaps = [Date.parse(first.time) - Date.parse(second.time), endOf(first) - endOf(second)];
  const isAlike = first.count === second.count && gaps.every((gap) => Math.abs(gap) <= TWO_WEBHOOKS_MS);
  return isAlike && first.action !== second.action;
}

/** The time of a record's last request, in milliseconds since the epoch. */
function endOf({ time, last = time }: Recorded): number {
  return Date.parse(last);
}

export function sumOf(records: readonly Pick<Violation, 'count'>[]): number {
  return records.reduce((sum, { count }) => sum + count, 0);
}

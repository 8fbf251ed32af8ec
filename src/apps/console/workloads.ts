/** Violations by workload and by day, with the names and the counts of `postern report`. */
import { DAY_MS, groupBy, groupsOf } from '#engine/values';
import { countOnce, countRequests, type ObjectViolation, type RequestCount } from '#fleet/report';

/** Whether a cluster has the object of a violation now. It is `unreadable` if kubectl fails there. */
export type ObjectPresence = 'stored' | 'absent' | 'unreadable';

export interface Finding extends RequestCount {
  /** The newest violation. */
  readonly latest: ObjectViolation;
  /** RFC 3339. */
  readonly firstSeen: string;
  readonly clusters: readonly string[];
}

export interface WorkloadRow extends RequestCount {
  /** Like `deployments.apps shop/web`. */
  readonly title: string;
  /** One for each policy, action and message. */
  readonly findings: readonly Finding[];
}

export function titleOf({ resource, namespace, name, byWorkload }: ObjectViolation): string {
  const place = [namespace, name].filter(Boolean).join('/');
  const others = byWorkload ? 'or others of its workload' : '';
  return [resource || 'unreadable requests', place, others].filter(Boolean).join(' ');
}

/** A record's `time` is that of its first request on a day. */
export function lastSeen({ time, last = time }: ObjectViolation): string {
  return last;
}

/** Across clusters; the most requests first. */
export function byWorkload(violations: readonly ObjectViolation[]): readonly WorkloadRow[] {
  const newestFirst = violations.toSorted((a, b) => Date.parse(lastSeen(b)) - Date.parse(lastSeen(a)));
  const workloads = groupsOf(newestFirst, titleOf).map((records) => {
    const findings = groupsOf(records, ({ policy, action, message }) => JSON.stringify([policy, action, message])).map(
      (same): Finding => ({
        latest: same[0],
        firstSeen: same.map(({ time }) => time).reduce((a, b) => (Date.parse(b) < Date.parse(a) ? b : a)),
        clusters: [...new Set(same.toReversed().map(({ cluster }) => cluster))],
        ...countRequests(same),
      }),
    );
    return {
      title: titleOf(records[0]),
      findings: findings.sort((a, b) => b.count - a.count),
      ...countRequests(records),
    };
  });
  return workloads.sort((a, b) => b.count - a.count);
}

export interface WorkloadDay extends ReturnType<typeof countOnce> {
  /** `2027-01-31`, in UTC. */
  readonly date: string;
}

/** Each day from `days` before `now` (milliseconds since the epoch) until then, with the empty ones. */
export function byDay(violations: readonly ObjectViolation[], days: number, now: number): readonly WorkloadDay[] {
  const byDate = groupBy(violations, ({ time }) => time.slice(0, 10));
  return Array.from({ length: days + 1 }, (_, at) => {
    const date = new Date(now - (days - at) * DAY_MS).toISOString().slice(0, 10);
    return { date, ...countOnce(byDate.get(date) ?? []) };
  });
}

/** Violations by workload and by day. The function keeps names and no objects, so a Pod's workload is read from its name. */
import { DAY_MS } from '#engine/values';
import type { ObjectViolation } from '#fleet/report';

/** Whether a cluster has the object of a violation now. It is `unreadable` if kubectl fails there. */
export type ObjectPresence = 'stored' | 'absent' | 'unreadable';

export interface Finding {
  /** The newest violation. */
  readonly latest: ObjectViolation;
  /** RFC 3339. */
  readonly firstSeen: string;
  readonly clusters: readonly string[];
  readonly count: number;
}

export interface WorkloadRow {
  /** `shop/web`; other objects than workloads also have their resource: `services shop/web`. */
  readonly title: string;
  readonly count: number;
  /** One for each policy, action and message. */
  readonly findings: readonly Finding[];
}

/** k8s: a pod-template-hash has no vowels (apimachinery/pkg/util/rand); a CronJob adds minutes since the epoch to its Jobs. */
const REVISION = '(?:-[bcdfghj-np-tv-z24-9]{8,10}|-\\d{8,})';
/** What controllers add to the name of their workload. `*` stands for a generated suffix. */
const SUFFIXES = new Map([
  ['pods', new RegExp(`${REVISION}?-(?:\\*|\\d+|[bcdfghj-np-tv-z24-9]{5})$`)],
  ['replicasets.apps', new RegExp(`${REVISION}$`)],
  ['jobs.batch', new RegExp(`${REVISION}$`)],
]);
const WORKLOADS = [...SUFFIXES.keys(), 'deployments.apps', 'statefulsets.apps', 'daemonsets.apps', 'cronjobs.batch'];

function titleOf({ resource, namespace, name = '' }: ObjectViolation): string {
  const [parent = ''] = resource.split('/');
  const place = [namespace, name.replace(SUFFIXES.get(parent) ?? '', '')].filter(Boolean).join('/');
  return WORKLOADS.includes(parent) && name !== '' ? place : `${parent || 'unreadable requests'} ${place}`.trim();
}

/** A record's `time` is that of its first request on a day. */
export function lastSeen({ time, last = time }: ObjectViolation): string {
  return last;
}

/** Across clusters; the most requests first. */
export function byWorkload(violations: readonly ObjectViolation[]): readonly WorkloadRow[] {
  const workloads = new Map<string, Map<string, Finding>>();
  for (const latest of violations.toSorted((a, b) => Date.parse(lastSeen(a)) - Date.parse(lastSeen(b)))) {
    const [title, key] = [titleOf(latest), JSON.stringify([latest.policy, latest.action, latest.message])];
    const findings = workloads.get(title) ?? new Map<string, Finding>();
    const { firstSeen = latest.time, clusters = [], count = 0 } = findings.get(key) ?? {};
    findings.set(key, {
      latest,
      firstSeen: Date.parse(latest.time) < Date.parse(firstSeen) ? latest.time : firstSeen,
      clusters: clusters.includes(latest.cluster) ? clusters : [...clusters, latest.cluster],
      count: count + latest.count,
    });
    workloads.set(title, findings);
  }
  return [...workloads]
    .map(([title, byKey]) => {
      const findings = [...byKey.values()].sort((a, b) => b.count - a.count);
      return { title, findings, count: findings.reduce((sum, { count }) => sum + count, 0) };
    })
    .sort((a, b) => b.count - a.count);
}

export interface WorkloadDay {
  /** `2027-01-31`, in UTC. */
  readonly date: string;
  /** Warned or audited. */
  readonly warned: number;
  readonly total: number;
}

/** Each day from `days` before `now` (milliseconds since the epoch) until then, with the empty ones. */
export function byDay(violations: readonly ObjectViolation[], days: number, now: number): readonly WorkloadDay[] {
  const dates = Array.from({ length: days + 1 }, (_, at) =>
    new Date(now - (days - at) * DAY_MS).toISOString().slice(0, 10),
  );
  const counts = new Map(dates.map((date) => [date, { date, warned: 0, total: 0 }]));
  for (const { time, action, count } of violations) {
    const day = counts.get(time.slice(0, 10));
    if (!day) continue;
    day.total += count;
    if (action === 'Warn' || action === 'Audit') day.warned += count;
  }
  return [...counts.values()];
}

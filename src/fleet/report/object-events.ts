/** What the records say about one object and its Pods. */
import { notedExceptions } from '#engine/policy';
import { groupBy, groupsOf, order } from '#engine/values';
import { joinRecords, type PatchRecord, type RequestRecord, type Violation, violationIdentity } from '#runtime/bundle';
import { type AskedObject, type Relation, relationOf } from './asked-object.ts';
import type { ClusterViolations } from './summary.ts';

/** Equal requests of one day and revision, and what one policy did about them. */
export interface ObjectEvent extends Omit<RequestRecord, 'time' | 'last'> {
  /** The last of these requests and the first, RFC 3339. */
  readonly time: string;
  readonly firstTime: string;
  readonly cluster: string;
  /** `failed` is an error of the policy. */
  readonly result: 'denied' | 'failed' | 'undecided' | 'warned' | 'audited' | 'patched' | 'excepted';
  /** Set if `failed` or `undecided` has denied the request. Records before store format 9 do not tell. */
  readonly deniedByError?: true;
  /** The records fit the object only by a name, so they may be those of another. */
  readonly uncertain?: true;
  readonly message: string;
  readonly binding?: string;
  readonly check?: string;
  readonly paths?: readonly string[];
  readonly exceptions?: readonly string[];
}

const RESULTS: Readonly<Record<Violation['action'], ObjectEvent['result']>> = {
  Deny: 'denied',
  Error: 'failed',
  Undecided: 'undecided',
  Warn: 'warned',
  Audit: 'audited',
};

/** Those of all namespaces, the newest first. The clusters must be read with `isDetailed`. */
export function eventsOf(clusters: readonly ClusterViolations[], asked: AskedObject): readonly ObjectEvent[] {
  const events = clusters.flatMap(({ cluster, batch }) => {
    const violations = groupBy(batch.violations, (violation) => relationOf(asked, violation));
    const patches = groupBy(batch.patches ?? [], (patch) => relationOf(asked, patch));

    const eventsWith = (relation: Relation): readonly ObjectEvent[] => [
      ...byWorkload(violations.get(relation) ?? []).map((violation) => ofViolation(cluster, violation)),
      ...(patches.get(relation) ?? []).map((patch) => ofPatch(cluster, patch)),
    ];
    return [
      ...eventsWith('certain'),
      ...eventsWith('possible').map((event) => ({ ...event, uncertain: true as const })),
    ];
  });
  return events.sort((a, b) => order(b.time, a.time));
}

/** A controller gives each attempt at a Pod a new name. Those that fared alike on one day become one record without a name. */
function byWorkload(violations: readonly Violation[]): readonly Violation[] {
  const identity = (violation: Violation): string =>
    violationIdentity(violation.workload === undefined ? violation : { ...violation, name: '' });

  return groupsOf(violations, identity).map((group) => {
    const joined = group.reduce(joinRecords);
    const { name: _, ...unnamed } = joined;
    const isOfSeveral = joined.count > 1 && group.some((violation) => violation.byWorkload);
    return !isOfSeveral && group.every(({ name }) => name === joined.name) ? joined : unnamed;
  });
}

function ofViolation(cluster: string, { time, last = time, action, byWorkload: _, ...rest }: Violation): ObjectEvent {
  // In a stored record, a message can imitate the note of an exception, so it does not count in a denial.
  const exceptions = action === 'Warn' || action === 'Audit' ? notedExceptions(rest.message) : [];
  const head = { time: last, firstTime: time, cluster };
  return exceptions.length > 0
    ? { ...head, result: 'excepted', ...rest, exceptions }
    : { ...head, result: RESULTS[action], ...rest };
}

function ofPatch(cluster: string, patch: PatchRecord): ObjectEvent {
  const { time, last = time, paths, morePaths, exception, expires, ...rest } = patch;
  const head = { time: last, firstTime: time, cluster };
  if (exception !== undefined) {
    const message = `did not run (exception '${exception}' until ${expires})`;
    return { ...head, result: 'excepted', ...rest, message, exceptions: [exception] };
  }

  const changed = [...paths, ...(morePaths ? [`and ${morePaths} more`] : [])].join(', ') || 'the object';
  return { ...head, result: 'patched', ...rest, message: `changed ${changed}`, paths };
}

/** The words for suspended policies, which `status`, the plan, `history`, `why` and the console share. */
import { groupsOf } from '#engine/values';
import { type Cluster, isInEffect, type PolicySuspension } from '#runtime/bundle';

export interface FleetSuspension extends PolicySuspension {
  readonly clusters: readonly string[];
}

type SuspendingClusters = Iterable<readonly [name: string, cluster: Pick<Cluster, 'suspensions'>]>;

/**
 * Lists the clusters' suspensions, also those that have ended. What one command did in several clusters is one entry.
 */
export function suspensionsIn(clusters: SuspendingClusters): readonly FleetSuspension[] {
  const rows = [...clusters].flatMap(([name, { suspensions = [] }]) =>
    suspensions.map((suspension) => ({ name, suspension })),
  );
  return groupsOf(rows, ({ suspension }) => JSON.stringify(suspension)).map((group) => ({
    ...group[0].suspension,
    clusters: group.map(({ name }) => name),
  }));
}

/** Formats a suspension: "strict is suspended in prod until …, by alice". `now` is in milliseconds since the epoch. */
export function describeSuspension(suspension: FleetSuspension, now: number): string {
  const { policy, clusters, since, until, endedAt = until, author } = suspension;
  const place = clusters.join(', ');
  const state = isInEffect(suspension, now)
    ? `is suspended in ${place} until ${until}`
    : `was suspended in ${place} from ${since} to ${endedAt}`;

  return `${policy} ${state}${author === undefined ? '' : `, by ${author}`}`;
}

export function suspensionLines(clusters: SuspendingClusters, now: number): readonly string[] {
  return suspensionsIn(clusters)
    .filter((suspension) => isInEffect(suspension, now))
    .map((suspension) => `the policy ${describeSuspension(suspension, now)}`);
}

/** The rows of the view Fleet. Clusters that look the same share a row, so that those which differ stand out. */
import { groupsOf } from '#engine/values';
import type { MatrixRow } from '#fleet/operations';
import type { Standing, StandingRow } from '#fleet/report';
import { type ShownState, shownState } from '#fleet/report/status-words.ts';

/** The audits of a fleet, as the console gets them. */
export interface Audits extends Standing {
  readonly findings: readonly StandingRow[];
}

export interface ClusterGroup {
  /** The first stands for all. */
  readonly rows: readonly [MatrixRow, ...MatrixRow[]];
  /** Equal for the clusters of one group, also while it is expanded. */
  readonly key: string;
}

/** The most urgent first. */
export const STATES: readonly ShownState[] = [
  'failing',
  'suspended',
  'pending',
  'not verified',
  'removed',
  'enforcing',
];

/** Fewer are easier to read by their names. */
const LEAST_GROUP = 4;

/** Sorts clusters in the order of `STATES`, then by name. */
export function byUrgency(clusters: readonly MatrixRow[]): readonly MatrixRow[] {
  return clusters.toSorted(
    (a, b) =>
      STATES.indexOf(shownState(a)) - STATES.indexOf(shownState(b)) ||
      a.name.localeCompare(b.name, 'en', { numeric: true }),
  );
}

/** `shown` gives what a view shows of a cluster beside its state. The groups with a key in `expanded` have a row for each cluster. */
export function clusterGroups(
  clusters: readonly MatrixRow[],
  shown: (row: MatrixRow) => unknown,
  expanded: readonly string[],
): readonly ClusterGroup[] {
  const keyOf = (row: MatrixRow): string => JSON.stringify([shownState(row), row.suspensions, shown(row)]);
  return groupsOf(byUrgency(clusters), keyOf).flatMap((rows): readonly ClusterGroup[] => {
    const key = keyOf(rows[0]);
    return rows.length < LEAST_GROUP || expanded.includes(key)
      ? rows.map((row) => ({ rows: [row], key }))
      : [{ rows, key }];
  });
}

/** Whether the name, the channel, the state or a label like `env=prod` contains the text. */
export function matchesSearch(row: MatrixRow, text: string): boolean {
  const { name, channel, labels = {} } = row;
  return [name, channel, shownState(row), ...Object.entries(labels).map((label) => label.join('='))]
    .join(' ')
    .toLowerCase()
    .includes(text.trim().toLowerCase());
}

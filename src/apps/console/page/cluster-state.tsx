/** What the views of clusters share. */
import type { MatrixRow } from '#fleet/operations';
import type { ShownState } from '#fleet/report/status-words.ts';
import type { Audits, ClusterGroup } from '../matrix.ts';
import type { WorkloadFilter } from './standing.tsx';
import { Words } from './words.tsx';

export interface ClustersProps {
  readonly clusters: readonly MatrixRow[];
  /** Absent while they are read. */
  readonly audits: Audits | undefined;
  readonly onWorkloads: (filter: WorkloadFilter) => void;
}

export const STATE_TONES: Readonly<Record<ShownState, string>> = {
  failing: 'bad',
  suspended: 'bad',
  pending: 'warn',
  'not verified': 'none',
  removed: 'none',
  enforcing: 'good',
};

/** The head of a row: a cluster, or several that look the same. */
export function GroupName({ rows, onExpand }: Pick<ClusterGroup, 'rows'> & { readonly onExpand: () => void }) {
  const [{ name }] = rows;
  return (
    <th scope="row" title={rows.map((row) => row.name).join(', ')}>
      {rows.length === 1 ? (
        name
      ) : (
        <button type="button" class="link" onClick={onExpand}>
          {name} and {rows.length - 1} more
        </button>
      )}
    </th>
  );
}

export function ClusterSearch({ text, onText }: { readonly text: string; readonly onText: (text: string) => void }) {
  return (
    <input
      type="search"
      aria-label="Filter clusters"
      placeholder="Cluster, channel, state or label"
      value={text}
      onInput={({ currentTarget }) => onText(currentTarget.value)}
    />
  );
}

/** More clusters are counted, and named on a click. */
export const MOST_NAMED_CLUSTERS = 2;

/** Names or counts clusters. `opening` stands before either, like `in `. */
export function ClusterNames({
  clusters,
  opening = '',
}: {
  readonly clusters: readonly string[];
  readonly opening?: string;
}) {
  if (clusters.length <= MOST_NAMED_CLUSTERS) return <Words text={`${opening}${clusters.join(' and ')}`} />;
  return (
    <details>
      <summary>{`${opening}${clusters.length} clusters`}</summary>
      <Words text={clusters.join(', ')} />
    </details>
  );
}

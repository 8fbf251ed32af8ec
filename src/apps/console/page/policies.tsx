/** The view Policies: one row for each policy, which says in words what it does in which clusters. */

import { useState } from 'preact/hooks';
import { plural } from '#engine/values';
import type { MatrixRow } from '#fleet/operations';
import type { ExemptionList } from '#fleet/report';
import { shownState } from '#fleet/report/status-words.ts';
import { byUrgency, matchesSearch } from '../matrix.ts';
import { type FleetPolicySummary, summarizePolicies, unprovenClusters } from '../policy-summaries.ts';
import { ClusterSearch, type ClustersProps } from './cluster-state.tsx';
import { useKeptState } from './kept-state.ts';
import { PolicyDialog } from './policy-dialog.tsx';
import { PolicyRow } from './policy-row.tsx';
import { ColumnHeads } from './table-head.tsx';

const COLUMNS = ['Policy', 'What it does', 'Stored objects in all clusters', 'Notes'];

/** The view Fleet names them all. */
const MOST_NAMED_CLUSTERS = 5;

interface Props extends ClustersProps {
  /** Absent until they have been read. */
  readonly exemptions: ExemptionList | undefined;
  readonly onExemptions: (policy: string) => void;
}

export function PoliciesPage({ clusters, audits, exemptions, onWorkloads, onExemptions }: Props) {
  const [opened, setOpened] = useState<FleetPolicySummary>();
  const [clusterText, setClusterText] = useKeptState('policyClusters', '');
  const [policyText, setPolicyText] = useKeptState('policies', '');

  const shownClusters = clusters.filter((row) => matchesSearch(row, clusterText));
  const summaries = summarizePolicies(shownClusters, audits).filter(({ policy }) =>
    policy.includes(policyText.trim().toLowerCase()),
  );

  const countExemptions = ({ policy, clusters: names }: FleetPolicySummary): number =>
    (exemptions?.exemptions ?? []).filter(
      (row) => row.policies.includes(policy) && row.clusters.some((name) => names.includes(name)),
    ).length;

  return (
    <>
      <div class="actions">
        <input
          type="search"
          aria-label="Filter policies"
          placeholder="Policy"
          value={policyText}
          onInput={({ currentTarget }) => setPolicyText(currentTarget.value)}
        />
        {clusters.length > 1 && <ClusterSearch text={clusterText} onText={setClusterText} />}
      </div>
      <UnprovenNote clusters={byUrgency(unprovenClusters(shownClusters))} />
      <section class="card policies">
        <table>
          <ColumnHeads columns={COLUMNS} />
          <tbody>
            {summaries.map((summary) => (
              <PolicyRow
                key={summary.policy}
                summary={summary}
                fleetSize={clusters.length}
                exemptions={countExemptions(summary)}
                onOpen={() => setOpened(summary)}
                onExemptions={() => onExemptions(summary.policy)}
                onWorkloads={() => onWorkloads({ policy: summary.policy })}
              />
            ))}
          </tbody>
        </table>
        {summaries.length === 0 && (
          <p class="hint">
            {clusters.some(({ cells }) => cells.length > 0)
              ? 'No policy matches.'
              : 'No cluster has a policy yet. The tab Fleet says what to do first.'}
          </p>
        )}
      </section>
      {opened && (
        <PolicyDialog
          summary={opened}
          audits={audits}
          exemptions={exemptions}
          onWorkloads={(cluster) => onWorkloads({ clusters: [cluster], policy: opened.policy })}
          onClose={() => setOpened(undefined)}
        />
      )}
    </>
  );
}

/** The table shows what is configured. This says where it may not be what happens. */
function UnprovenNote({ clusters }: { readonly clusters: readonly MatrixRow[] }) {
  if (clusters.length === 0) return null;

  const names = clusters.slice(0, MOST_NAMED_CLUSTERS).map((row) => `${row.name} (${shownState(row)})`);
  const more = clusters.length > names.length ? ` and ${clusters.length - names.length} more` : '';
  return (
    <p class="note">
      {plural(clusters.length, 'cluster')} may not enforce these policies: {names.join(', ')}
      {more}. The tab Fleet says why.
    </p>
  );
}

/** The table of `postern status`, with each revision's commit and the violations of stored objects. */

import { useState } from 'preact/hooks';
import { plural } from '#engine/values';
import type { MatrixRow } from '#fleet/operations';
import { totalResults, violationsIn } from '#fleet/report';
import {
  outageLines,
  outageText,
  outageWarningLines,
  senderText,
  shortCommit,
  shownState,
  stateText,
} from '#fleet/report/status-words.ts';
import { type Audits, type ClusterGroup, clusterGroups, matchesSearch } from '../matrix.ts';
import { formatTimeAgo } from './ages.ts';
import { ClusterSearch, type ClustersProps, GroupName, STATE_TONES } from './cluster-state.tsx';
import { useKeptState } from './kept-state.ts';
import { ColumnHeads } from './table-head.tsx';
import { Step } from './words.tsx';

const COLUMNS = ['Cluster', 'State', 'Channel', 'Revision', 'Commit', 'Kubernetes', 'In an outage', 'Stored objects'];

/** A shorter table needs no search. */
const LEAST_SEARCHED = 6;

type Audit = Audits['clusters'][number];

export function ClusterTable({ clusters, audits, onWorkloads }: ClustersProps) {
  const [text, setText] = useKeptState('fleetClusters', '');
  const [expanded, setExpanded] = useState<readonly string[]>([]);
  const auditOf = ({ name }: MatrixRow): Audit | undefined => audits?.clusters.find(({ cluster }) => cluster === name);
  const shown = (row: MatrixRow): unknown => {
    const { channel, revision, kubernetes, sender } = row;
    const audit = auditOf(row);
    return [stateText(row), sender?.isSilent, channel, revision, kubernetes, outageText(row), audit?.state];
  };
  const found = clusters.filter((row) => matchesSearch(row, text));
  const groups = clusterGroups(found, shown, expanded);
  // The sentence of a cluster that needs a fix is among the next steps.
  const outages = [...outageLines(found.filter(({ fix }) => fix === undefined)), ...outageWarningLines(found)];
  return (
    <>
      {clusters.length >= LEAST_SEARCHED && (
        <div class="actions">
          <ClusterSearch text={text} onText={setText} />
        </div>
      )}
      <section class="card clusters">
        <table>
          <ColumnHeads columns={COLUMNS} />
          <tbody>
            {groups.map(({ rows, key }) => {
              const [row] = rows;
              const names = rows.map(({ name }) => name);
              const total = totalResults(rows.flatMap((one) => auditOf(one) ?? []));
              const undecided = total.undecided > 0 ? `, ${total.undecided} undecided` : '';
              return (
                <tr key={row.name}>
                  <GroupName rows={rows} onExpand={() => setExpanded([...expanded, key])} />
                  <StateCell rows={rows} />
                  <td data-label="Channel">{row.channel}</td>
                  <td data-label="Revision">{row.revision ?? '-'}</td>
                  <td data-label="Commit" title={row.commit}>
                    {row.commit === undefined ? '-' : <code>{shortCommit(row.commit)}</code>}
                  </td>
                  <td data-label="Kubernetes">{row.kubernetes ?? '-'}</td>
                  <td data-label="In an outage">{outageText(row)}</td>
                  {audits ? (
                    <AuditCell
                      audit={auditOf(row)}
                      text={`${plural(violationsIn(total), 'violation')}${undecided}`}
                      onClick={() => onWorkloads({ clusters: names })}
                    />
                  ) : (
                    <td>-</td>
                  )}
                </tr>
              );
            })}
          </tbody>
        </table>
        {groups.length === 0 && <p class="hint">No cluster matches.</p>}
      </section>
      {outages.length > 0 && (
        <section class="card outages">
          <header>
            <h2>In an outage</h2>
          </header>
          <ul>
            {outages.map((line) => (
              <li key={line}>
                <Step text={line} />
              </li>
            ))}
          </ul>
        </section>
      )}
    </>
  );
}

/** For a group of clusters, the cell shows the sender whose report is the oldest. */
function StateCell({ rows }: Pick<ClusterGroup, 'rows'>) {
  const [row] = rows;
  const oldest = rows.reduce((one, other) => ((other.sender?.time ?? '') < (one.sender?.time ?? '') ? other : one));
  const tone = row.state === 'enforcing' && row.bindings === 0 ? 'warn' : STATE_TONES[shownState(row)];
  return (
    <td>
      <span class={`badge ${tone}`}>{stateText(row)}</span>{' '}
      <small class={row.sender?.isSilent ? 'bad' : 'hint'}>{senderText(oldest, Date.now())}</small>
    </td>
  );
}

interface AuditProps {
  readonly audit: Audit | undefined;
  readonly text: string;
  readonly onClick: () => void;
}

/** A cluster without an audit gets no number: 0 would say that it is clean. */
function AuditCell({ audit, text, onClick }: AuditProps) {
  if (!audit || audit.state === 'off') return <td class="hint">not audited</td>;
  const { state, problem, time, results } = audit;
  return (
    <td title={problem ?? `audited ${formatTimeAgo(time)}`}>
      {results && (
        <button type="button" class="link" onClick={onClick}>
          {text}
        </button>
      )}{' '}
      {state !== 'current' && <span class="badge warn">audit {state}</span>}
    </td>
  );
}

/** The stored workloads that violate a policy, by the audits of the clusters. */
import { useState } from 'preact/hooks';
import { someOf } from '#authoring/output/some-of.ts';
import { groupsOf } from '#engine/values';
import { type StandingRow, shadowHeadline, standingHeadline, standingNotes } from '#fleet/report';
import type { Audits } from '../matrix.ts';
import { TableHead } from './table-head.tsx';
import { Words } from './words.tsx';
import { WorkloadDialog } from './workload-dialog.tsx';

/** What is absent does not filter. */
export interface WorkloadFilter {
  readonly clusters?: readonly string[] | undefined;
  readonly owner?: string | undefined;
  readonly namespace?: string | undefined;
  readonly policy?: string | undefined;
  readonly result?: string | undefined;
}

interface Props {
  readonly audits: Audits;
  readonly filter: WorkloadFilter;
  readonly onFilter: (filter: WorkloadFilter) => void;
}

const FILTERS = ['owner', 'namespace', 'policy', 'result'] as const;
const COLUMNS = ['Workload', 'Owner', 'Clusters', 'Findings'];
const TONES: Readonly<Record<StandingRow['result'], string>> = {
  denied: 'bad',
  undecided: 'bad',
  warned: 'warn',
  audited: 'info',
  excepted: 'none',
};
/** More are too many to look at. */
const MOST_WORKLOADS = 100;

export function StandingView({ audits, filter, onFilter }: Props) {
  const [opened, setOpened] = useState<StandingRow>();
  const rows = audits.findings
    .filter((row) => FILTERS.every((key) => filter[key] === undefined || row[key] === filter[key]))
    .map((row) => ({ ...row, clusters: row.clusters.filter((name) => filter.clusters?.includes(name) ?? true) }))
    .filter(({ clusters }) => clusters.length > 0);
  const workloads = groupsOf(rows, ({ kind, namespace, name }) => `${kind} ${namespace}/${name}`).map((findings) => ({
    findings,
    clusters: [...new Set(findings.flatMap((row) => row.clusters))],
    isDenied: findings.some(({ result }) => result === 'denied'),
  }));
  workloads.sort((a, b) => Number(b.isDenied) - Number(a.isDenied) || b.clusters.length - a.clusters.length);
  // The chosen value stays in its menu, also if no finding has it any more.
  const optionsOf = (key: (typeof FILTERS)[number]): readonly string[] =>
    [...new Set([filter, ...audits.findings].flatMap((row) => row[key] || []))].sort();
  const notes = [...standingNotes(audits), ...(audits.shadow ? [shadowHeadline(audits.shadow)] : [])];
  return (
    <>
      <div class="actions">
        {FILTERS.map((key) => (
          <label class="field" key={key}>
            <span>{`${key.charAt(0).toUpperCase()}${key.slice(1)}`}</span>
            <select
              value={filter[key] ?? ''}
              onChange={({ currentTarget }) => onFilter({ ...filter, [key]: currentTarget.value || undefined })}
            >
              <option value="">all</option>
              {optionsOf(key).map((value) => (
                <option key={value}>{value}</option>
              ))}
            </select>
          </label>
        ))}
        {filter.clusters && (
          <button type="button" onClick={() => onFilter({ ...filter, clusters: undefined })}>
            Only {clustersText(filter.clusters)}: show all
          </button>
        )}
      </div>
      <p>{standingHeadline(audits)}</p>
      {notes.length > 0 && (
        <ul class="note">
          {notes.map((note) => (
            <li key={note}>{note}</li>
          ))}
        </ul>
      )}
      <section class="card">
        <table>
          <TableHead columns={COLUMNS} />
          <tbody>
            {workloads.slice(0, MOST_WORKLOADS).map(({ findings, clusters }) => {
              const [{ kind, namespace, name, owner }] = findings;
              const title = `${kind} ${[namespace, name].filter(Boolean).join('/')}`;
              return (
                <tr key={title}>
                  <td class="whole">
                    <Words text={title} />
                  </td>
                  <td data-label="Owner">{owner || '–'}</td>
                  <td data-label="Clusters" title={clusters.join(', ')}>
                    <span class="word">{clustersText(clusters)}</span>
                  </td>
                  <td class="whole">
                    {findings.map(({ result, policy, check, message, owner, clusters: where }) => (
                      <p key={[result, policy, check, message, owner].join()}>
                        <span class={`badge ${TONES[result]}`}>{result}</span> <Words text={`${policy}: ${message}`} />{' '}
                        {where.length < clusters.length && (
                          <small class="hint" title={where.join(', ')}>
                            in {someOf(where, 'clusters')}
                          </small>
                        )}
                      </p>
                    ))}
                  </td>
                  <td>
                    <button type="button" onClick={() => setOpened({ ...findings[0], clusters })}>
                      Explain
                    </button>
                  </td>
                </tr>
              );
            })}
          </tbody>
        </table>
        {workloads.length === 0 && <p class="hint">No audited workload matches.</p>}
        {workloads.length > MOST_WORKLOADS && (
          <p class="hint">And {workloads.length - MOST_WORKLOADS} more workloads.</p>
        )}
      </section>
      {opened && <WorkloadDialog workload={opened} onClose={() => setOpened(undefined)} />}
    </>
  );
}

function clustersText(clusters: readonly string[]): string {
  return clusters.length === 1 ? clusters.join() : `${clusters.length} clusters`;
}

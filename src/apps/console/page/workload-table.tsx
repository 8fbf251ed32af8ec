/** Violations, grouped by workload. */
import { plural } from '#engine/values';
import { type ObjectViolation, type ShownAction, showAction } from '#fleet/report';
import { type Finding, lastSeen, type WorkloadRow } from '../workloads.ts';
import { minuteText } from './ages.ts';
import { useStoredObjects } from './stored-objects.ts';
import { TableHead } from './table-head.tsx';
import { Words } from './words.tsx';

const ACTIONS: Readonly<Record<ShownAction, readonly [word: string, tone: string]>> = {
  Deny: ['denied', 'bad'],
  Error: ['failed', 'bad'],
  Undecided: ['undecided', 'bad'],
  Warn: ['warned', 'warn'],
  Audit: ['audited', 'info'],
  Excepted: ['excepted', 'none'],
};

const COLUMNS = ['Times', 'Action', 'Policy', 'Clusters', 'First seen (UTC)', 'Last seen (UTC)', 'Message'];

/** More are too many to look at. */
const MOST_WORKLOADS = 100;
const MOST_FINDINGS = 20;

interface Props {
  readonly onTry: (violation: ObjectViolation) => void;
}

export function WorkloadTable({ workloads, onTry }: Props & { readonly workloads: readonly WorkloadRow[] }) {
  const shown = workloads.slice(0, MOST_WORKLOADS);
  const rows = shown.flatMap(({ findings }) => findings.slice(0, MOST_FINDINGS));
  const isStored = useStoredObjects(rows.map(({ latest }) => latest));
  return (
    <section class="card" aria-label="Violations by workload">
      <table>
        <TableHead columns={COLUMNS} />
        {shown.map(({ title, findings, count, countsViolations }) => (
          <tbody key={title}>
            <tr>
              <th scope="rowgroup" colSpan={COLUMNS.length + 1}>
                <Words text={title} />
                <small class="hint"> {plural(count, countsViolations ? 'violation' : 'request')}</small>
                {findings.length > MOST_FINDINGS && (
                  <small class="hint">
                    , {MOST_FINDINGS} of {findings.length} messages
                  </small>
                )}
              </th>
            </tr>
            {findings.slice(0, MOST_FINDINGS).map((finding) => (
              <Row
                key={[finding.latest.policy, finding.latest.action, finding.latest.message].join(' ')}
                finding={finding}
                hasObject={isStored(finding.latest)}
                onTry={onTry}
              />
            ))}
          </tbody>
        ))}
      </table>
      {workloads.length === 0 && <p class="hint">No violation matches.</p>}
      {workloads.length > MOST_WORKLOADS && <p class="hint">And {workloads.length - MOST_WORKLOADS} more workloads.</p>}
    </section>
  );
}

interface RowProps extends Props {
  readonly finding: Finding;
  readonly hasObject: boolean;
}

function Row({ finding: { latest, firstSeen, clusters, count }, hasObject, onTry }: RowProps) {
  const [word, tone] = ACTIONS[showAction(latest)];
  return (
    <tr>
      <td data-label="Times">{count}</td>
      <td>
        <span class={`badge ${tone}`}>{word}</span>
      </td>
      <td>
        <Words text={latest.policy} />
      </td>
      <td data-label="Clusters" title={clusters.join(', ')}>
        {clusters.length > 2 ? (
          <span class="word">{clusters.length} clusters</span>
        ) : (
          <Words text={clusters.join(', ')} />
        )}
      </td>
      <td data-label="First seen (UTC)">
        <time dateTime={firstSeen}>{minuteText(firstSeen)}</time>
      </td>
      <td data-label="Last seen (UTC)">
        <time dateTime={lastSeen(latest)}>{minuteText(lastSeen(latest))}</time>
      </td>
      <td class="whole">
        <Words text={latest.message} />
      </td>
      <td>
        {hasObject && latest.action !== 'Undecided' && (
          <button
            type="button"
            title="Open the object, as the cluster has it now, in the playground"
            onClick={() => onTry(latest)}
          >
            Try
          </button>
        )}
      </td>
    </tr>
  );
}

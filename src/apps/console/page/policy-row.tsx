/** One row of the view Policies. */
import { plural } from '#engine/values';
import type { MatrixCell } from '#fleet/operations';
import type { FleetPolicySummary } from '../policy-summaries.ts';
import { ClusterNames, MOST_NAMED_CLUSTERS } from './cluster-state.tsx';
import { Words } from './words.tsx';

interface Props {
  readonly summary: FleetPolicySummary;
  /** The number of all clusters, also of those that the search hides. */
  readonly fleetSize: number;
  /** The number of its exemptions, without the namespaces that are exempt from all policies. */
  readonly exemptions: number;
  readonly onOpen: () => void;
  readonly onWorkloads: () => void;
  readonly onExemptions: () => void;
}

const ACTIONS: Readonly<Record<MatrixCell['action'], readonly [words: string, tone: string]>> = {
  deny: ['denies', 'bad'],
  warn: ['warns', 'warn'],
  audit: ['only audits', 'info'],
  mutate: ['mutates', 'info'],
  none: ['is not enforced yet', 'none'],
  suspended: ['is suspended', 'none'],
};

/** The notes about exceptions come last, and the view Exemptions has all of them. */
const MOST_NOTES = 3;

export function PolicyRow({ summary, fleetSize, exemptions, onOpen, onWorkloads, onExemptions }: Props) {
  const { policy, actions, notes } = summary;
  return (
    <tr>
      <th scope="row">
        <button type="button" class="link" onClick={onOpen}>
          {policy}
        </button>
      </th>
      <td class="whole">
        {actions.map(({ action, clusters }) => {
          const [words, tone] = ACTIONS[action];
          return (
            <div key={action} class="action">
              <span class={`badge ${tone}`}>{words}</span> <Where clusters={clusters} fleetSize={fleetSize} />
            </div>
          );
        })}
      </td>
      <td>
        <Violators summary={summary} onClick={onWorkloads} />
      </td>
      <td class="whole">
        {notes.slice(0, MOST_NOTES).map(({ text, clusters }) => (
          <div key={text}>
            <Words text={text} /> <Where clusters={clusters} fleetSize={fleetSize} />
          </div>
        ))}
        {exemptions > 0 && (
          <button type="button" class="link" onClick={onExemptions}>
            {plural(exemptions, 'exemption')}
          </button>
        )}
      </td>
    </tr>
  );
}

function Violators({ summary, onClick }: { readonly summary: FleetPolicySummary; readonly onClick: () => void }) {
  const { clusters, violations, audited, isPartial, excepted, onlyMutates } = summary;
  if (onlyMutates) return <span class="hint">mutations are not audited</span>;
  if (violations === undefined) return <span class="hint">not audited</span>;
  if (violations + excepted === 0) {
    if (audited.length === 0) return <span class="hint">not audited yet</span>;
    const share = audited.length < clusters.length ? ` in ${audited.length} of ${clusters.length} clusters` : '';
    return <span class="hint">{`no violator found${share}${isPartial ? ', by a partial audit' : ''}`}</span>;
  }

  const counts = [
    ...(violations > 0 ? [plural(violations, 'violation')] : []),
    ...(excepted > 0 ? [`${excepted} excepted`] : []),
  ];
  return (
    <>
      <button type="button" class="link" onClick={onClick}>
        {counts.join(', ')}
      </button>
      {audited.length === 0 && <span class="hint"> by an old audit</span>}
    </>
  );
}

/** Says in which clusters something holds. A fleet of one cluster needs no such words. */
function Where({ clusters, fleetSize }: { readonly clusters: readonly string[]; readonly fleetSize: number }) {
  if (fleetSize === 1) return null;
  if (clusters.length === fleetSize && fleetSize > MOST_NAMED_CLUSTERS) return <span>in all {fleetSize} clusters</span>;
  return <ClusterNames clusters={clusters} opening="in " />;
}

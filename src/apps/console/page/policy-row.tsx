/** One row of the view Policies. */
import { plural } from '#authoring/output/plural.ts';
import type { MatrixCell } from '#fleet/operations';
import type { PolicySummary } from '../policy-summaries.ts';
import { Words } from './words.tsx';

interface Props {
  readonly summary: PolicySummary;
  /** The number of all clusters, also of those that the search hides. */
  readonly fleetSize: number;
  readonly onWorkloads: () => void;
}

const ACTIONS: Readonly<Record<MatrixCell['action'], readonly [words: string, tone: string]>> = {
  deny: ['denies', 'bad'],
  warn: ['warns', 'warn'],
  audit: ['only audits', 'info'],
  mutate: ['mutates', 'info'],
  removed: ['is being removed', 'none'],
  suspended: ['is suspended', 'none'],
};

/** More clusters are counted, and named on a click. */
const MOST_NAMED_CLUSTERS = 2;

export function PolicyRow({ summary: { policy, actions, notes, violators }, fleetSize, onWorkloads }: Props) {
  return (
    <tr>
      <th scope="row">{policy}</th>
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
        <Violators count={violators} onClick={onWorkloads} />
      </td>
      <td class="whole">
        {notes.map(({ text, clusters }) => (
          <div key={text}>
            <Words text={text} /> <Where clusters={clusters} fleetSize={fleetSize} />
          </div>
        ))}
      </td>
    </tr>
  );
}

function Violators({ count, onClick }: { readonly count: number | undefined; readonly onClick: () => void }) {
  if (count === undefined) return <span class="hint">not audited</span>;
  if (count === 0) return <span class="hint">no violator found</span>;
  return (
    <button type="button" class="link" onClick={onClick}>
      {plural(count, 'violating workload')}
    </button>
  );
}

/** Says in which clusters something holds. A fleet of one cluster needs no such words. */
function Where({ clusters, fleetSize }: { readonly clusters: readonly string[]; readonly fleetSize: number }) {
  if (fleetSize === 1) return null;
  if (clusters.length <= MOST_NAMED_CLUSTERS) return <Words text={`in ${clusters.join(' and ')}`} />;
  if (clusters.length === fleetSize) return <span>in all {fleetSize} clusters</span>;
  return (
    <details>
      <summary>in {clusters.length} clusters</summary>
      <Words text={clusters.join(', ')} />
    </details>
  );
}

/** The first view: whether the fleet is well, what to do next, and what each cluster enforces. */
import type { FleetMatrix } from '#fleet/operations';
import { shortCommit, shownState } from '#fleet/report/status-words.ts';
import { STATES } from '../matrix.ts';
import { type Headline, headlineOf, nextSteps } from '../overview.ts';
import { formatTimeAgo } from './ages.ts';
import { type ClustersProps, STATE_TONES } from './cluster-state.tsx';
import { ClusterTable } from './cluster-table.tsx';
import { Words } from './words.tsx';

interface Props extends Omit<ClustersProps, 'clusters'> {
  readonly status: FleetMatrix;
  /** The status is still that of the store alone. */
  readonly isProbing: boolean;
}

const PROBING: Headline = { tone: 'none', text: 'Asking each cluster what it enforces…' };

export function FleetPage({ status, isProbing, audits, onWorkloads }: Props) {
  const { clusters, channels } = status;
  const { tone, text } = isProbing ? PROBING : headlineOf(status, audits);
  const steps = isProbing ? [] : nextSteps(status, audits);
  return (
    <>
      <section class="card overview">
        <header>
          <h2 class={tone}>{text}</h2>
          {STATES.map((state) => [state, clusters.filter((row) => shownState(row) === state).length] as const)
            .filter(([, count]) => count > 0)
            .map(([state, count]) => (
              <span key={state} class={`badge total ${STATE_TONES[state]}`}>
                {count} {state}
              </span>
            ))}
        </header>
        {steps.length > 0 && (
          <>
            <h3>What to do next</h3>
            <ol>
              {steps.map((step) => (
                <Step key={step} text={step} />
              ))}
            </ol>
          </>
        )}
        {Object.entries(channels).map(([name, channel]) => (
          <Published key={name} name={name} channel={channel} />
        ))}
      </section>
      {clusters.length > 0 && <ClusterTable clusters={clusters} audits={audits} onWorkloads={onWorkloads} />}
    </>
  );
}

/** What stands in backticks is a command or a setting. */
function Step({ text }: { readonly text: string }) {
  return (
    <li>
      {text.split(/`([^`]+)`/).map((part, index) =>
        index % 2 === 1 ? (
          <code key={index}>
            <Words text={part} />
          </code>
        ) : (
          <Words key={index} text={part} />
        ),
      )}
    </li>
  );
}

function Published({ name, channel }: { readonly name: string; readonly channel: FleetMatrix['channels'][string] }) {
  if ('problem' in channel) return null;
  const { revision, commit, createdAt, candidate, expires } = channel;
  return (
    <p class="hint">
      The channel {name} has revision {revision}
      {commit !== undefined && `, commit ${shortCommit(commit)}`}
      {createdAt !== '' && `, published ${formatTimeAgo(createdAt)}`}.
      {candidate && ` A ${candidate.shadow ? 'shadow' : 'canary'} is being tried.`}
      {expires !== undefined && ` It expires at ${expires}.`}
    </p>
  );
}

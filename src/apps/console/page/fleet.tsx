/** The first view: whether the fleet is well, what to do next, and what each cluster enforces. */
import { minuteInUtc } from '#authoring/output/table.ts';
import type { FleetMatrix } from '#fleet/operations';
import { shortCommit, shownState } from '#fleet/report/status-words.ts';
import { STATES } from '../matrix.ts';
import { duePromotions, type Headline, headlineOf, nextSteps } from '../overview.ts';
import type { CheckedFleet } from '../replies.ts';
import { formatTimeAgo } from './ages.ts';
import { type ClustersProps, STATE_TONES } from './cluster-state.tsx';
import { ClusterTable } from './cluster-table.tsx';
import { type DialogCommand, promotion, SYNC, UPDATE } from './command-dialog.tsx';
import { Step } from './words.tsx';

interface Props extends Omit<ClustersProps, 'clusters'> {
  readonly status: CheckedFleet;
  /** The status is still that of the store alone. */
  readonly isProbing: boolean;
  /** The last check has failed, so the status is that of an earlier one. */
  readonly isOld: boolean;
  readonly onCommand: (command: DialogCommand) => void;
}

const PROBING: Headline = { tone: 'none', text: 'Asking each cluster what it enforces…' };
const UNKNOWN: Headline = { tone: 'none', text: 'The present state is not known. This is that of the last check' };

export function FleetPage({ status, isProbing, isOld, audits, onWorkloads, onCommand }: Props) {
  const { clusters, channels } = status;
  const present = isProbing ? PROBING : headlineOf(status);
  const { tone, text } = isOld ? UNKNOWN : present;
  const steps = isProbing || isOld ? [] : nextSteps(status, audits);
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
                <NextStep key={step} text={step} status={status} onCommand={onCommand} />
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

/** The commands that a step can name, each with the dialog that runs it. */
const BUTTONS: readonly (readonly [command: string, dialog: DialogCommand])[] = [
  ['`postern sync`', SYNC],
  ['`postern sync --dry-run`', SYNC],
  ['`postern sync --no-publish`', UPDATE],
];

function NextStep({ text, status, onCommand }: Pick<Props, 'status' | 'onCommand'> & { readonly text: string }) {
  const due = duePromotions(status).find(({ step }) => step === text);
  const dialog = due ? promotion(due.from, due.to) : BUTTONS.find(([command]) => text.includes(command))?.[1];
  const changes = text === status.unpublished?.summary ? status.unpublished.changes : [];
  return (
    <li>
      <Step text={text} />{' '}
      {dialog && (
        <button type="button" onClick={() => onCommand(dialog)}>
          {dialog.title}…
        </button>
      )}
      {changes.length > 0 && (
        <ul class="changes">
          {changes.map((change) => (
            <li key={change}>{change}</li>
          ))}
        </ul>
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
      {expires !== undefined && ` It expires at ${minuteInUtc(expires)}.`}
    </p>
  );
}

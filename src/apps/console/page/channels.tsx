/** The channels of the store. Each has its history, and what one can do with it. */

import { useEffect, useState } from 'preact/hooks';
import { minuteInUtc } from '#authoring/output/table.ts';
import { plural } from '#engine/values';
import type { FleetMatrix, HistoryEntry } from '#fleet/operations';
import { describeSuspension } from '#fleet/operations/rollout/suspensions.ts';
import { shortCommit } from '#fleet/report/status-words.ts';
import { formatTimeAgo } from './ages.ts';
import { type DialogCommand, promotion, SYNC, UPDATE } from './command-dialog.tsx';
import { read, type Unreadable } from './console-client.ts';
import { TableHead } from './table-head.tsx';

interface ViewProps {
  readonly status: FleetMatrix;
  readonly onCommand: (command: DialogCommand) => void;
}

export function Channels({ status, onCommand }: ViewProps) {
  const names = Object.keys(status.channels);
  return (
    <>
      <div class="actions">
        <button type="button" class="primary" onClick={() => onCommand(SYNC)}>
          {SYNC.title}
        </button>
        {[UPDATE, ROTATION].map((command) => (
          <button type="button" key={command.title} onClick={() => onCommand(command)}>
            {command.title}
          </button>
        ))}
      </div>
      {names.length === 0 && <p class="hint">There is no channel yet: the first sync makes one.</p>}
      {names.map((name) => (
        <ChannelView key={name} name={name} status={status} onCommand={onCommand} />
      ))}
    </>
  );
}

const ROTATION: DialogCommand = {
  title: 'Rotate the tokens',
  args: ['sync', '--rotate', '--no-publish'],
  note: 'Each cluster gets a new token, and keeps the policies that are published. This is what changes:',
};

function ChannelView({ name, status, onCommand }: ViewProps & { readonly name: string }) {
  const [revisions, setRevisions] = useState<readonly (HistoryEntry | Unreadable)[] | Error>();
  const channel = status.channels[name];
  const isReadable = channel !== undefined && !('problem' in channel);
  useEffect(() => {
    if (isReadable) read<readonly (HistoryEntry | Unreadable)[]>('history', name).then(setRevisions, setRevisions);
  }, [status]);
  if (!isReadable)
    return (
      <section class="card">
        <header>
          <h2>{name}</h2>
        </header>
        <p class="fault">{channel?.problem}</p>
      </section>
    );
  const clusters = status.clusters.filter((cluster) => cluster.channel === name);
  const others = Object.keys(status.channels).filter((other) => other !== name);
  return (
    <section class="card">
      <header>
        <h2>{name}</h2>
        <span class="about">
          revision {channel.revision}, {plural(clusters.length, 'cluster')}
          {channel.expires !== undefined && `, expires ${minuteInUtc(channel.expires)}`}
        </span>
        {channel.candidate && (
          <>
            <span class="badge info">{channel.candidate.shadow ? 'shadow' : 'candidate'}</span>
            <button
              type="button"
              onClick={() =>
                onCommand({
                  title: 'Accept the candidate',
                  args: ['promote', name],
                  note: `The channel ${name} gets the candidate.`,
                })
              }
            >
              Accept the candidate
            </button>
          </>
        )}
        {others.map((other) => (
          <button type="button" key={other} onClick={() => onCommand(promotion(name, other))}>
            Promote to {other}
          </button>
        ))}
      </header>
      <table class="history">
        <TableHead columns={['Revision', 'When', 'Author', 'Commit', 'What']} />
        <tbody>
          {(revisions instanceof Error ? [] : (revisions ?? [])).map((found) => {
            if ('problem' in found)
              return (
                <tr key={found.revision}>
                  <td data-label="Revision">{found.revision}</td>
                  <td>–</td>
                  <td>–</td>
                  <td>–</td>
                  <td>{found.problem}</td>
                  <td />
                </tr>
              );
            const {
              revision,
              createdAt,
              reason = '',
              changes = [],
              digest,
              commit,
              author = '–',
              suspensions = [],
            } = found;
            return (
              <tr key={revision}>
                <td data-label="Revision">{revision}</td>
                <td title={createdAt}>{formatTimeAgo(createdAt)}</td>
                <td data-label="Author">{author}</td>
                <td data-label="Commit" title={commit}>
                  {commit === undefined ? '–' : <code>{shortCommit(commit)}</code>}
                </td>
                <td class="whole">
                  <span title={digest}>{reason}</span>
                  {changes.length > 0 && (
                    <ul class="changes">
                      {changes.map((change) => (
                        <li key={change} class={TONES[change.charAt(0)] ?? ''}>
                          {change}
                        </li>
                      ))}
                    </ul>
                  )}
                  {suspensions.map((suspension) => (
                    <p key={JSON.stringify(suspension)} class="warn">
                      {describeSuspension(suspension, Date.now())}
                    </p>
                  ))}
                </td>
                <td>
                  {revision !== channel.revision && (
                    <button
                      type="button"
                      onClick={() =>
                        onCommand({
                          title: 'Roll back',
                          args: ['rollback', name, '--to', String(revision)],
                          note: `The channel ${name} gets the bundle of revision ${revision} again.`,
                        })
                      }
                    >
                      Roll back to {revision}
                    </button>
                  )}
                </td>
              </tr>
            );
          })}
        </tbody>
      </table>
      {!revisions && <p class="hint">Reading…</p>}
      {revisions instanceof Error && <p class="fault">The history cannot be read: {revisions.message}</p>}
    </section>
  );
}

const TONES: Readonly<Record<string, string>> = { '+': 'good', '-': 'bad', '~': 'warn' };

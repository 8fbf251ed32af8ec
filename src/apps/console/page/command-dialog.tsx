/** Shows a command before it runs, and then what it printed. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { askedFlags, canConfirm, remainingSteps } from '../command-steps.ts';
import type { ConfirmedRun } from '../replies.ts';
import { confirmCommand, requestCommand } from './console-client.ts';
import { CopyableText } from './copyable-text.tsx';
import { Step } from './words.tsx';

export interface DialogCommand {
  readonly title: string;
  /** The preview runs these with `--dry-run`. */
  readonly args: readonly string[];
  readonly note: string;
}

export const SYNC: DialogCommand = {
  title: 'Sync',
  args: ['sync'],
  note: 'The clusters get the policies and settings of this checkout. This is what changes:',
};

export const UPDATE: DialogCommand = {
  title: 'Update the clusters',
  args: ['sync', '--no-publish'],
  note: 'The clusters get the webhooks for the policies that are published. This is what changes:',
};

export function promotion(from: string, to: string): DialogCommand {
  return {
    title: 'Promote',
    args: ['promote', from, to],
    note: `The channel ${to} gets the bundle that ${from} has now.`,
  };
}

/** These exit with 0 once the channel has moved, whatever remains to do in its clusters. */
const MOVES: readonly string[] = ['promote', 'rollback'];

const PLAN_CHANGED = 'The plan has changed since its preview, so nothing was done. This is the new plan:';

interface CommandDialogProps {
  readonly command: DialogCommand;
  /** `hasRun`: something may have changed. */
  readonly onClose: (hasRun: boolean) => void;
}

export function CommandDialog({ command, onClose }: CommandDialogProps) {
  const { title, args, note } = command;
  const dialog = useRef<HTMLDialogElement>(null);
  const closing = useRef<HTMLButtonElement>(null);
  // Absent while the preview or the command runs.
  const [shown, setShown] = useState<ConfirmedRun>();
  const [isConfirmed, setConfirmed] = useState(false);
  const hasRun = shown?.hasRun ?? isConfirmed;

  const failure = (error: Error) => ({ code: 3, out: '', err: error.message });
  useEffect(() => {
    dialog.current?.showModal();
    void requestCommand(...args, '--dry-run')
      .catch(failure)
      .then((preview) => setShown({ ...preview, hasRun: false }));
  }, []);
  useEffect(() => {
    if (shown?.hasRun) closing.current?.focus();
  }, [shown]);

  const confirm = async (preview: string): Promise<void> => {
    setConfirmed(true);
    setShown(undefined);
    // Without an answer, the command may have run.
    setShown(await confirmCommand(args, preview).catch((error: Error) => ({ ...failure(error), hasRun: true })));
  };

  // What runs cannot be stopped.
  const isBusy = !shown && hasRun;
  const isRefused = shown !== undefined && !hasRun && !canConfirm(shown);
  const flags = isRefused ? askedFlags(shown) : [];
  const steps = shown?.hasRun && MOVES.includes(args[0] ?? '') ? remainingSteps(shown) : [];
  return (
    <dialog
      ref={dialog}
      onCancel={(event) => isBusy && event.preventDefault()}
      onClose={() => onClose(isConfirmed)}
      aria-labelledby="command-title"
    >
      <header>
        <h2 id="command-title">{title}</h2>
      </header>
      <div class="command">
        {shown && (isRefused || (hasRun && shown.code !== 0)) ? (
          <p class="fault" role="alert">
            {hasRun ? 'The command has failed.' : 'The preview has failed, so nothing was done.'}{' '}
            {shown.advice !== undefined && (
              <Step text={`${shown.advice.charAt(0).toUpperCase()}${shown.advice.slice(1)}.`} />
            )}
          </p>
        ) : (
          <Introduction note={note} shown={shown} isConfirmed={isConfirmed} steps={steps} />
        )}
        {shown && shown.code !== 0 && !hasRun && !isRefused && (
          <p class="note">Some clusters have failed in the preview. The others can be synced without them.</p>
        )}
        {flags.length > 0 && (
          <CopyableText
            title="If you mean it"
            note="The console overrides no guard. Run this in the project's folder, first with --dry-run."
            text={['postern', ...args, ...flags].join(' ')}
          />
        )}
        <pre class="terminal" role="status">
          <div class="command">postern {[...args, ...(hasRun ? [] : ['--dry-run'])].join(' ')}</div>
          <div>{shown ? shown.out : '…'}</div>
          {shown && <div class={shown.code === 0 ? '' : 'error'}>{shown.err}</div>}
        </pre>
      </div>
      <footer>
        <button type="button" ref={closing} disabled={isBusy} onClick={() => dialog.current?.close()}>
          {hasRun ? 'Close' : 'Cancel'}
        </button>
        {!hasRun && (
          <button
            type="button"
            class="primary"
            disabled={!shown || isRefused}
            onClick={() => confirm(shown?.out ?? '')}
          >
            {title}
          </button>
        )}
      </footer>
    </dialog>
  );
}

interface IntroductionProps {
  readonly note: string;
  readonly shown: ConfirmedRun | undefined;
  readonly isConfirmed: boolean;
  /** What the command has left to do. */
  readonly steps: readonly string[];
}

function Introduction({ note, shown, isConfirmed, steps }: IntroductionProps) {
  if (!isConfirmed) return <p>{note}</p>;
  if (!shown) return <p>The command runs if its plan is still the same.</p>;
  if (steps.length > 0)
    return (
      <div class="note" role="alert">
        <p>The command has finished. This remains:</p>
        <ul>
          {steps.map((step) => (
            <li key={step}>
              <Step text={step} />
            </li>
          ))}
        </ul>
      </div>
    );
  if (shown.hasRun) return <p>The command has finished.</p>;
  return (
    <p class="note" role="alert">
      {PLAN_CHANGED}
    </p>
  );
}

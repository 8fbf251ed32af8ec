/** Shows a command before it runs, and then what it printed. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { type CommandReply, requestCommand } from './console-client.ts';

export interface DialogCommand {
  readonly title: string;
  readonly args: readonly string[];
  /** Runs first, to show what would happen. */
  readonly preview?: readonly string[];
  readonly note: string;
}

interface CommandDialogProps {
  readonly command: DialogCommand;
  /** `hasRun`: something may have changed. */
  readonly onClose: (hasRun: boolean) => void;
}

export function CommandDialog({ command, onClose }: CommandDialogProps) {
  const { title, args, preview, note } = command;
  const dialog = useRef<HTMLDialogElement>(null);
  const closing = useRef<HTMLButtonElement>(null);
  const [isRunning, setRunning] = useState(preview !== undefined);
  const [line, setLine] = useState(preview ?? args);
  const [shown, setShown] = useState<CommandReply>();
  const [hasRun, setHasRun] = useState(false);
  useEffect(() => {
    dialog.current?.showModal();
    if (preview) void start(preview);
  }, []);
  const start = async (next: readonly string[]): Promise<void> => {
    setLine(next);
    setRunning(true);
    setShown(await requestCommand(...next).catch((error: Error) => ({ code: 3, out: '', err: error.message })));
    setRunning(false);
  };
  const confirm = async (): Promise<void> => {
    setHasRun(true);
    await start(args);
    closing.current?.focus();
  };
  // What runs cannot be stopped.
  const isBusy = isRunning && hasRun;
  return (
    <dialog
      ref={dialog}
      onCancel={(event) => isBusy && event.preventDefault()}
      onClose={() => onClose(hasRun)}
      aria-labelledby="command-title"
    >
      <header>
        <h2 id="command-title">{title}</h2>
      </header>
      <div class="command">
        <p>{note}</p>
        <pre class="terminal" role="status">
          <div class="command">postern {line.join(' ')}</div>
          {isRunning && <div>…</div>}
          {shown && !isRunning && (
            <>
              <div>{shown.out}</div>
              <div class={shown.code === 0 ? '' : 'error'}>{shown.err}</div>
            </>
          )}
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
            disabled={isRunning || (shown !== undefined && shown.code !== 0)}
            onClick={confirm}
          >
            {title}
          </button>
        )}
      </footer>
    </dialog>
  );
}

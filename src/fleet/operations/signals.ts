/** Lets a command clean up, such as by releasing its lease, before a signal ends the process. */
import { orAfter } from '#runtime/facts';

/** Ctrl-C, a cancelled CI job, and a closed terminal. */
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
/** The longest wait for the clean-up. It must end before GitHub Actions sends its next signal, after 7.5 seconds. */
const PATIENCE_MS = 5_000;

/**
 * Runs `cleanUp` when a signal arrives, and then lets the signal have its usual effect. A second signal has it at once.
 * Returns a function that stops listening.
 */
export function onSignal(cleanUp: () => Promise<unknown>): () => void {
  const stop = (): void => {
    for (const signal of SIGNALS) process.off(signal, listener);
  };
  const listener = (signal: NodeJS.Signals): void => {
    stop();
    void orAfter(PATIENCE_MS, cleanUp(), () => undefined).finally(() => process.kill(process.pid, signal));
  };
  for (const signal of SIGNALS) process.on(signal, listener);
  return stop;
}

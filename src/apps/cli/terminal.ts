/** The standard streams, environment and signals of this process. */
import { readStream } from '#authoring/files/read-text.ts';
import type { Io } from '#authoring/output';

const CLEAR_LINE = '\r\u001b[K';
const PROGRESS_MS = 100;
/** In the log of a CI job, progress is a line after so long a silence. */
const LOG_PROGRESS_MS = 15_000;

/** The `Io` of this process. Colours are for terminals only. Progress is for terminals, and for CI, which sets the variable `CI`. */
export function terminal(): Io {
  const { stdin, stdout, stderr, env } = process;
  const coloured = (stream: { readonly isTTY?: boolean }): boolean => stream.isTTY === true && !env['NO_COLOR'];
  let shown = false;
  let shownAt = 0;
  let writtenAt = performance.now();
  const clear = (): void => {
    if (shown) stderr.write(CLEAR_LINE);
    shown = false;
    writtenAt = performance.now();
  };
  // The reader of a pipe may close it early: `postern sync | head`. The work still ends, with its own exit code.
  for (const stream of [stdout, stderr])
    stream.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code !== 'EPIPE') throw error;
    });
  return {
    stdin: () => readStream(stdin, '-'),
    out(text) {
      clear();
      stdout.write(text);
    },
    err(text) {
      clear();
      stderr.write(text);
    },
    progress(text) {
      if (!stderr.isTTY && env['CI'] && performance.now() - writtenAt >= LOG_PROGRESS_MS) {
        writtenAt = performance.now();
        stderr.write(`still working: ${text}\n`);
      }
      if (!stderr.isTTY || performance.now() - shownAt < PROGRESS_MS) return;
      shownAt = performance.now();
      shown = true;
      stderr.write(`${CLEAR_LINE}${text.slice(0, (stderr.columns ?? 80) - 1)}`);
    },
    colours: coloured(stdout),
    errorColours: coloured(stderr),
    env,
    built: new URL('./', import.meta.url),
    // Signals keep their usual effect until a verb calls this.
    interrupted: () =>
      new Promise((resolve) => {
        for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => resolve());
      }),
    now: Date.now,
  };
}

/** Loads the reserve that `postern reserve` has written beside the function. Git ignores that file, so a clone lacks it. */
import type { Reserve } from '#runtime/store/reserve.ts';

const NO_RESERVE: Reserve = { time: '1970-01-01T00:00:00Z', objects: {} };
const DAMAGED = 'reserve.local.mjs is damaged: run `postern reserve` again or delete the file, and deploy';

/**
 * Handles an error from the import of the reserve. Throws if the file is damaged or cannot be read. Then the function
 * does not start, and you learn of the problem before an outage needs the reserve.
 * Any other error counts as a missing file, because each platform reports a missing file in its own way.
 */
function unlessBroken(error: Error): { default: Reserve } {
  // Node would log the whole text of the reserve with the SyntaxError.
  if (error instanceof SyntaxError) throw new Error(DAMAGED);
  // Node names the system call if it finds the file but cannot read it, as with EACCES.
  if ('syscall' in error) throw new Error(`reserve.local.mjs must be readable for the function: ${error.message}`);
  return { default: NO_RESERVE };
}

async function loadReserve(): Promise<Reserve> {
  // Leave the top level first. If a stack trace includes it, V8 parses the whole Worker again, which slows each start.
  await Promise.resolve();

  // With `catch`, esbuild and so Wrangler accept the import of a file that does not exist.
  const { default: loaded } = await import('./reserve.local.mjs').catch(unlessBroken);
  if (loaded === undefined) throw new Error(DAMAGED);
  return loaded;
}

export const reserve: Reserve = await loadReserve();

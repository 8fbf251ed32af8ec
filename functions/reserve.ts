/** Loads the reserve that `postern reserve` has written beside the function. Git ignores that file, so a clone lacks it. */
import type { Reserve } from '#runtime/store/reserve.ts';

const NO_RESERVE: Reserve = { time: '1970-01-01T00:00:00Z', objects: {} };

// With `catch`, esbuild and so Wrangler accept the import of a file that does not exist.
export const reserve: Reserve = await import('./reserve.local.mjs')
  .then((module) => module.default)
  .catch((error: unknown) => {
    // A damaged reserve must be noticed now, and not in an outage. Node would log its whole text with the SyntaxError.
    if (error instanceof SyntaxError)
      throw new Error('reserve.local.mjs is damaged: run `postern reserve` again or delete the file, and deploy');
    return NO_RESERVE;
  });

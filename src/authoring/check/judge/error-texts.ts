/** The texts of errors where they are stored or published. They must quote no value of an object. */
import type { Decision } from '#engine/policy';
import { PATCH_CAUSE } from '#runtime/admission/patch-cause.ts';

/** The message for an object that cannot be decoded. It replaces the API server's, which would quote the object. */
export const NOT_DECODED = 'the object cannot be read as its kind; `postern check` says why';

/**
 * Returns a decision's message without its `detail`, which can quote the object. For a patch that fails, it appends the
 * part of the detail that `PATCH_CAUSE` knows to be safe.
 */
export function publishedMessage({ message, detail = '' }: Decision): string {
  // The errors of the engine's patchers begin with these words (engine/policy/mutating).
  const isOfPatch = message === 'JSON Patch' || message === 'error applying patch';
  const cause = isOfPatch ? PATCH_CAUSE.exec(detail)?.[0] : undefined;
  return cause === undefined ? message : `${message}: ${cause}`;
}

/**
 * Checks, for an export, whether somebody has damaged or reverted a joined cluster's `credentials` in Git.
 *
 * Each rotation raises their `generation`, which chooses the variable that stands for the token in the exported
 * webhooks. With too low a generation, Flux would fill in an older token.
 */

import { type Diagnostic, InputError } from '#engine/diagnostics';
import { generationIn } from '#fleet/project';
import { connectionOf } from '../documents/connection.ts';
import { usesOnly } from '../render/credentials.ts';
import type { RenderInput } from '../render/input.ts';

/**
 * Throws `InputError` for an edit of `credentials` that would give exported webhooks a token which the function does
 * not accept: the field is gone, or its newest entry has lost its `generation`. A sync with access reads the token from
 * the cluster, and so needs no such guard.
 */
export function refuseEditedCredentials({
  request,
  published: {
    documents: { before },
  },
  observed,
  given,
}: RenderInput): void {
  const { name, credentials } = request;
  const fix = `restore it from Git, or run \`postern join ${name}\``;

  switch (credentials.kind) {
    case 'derived': {
      // A cluster with derived credentials can have `keys` too, but only a joined one has a `callerDigest`.
      const hasJoined = before?.keys !== undefined && connectionOf(name, before).record.callerDigest !== undefined;
      if (hasJoined && !credentials.isExplicit)
        throw new InputError(
          `it has joined, and its field \`credentials\` is gone: ${fix}. To go back to derived credentials, write \`credentials: []\``,
        );
      return;
    }
    case 'joined': {
      const { token, generation = 1 } = credentials.newest;
      const inFiles = generationInFiles(given);
      if (usesOnly(observed, token) && generation < inFiles)
        throw new InputError(`the last entry of its \`credentials\` needs \`generation: ${inFiles}\`: ${fix}`);
      return;
    }
  }
}

/** Warns if a rotation was reverted in Git, which brings back a token that may have leaked. */
export function revertWarnings({ request: { name, credentials }, given }: RenderInput): readonly Diagnostic[] {
  if (credentials.kind !== 'joined' || (credentials.newest.generation ?? 1) >= generationInFiles(given)) return [];
  const message = `its \`credentials\` undo a rotation, so the older token and key are valid again. If they have leaked, run \`postern join ${name} --rotate\``;
  return [{ severity: 'warning', code: 'reverted-rotation', message }];
}

/** Returns the generation of the token in the last export, from its placeholder: 2 for `${POSTERN_TOKEN_2}`. */
function generationInFiles({ lastRendered }: RenderInput['given']): number {
  return generationIn(lastRendered?.installed.tokens[0] ?? '');
}

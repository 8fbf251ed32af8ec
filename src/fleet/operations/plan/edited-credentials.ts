/** Refuses an edit of a joined cluster's `credentials` that would give its webhooks a token which the function does not accept. */

import { InputError } from '#engine/diagnostics';
import { generationIn } from '#fleet/project';
import { connectionOf } from '../documents/connection.ts';
import { usesOnly } from '../render/credentials.ts';
import type { RenderInput } from '../render/input.ts';

/** A sync with access reads the token from the cluster, and so needs no such guard. Throws `InputError`. */
export function refuseEditedCredentials({ request, published: { before }, observed, given }: RenderInput): void {
  const { name, settings } = request;
  const fix = `restore it from Git, or run \`postern join ${name}\``;
  const hasJoined = before?.keys !== undefined && connectionOf(name, before).record.callerDigest !== undefined;
  if (hasJoined && settings.credentials === undefined)
    throw new InputError(
      `it has joined, and its field \`credentials\` is gone: ${fix}. To go back to derived credentials, write \`credentials: []\``,
    );
  const newest = settings.credentials?.at(-1);
  const [placeholder = ''] = given.lastRendered?.installed.tokens ?? [];
  const inFiles = generationIn(placeholder);
  if (newest && usesOnly(observed, newest.token) && (newest.generation ?? 1) < inFiles)
    throw new InputError(`the last entry of its \`credentials\` needs \`generation: ${inFiles}\`: ${fix}`);
}

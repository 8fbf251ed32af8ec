/** The warnings of a plan about the cluster's token. */

import type { Diagnostic } from '#engine/diagnostics';
import { wayOf } from '#fleet/project';
import type { Connection } from '../documents/connection.ts';
import { connectCommand, endTokenFix } from '../hints.ts';
import type { RenderInput } from './input.ts';

/** Warns that `--rotate` does nothing for a joined cluster, or that an export has left the old token valid. */
export function rotationWarning({ request }: RenderInput, connection: Connection): readonly Diagnostic[] {
  const { name, credentials, rotates } = request;
  const warning = (code: string, message: string, help: string): readonly Diagnostic[] => [
    { severity: 'warning', code, message, help },
  ];
  if (credentials.kind === 'joined')
    return rotates ? warning('own-credentials', 'it makes its own token', `run \`postern join ${name} --rotate\``) : [];
  if (!connection.isRotating || wayOf(request.delivery).endsOldToken !== 'once-seen') return [];

  const nextStep = connection.sender
    ? 'sync again once its sender has seen the new one in the cluster'
    : endTokenFix(name, connection.record.handWritten === true);
  return warning(
    'old-token',
    'the old token is still valid',
    `deliver the Secret from .postern/clusters/, and ${nextStep}`,
  );
}

/** Warns that a connected cluster gets a new token which the user has not asked for. */
export function replacedTokenWarning({ request, published, secrets }: RenderInput): readonly Diagnostic[] {
  if (!secrets.replacedTokens || !published.documents.before || request.rotates) return [];
  return [
    {
      severity: 'warning',
      code: 'unknown-token',
      message:
        'its webhooks have a token that the store does not know, as after a restore of the bucket or the cluster, so it gets a new token, and all earlier ones end',
      help: `hand-written webhooks need the URLs of ${connectCommand(request.name, '-o', 'json')}`,
    },
  ];
}

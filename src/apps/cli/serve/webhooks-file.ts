import { readOptionalText, writeWhole } from '#authoring/files';
import { type Io, printDiagnostics, shellCommand } from '#authoring/output';
import { writeYaml } from '#compiler/manifest';
import { type WebhookAddress, webhookConfigurations } from '#compiler/webhook';
import { InputError } from '#engine/diagnostics';
import type { CompiledPolicies } from '#engine/policy';

/** Not `postern`: a trial must not replace the webhooks of a project. */
const NAME = 'postern-dev';

const HEADER = '# Written by `postern serve`, with its token. Each start writes it anew.\n';

/** Throws `InputError` if the file has something else than the webhooks of an earlier start. */
export async function requireOwnFile(path: string): Promise<void> {
  if (path === '-') throw new InputError('--webhooks needs a file, because standard output has the log');

  const text = readOptionalText(path) ?? '';
  if (text !== '' && !text.startsWith(HEADER))
    throw new InputError(`--webhooks would overwrite \`${path}\`, which \`serve\` has not written: name another file`);
}

/**
 * Returns a function that writes the file if the policies need other webhooks than before. That rejects with
 * `InputError`.
 */
export function webhooksWriter(
  path: string,
  address: WebhookAddress,
  io: Io,
): (compiled: CompiledPolicies) => Promise<void> {
  const kubectl = (verb: string): string => shellCommand(['kubectl', verb, '-f', path]);
  let written = '';

  return async (compiled) => {
    const { documents, diagnostics } = webhookConfigurations(compiled, {
      ...address,
      name: NAME,
      isTrial: true,
      splitsVersions: true,
    });
    const text = HEADER + writeYaml(documents);
    if (text === written) return;

    await writeWhole(path, text, { mode: 0o600 });
    written = text;
    printDiagnostics(diagnostics, io);
    io.err(`\nwrote new webhooks: run \`${kubectl('apply')}\`, and in the end \`${kubectl('delete')}\`\n`);
  };
}

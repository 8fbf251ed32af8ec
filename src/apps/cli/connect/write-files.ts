/** Writes the files that the user applies after `connect` or `rotate`. They hold secrets, so only the user may read them. */
import { writeWhole } from '#authoring/files';
import { type ExitCode, type Io, printDiagnostics, shellCommand } from '#authoring/output';
import { manifestText, namespaceObjectsFor, type Preparation } from '#fleet/operations';
import { isAddable } from '#fleet/project';
import { FACTS_MAX_AGE_SECONDS } from '#snapshots';

const HEADER = `# Made by postern. The addresses hold the secret token of the cluster: whoever has it can ask in the cluster's name.\n`;

/** Writes nothing, and returns 3, when the function is not ready for the webhooks. */
export async function writeFiles(
  { plan, cluster, failure }: Preparation,
  out: string | undefined,
  io: Io,
): Promise<ExitCode> {
  const { request, observed, connection, facts, served } = plan;
  const { name } = request;
  io.err(`${connection.context}: ${observed.server}, Kubernetes ${observed.version}, ${connection.provider}\n`);
  printDiagnostics(plan.diagnostics, io);
  if (failure) {
    io.err(`postern: cannot serve ${name} yet: ${failure.reason}\nFix this, and run the command again.\n`);
    return 3;
  }
  const write = async (file: string, text: string): Promise<void> => {
    await writeWhole(file, text, { mode: 0o600 });
    if (await isAddable(file, io))
      io.err(`warning: ${file} holds a secret, and Git does not ignore it: do not commit it\n`);
    io.err(
      `wrote ${file}; now apply it:\n  ${shellCommand(['kubectl', '--context', connection.context, 'apply', '-f', file])}\n`,
    );
  };
  if (cluster.facts?.source === 'live')
    io.err(`the function reads the facts that the policies need from ${cluster.facts.server}\n`);
  if (facts.source === 'snapshot') {
    io.err(`facts are used for ${FACTS_MAX_AGE_SECONDS / 60} minutes, so let \`postern facts watch ${name}\` run\n`);
    const sender = [...namespaceObjectsFor(facts.objects.slice(0, 1)), ...facts.secrets, ...facts.objects];
    if (sender.length > 0)
      await write(`${name}-facts.yaml`, manifestText(sender.map((object) => ({ object, comments: [] }))));
  }
  const text = `${HEADER}${manifestText(plan.configurations)}`;
  if (out === '-') io.out(text);
  else await write(out ?? `${name}-webhooks.yaml`, text);
  const openMode = connection.prefilter ? 'with a prefilter' : 'failing open';
  const mode = connection.failClosed ? 'failing closed' : openMode;
  io.err(
    `then ${name} runs revision ${served.revision} of ${cluster.channel}, ${mode}; \`postern doctor ${name}\` proves it\n`,
  );
  return 0;
}

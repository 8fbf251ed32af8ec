/** Writes the files that the user applies after `connect` or `rotate`. They hold secrets, so only the user may read them. */
import { writeWhole } from '#authoring/files';
import { type ExitCode, type Io, printDiagnostics, shellCommand } from '#authoring/output';
import {
  connectCommand,
  manifestText,
  namespaceObjectsFor,
  type Preparation,
  usesOnlyHandWritten,
} from '#fleet/operations';
import { isAddable, isWithoutCluster, type Project, privatePathFor } from '#fleet/project';
import { FACTS_MAX_AGE_SECONDS } from '#snapshots';

const HEADER = `# Made by postern. The addresses hold the secret token of the cluster: whoever has it can ask in the cluster's name.\n`;

/**
 * Writes the files, and says what to do with them. It returns 3 when the function is not ready, and then writes no
 * webhooks unless they open the cluster. A user who writes webhooks by hand is not told to apply the generated ones.
 */
export async function writeConnectionFiles(
  prepared: Preparation,
  project: Project,
  out: string | undefined,
  io: Io,
): Promise<ExitCode> {
  const { plan, cluster, failure } = prepared;
  const { request, connection, served } = plan;
  const { name } = request;
  io.err(`${describeCluster(prepared)}\n`);
  for (const { setting, text } of plan.changes.settings) if (setting && MODES.has(setting)) io.err(`${text}\n`);
  printDiagnostics(plan.diagnostics, io);

  // Without the cluster, only a sender can store the first snapshot.
  const waitsForSender = failure?.isAboutFacts && isWithoutCluster(request.delivery);
  if (!failure || waitsForSender) await writeFactsFile(prepared, project, io);
  if (failure && !opensCluster(prepared)) {
    io.err(`postern: cannot serve ${name} yet: ${failure.reason}\nFix this, and run the command again.\n`);
    if (connection.isRotating)
      io.err(`${name} has two tokens, but this run wrote no webhooks with the new one: do not end the old one yet\n`);
    return 3;
  }

  const isSeen = usesOnlyHandWritten(plan.observed.installed, cluster);
  const isHandWritten = request.asksForUrls || isSeen || isKnownAsHandWritten(prepared);
  const text = `${HEADER}${manifestText(plan.configurations)}`;
  const file = out ?? (await privatePathFor(`${name}-webhooks.yaml`, project, io));
  const byHand = `${handWrittenStep(prepared)}${isSeen ? '' : '. If the cluster has generated ones, apply it'}`;
  if (file === '-') io.out(text);
  else await writeSecretFile(file, text, isHandWritten ? byHand : applyStep(prepared, file), io);
  if (failure) {
    const mode = connection.prefilter ? 'refuse only the violators that their prefilter can tell' : 'fail open';
    io.err(`postern: these webhooks ${mode}, but they are not checked: ${failure.reason}\n`);
    return 3;
  }
  if (isHandWritten) return 0;

  const openMode = connection.prefilter ? 'with a prefilter' : 'failing open';
  const mode = connection.failClosed ? 'failing closed' : openMode;
  const where = isWithoutCluster(request.delivery) ? ' on a machine that reaches the cluster' : '';
  io.err(
    `then ${name} runs revision ${served.revision} of ${cluster.channel}, ${mode}; \`postern doctor ${name}\` proves it${where}\n`,
  );
  if (connection.failClosed && file !== '-')
    io.err(
      `if its API server cannot reach the function, it refuses requests until you undo this:\n  ${kubectl(prepared, 'delete', file)}\n`,
    );
  return 0;
}

/** The settings of a plan that decide what an outage does, and when mutations run. */
const MODES: ReadonlySet<string> = new Set(['fail', 'prefilter', 'mutateFirst']);

/** Whether the user lets a connected cluster fail open. That is a way out of an outage, so it needs no probe. */
function opensCluster({ plan: { before, connection, request } }: Preparation): boolean {
  return before !== undefined && connection.failClosed === false && !request.rotates;
}

/** Whether the cluster was not read this time, and had hand-written webhooks before. */
function isKnownAsHandWritten({ plan: { request, connection } }: Preparation): boolean {
  return isWithoutCluster(request.delivery) && connection.record.handWritten === true;
}

function handWrittenStep({ plan: { request, connection } }: Preparation): string {
  const needsUrls = connection.isRotating && !request.asksForUrls;
  if (!needsUrls) return 'hand-written webhooks need its rules';

  const flags = [...(isWithoutCluster(request.delivery) ? ['--without-cluster'] : []), '-o', 'json'];
  return `hand-written webhooks need its rules, and the new URLs of ${connectCommand(request.name, ...flags)}`;
}

function describeCluster({ plan: { request, observed, connection }, cluster }: Preparation): string {
  if (!isWithoutCluster(request.delivery))
    return `${connection.context}: ${observed.server}, Kubernetes ${observed.version}, ${connection.provider}`;

  const version = cluster.kubernetes
    ? `Kubernetes ${cluster.kubernetes}`
    : 'the Kubernetes that they were compiled for';
  return `${request.name}: not checked; it counts as ${connection.provider}, and policies decide as in ${version}`;
}

/** Says how the function gets the cluster's facts, and writes the objects of its sender if it needs one. */
async function writeFactsFile(prepared: Preparation, project: Project, io: Io): Promise<void> {
  const { plan, cluster } = prepared;
  const { facts } = plan;
  const { name } = plan.request;
  if (cluster.facts?.source === 'live')
    io.err(`the function reads the facts that the policies need from ${cluster.facts.server}\n`);
  if (facts.source !== 'snapshot') return;

  io.err(`facts are used for ${FACTS_MAX_AGE_SECONDS / 60} minutes, so let \`postern facts watch ${name}\` run\n`);
  const sender = [...namespaceObjectsFor(facts.objects.slice(0, 1)), ...facts.secrets, ...facts.objects];
  if (sender.length === 0) return;

  const file = await privatePathFor(`${name}-facts.yaml`, project, io);
  const text = manifestText(sender.map((object) => ({ object, comments: [] })));
  await writeSecretFile(file, text, applyStep(prepared, file), io);
}

async function writeSecretFile(file: string, text: string, nextStep: string, io: Io): Promise<void> {
  await writeWhole(file, text, { mode: 0o600 });
  if (await isAddable(file, io))
    io.err(`warning: ${file} holds a secret, and Git does not ignore it: do not commit it\n`);
  io.err(`wrote ${file}; ${nextStep}\n`);
}

function applyStep(prepared: Preparation, file: string): string {
  return `now apply it:\n  ${kubectl(prepared, 'apply', file)}`;
}

function kubectl({ plan }: Preparation, verb: 'apply' | 'delete', file: string): string {
  return shellCommand(['kubectl', '--context', plan.connection.context, verb, '-f', file]);
}

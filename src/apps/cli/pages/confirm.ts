/** Runs a command of the console only if it would still do what its preview showed. */
import { createHash } from 'node:crypto';
import type { ConfirmedRun } from '#apps/console';
import { canConfirm } from '#apps/console/command-steps.ts';
import { readManifests } from '#authoring/files';
import type { Io } from '#authoring/output';
import { channelNames, openFleet, outageAdvice } from '#fleet/operations';
import { openProjectStore, type Project } from '#fleet/project';
import { readChannel } from '#runtime/bundle';
import { runVerb } from './run-verbs.ts';

/** `shown` is the SHA-256 of the dry run's output that the user has read. Throws `InputError` for a broken project. */
export async function runIfAsShown(
  args: readonly string[],
  shown: string,
  readProject: () => Promise<Project>,
  io: Io,
): Promise<ConfirmedRun> {
  const project = await readProject();
  const preview = () => runVerb([...args, '--dry-run'], project.folder, io);

  const inputs = await readInputs(project, io);
  const plan = await preview();
  const digest = createHash('sha256').update(plan.out).digest('hex');
  if (!canConfirm(plan) || digest !== shown) return { ...plan, hasRun: false };
  // A plan for many clusters takes long, and has read its inputs at its start.
  if (inputs !== (await readInputs(await readProject(), io))) return { ...(await preview()), hasRun: false };

  const run = await runVerb(args, project.folder, io);
  const advice = run.code === 0 ? undefined : await outageAdvice(await openFleet(project, io));
  return { ...run, hasRun: true, advice };
}

/** Returns a text that changes with the settings, the policy files and the channels. */
async function readInputs(project: Project, io: Io): Promise<string> {
  const quiet = { ...io, err: () => undefined, progress: () => undefined };
  // What cannot be read is an error of the command itself, if that needs it.
  const files = await readManifests(project.policies, quiet).catch(String);
  const channels = await readRevisions(project, quiet).catch(String);
  return JSON.stringify([project, files, channels]);
}

async function readRevisions(project: Project, io: Io): Promise<readonly unknown[]> {
  const store = await openProjectStore(project, io);
  const revisionOf = async (name: string) => [name, (await readChannel(store, name))?.channel.revision];
  return Promise.all((await channelNames(store)).map((name) => revisionOf(name).catch(String)));
}

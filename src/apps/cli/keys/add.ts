/** `postern keys add`. */

import { join, relative } from 'node:path';
import type { ExitCode, Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { openFleet, refuseOlderReaders } from '#fleet/operations';
import { isAddable, KEY_CHANGE_GUIDE, type Project } from '#fleet/project';
import { changeTrustedKeys, writeSigningKey } from '#fleet/scaffold';
import { digestKeyOf, isDigestKey } from '#runtime/bundle';
import type { Arguments } from '../arguments.ts';
import { readChosenProject } from '../project-flag.ts';
import { existingKey, type NewKey } from './existing-key.ts';
import { changedFiles, deployStep, numberedSteps } from './steps.ts';

const LAST_STEP = 'run `postern keys resign`, and then `postern keys remove <old key>`';
const LAST_STEP_IN_SERVICE =
  'run `postern keys resign`. Keep one key file trusted and offline, for a rollback while the service is down';
const OFFLINE_STEP = `keep the new key offline. To sign with it in place of the key in a service, put it into POSTERN_SIGNING_KEY. If it is to replace a key file, follow ${KEY_CHANGE_GUIDE}`;

/** Trusts the key that is `given`, or else a new one. Throws `InputError`. */
export async function addKey(
  args: Arguments<'project' | 'deployed'>,
  given: string | undefined,
  io: Io,
): Promise<ExitCode> {
  const project = await readChosenProject(args);
  if (project.publicKeys.length === 0)
    throw new InputError('postern.yaml has no `publicKeys`; `postern init` makes a project with keys');

  const { publicKey, switchStep } = given === undefined ? await makeKey(project, io) : await existingKey(given, io);
  if (project.leakedKeys?.map(digestKeyOf).includes(digestKeyOf(publicKey)))
    throw new InputError(`${publicKey} is one of \`leakedKeys\` in postern.yaml: make a new key instead`);

  if (isDigestKey(publicKey)) {
    const fleet = await openFleet(project, io, { anyKey: true, isDeployed: args.given('deployed') });
    await refuseOlderReaders(fleet, publicKey);
  }

  // A new key file beside a key in a service is most likely the one for that service's outages.
  const isOfflineKey = given === undefined && project.publicKeys.some(isDigestKey);

  const changed = await changeTrustedKeys(project, { added: publicKey });
  io.out(`added ${publicKey} to ${changedFiles(changed)}\n`);
  io.out(
    numberedSteps([
      deployStep(changed),
      "if clusters have postern's Pods, sync with the old key, which gives them the new list",
      ...(isOfflineKey ? [OFFLINE_STEP] : [switchStep, isDigestKey(publicKey) ? LAST_STEP_IN_SERVICE : LAST_STEP]),
    ]),
  );
  io.out(
    `After a leak, follow ${KEY_CHANGE_GUIDE}#after-a-leak instead, because a sync keeps parts of the stored documents\n`,
  );
  return 0;
}

async function makeKey(project: Project, io: Io): Promise<NewKey> {
  const { file, publicKey } = await writeSigningKey(project);
  const path = relative('.', join(project.folder, file));
  io.out(`made the private key ${path}\n`);
  if (await isAddable(path, io)) io.err(`warning: Git does not ignore ${path}. Add its folder to .gitignore\n`);

  const switchStep = `sign with the new key: move it to ${relative('.', project.signingKey)}, and give it to your workflow as POSTERN_SIGNING_KEY`;
  return { publicKey, switchStep };
}

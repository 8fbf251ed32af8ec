/** `postern keys add`. */

import { join, relative } from 'node:path';
import type { ExitCode, Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { askFunction, openFleet, refuseOlderFunction } from '#fleet/operations';
import { isAddable, isLeakedKey, type Project } from '#fleet/project';
import { changeTrustedKeys, writeSigningKey } from '#fleet/scaffold';
import { isDigestKey } from '#runtime/bundle';
import type { Arguments } from '../arguments.ts';
import { readChosenProject } from '../project-flag.ts';
import { existingKey, type NewKey } from './existing-key.ts';
import { changedFiles, GUIDES, newListLines } from './steps.ts';

const OFFLINE_STEP = `keep the new key offline, and follow ${GUIDES.kms} from step 7. If it is to replace a key file, follow ${GUIDES.rotation} from step 2`;

/** Trusts the key that is `given`, or else a new one. Throws `InputError`. */
export async function addKey(args: Arguments<'project'>, given: string | undefined, io: Io): Promise<ExitCode> {
  const project = await readChosenProject(args);
  if (project.publicKeys.length === 0)
    throw new InputError('postern.yaml has no `publicKeys`; `postern init` makes a project with keys');

  const { publicKey, nextStep } = given === undefined ? await makeKey(project, io) : await existingKey(given, io);
  if (isLeakedKey(project, publicKey))
    throw new InputError(`${publicKey} is one of \`leakedKeys\` in postern.yaml: make a new key instead`);

  // A function that is too old would not start with such a key in its settings.
  if (isDigestKey(publicKey))
    refuseOlderFunction(project, await askFunction(await openFleet(project, io, { anyKey: true })));

  // A new key file beside a key in a service is most likely the one for that service's outages.
  const isOfflineKey = given === undefined && project.publicKeys.some(isDigestKey);

  const changed = await changeTrustedKeys(project, { added: publicKey });
  io.out(`added ${publicKey} to ${changedFiles(changed)}\n${newListLines(changed)}`);
  io.out(`Next: ${isOfflineKey ? OFFLINE_STEP : nextStep}\n`);
  io.out(`After a leak, follow ${GUIDES.leak} instead, because a sync keeps parts of the stored documents\n`);
  return 0;
}

async function makeKey(project: Project, io: Io): Promise<NewKey> {
  const { file, publicKey } = await writeSigningKey(project);
  const path = relative('.', join(project.folder, file));
  io.out(`made the private key ${path}\n`);
  if (await isAddable(path, io)) io.err(`warning: Git does not ignore ${path}. Add its folder to .gitignore\n`);

  return { publicKey, nextStep: `follow ${GUIDES.rotation} from step 2, which deploys the function` };
}

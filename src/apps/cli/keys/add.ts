/** `postern keys add`. */

import { join, relative } from 'node:path';
import type { ExitCode, Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { isAddable, KEY_CHANGE_GUIDE, type Project } from '#fleet/project';
import { changeTrustedKeys, writeSigningKey } from '#fleet/scaffold';
import { isPublicKey } from '#runtime/bundle';
import type { Arguments } from '../arguments.ts';
import { readChosenProject } from '../project-flag.ts';
import { changedFiles, deployStep, numberedSteps } from './steps.ts';

interface NewKey {
  readonly publicKey: string;
  /** The step that makes it the signing key. */
  readonly switchStep: string;
}

/** Trusts the key that is `given`, or else a new one. Throws `InputError`. */
export async function addKey(args: Arguments<'project'>, given: string | undefined, io: Io): Promise<ExitCode> {
  const project = await readChosenProject(args);
  if (project.publicKeys.length === 0)
    throw new InputError('postern.yaml has no `publicKeys`; `postern init` makes a project with keys');

  const { publicKey, switchStep } = given === undefined ? await makeKey(project, io) : existingKey(given);
  if (project.leakedKeys?.includes(publicKey))
    throw new InputError(`${publicKey} is one of \`leakedKeys\` in postern.yaml: make a new key instead`);

  const changed = await changeTrustedKeys(project, { added: publicKey });
  io.out(`added ${publicKey} to ${changedFiles(changed)}\n`);
  io.out(
    numberedSteps([
      deployStep(changed),
      "if clusters have postern's Pods, sync with the old key, which gives them the new list",
      switchStep,
      'run `postern keys resign`, and then `postern keys remove <old key>`',
    ]),
  );
  io.out(`After a leak, leave out steps 2 and 4, and follow ${KEY_CHANGE_GUIDE}#after-a-leak\n`);
  return 0;
}

async function makeKey(project: Project, io: Io): Promise<NewKey> {
  const { file, publicKey } = await writeSigningKey(project);
  const path = relative('.', join(project.folder, file));
  io.out(`made the private key ${path}\n`);
  if (await isAddable(path, io)) io.err(`warning: Git does not ignore ${path}. Add its folder to .gitignore\n`);

  return {
    publicKey,
    switchStep: `sign with the new key: move it to ${relative('.', project.signingKey)}, and give it to your workflow as POSTERN_SIGNING_KEY`,
  };
}

function existingKey(given: string): NewKey {
  // The argument is not quoted, because it could be a private key.
  if (!isPublicKey(given)) throw new InputError('give a public key like `ed25519:…`, or nothing to make a new key');
  return { publicKey: given, switchStep: 'sign with the key that is to stay, here and in your workflow' };
}

/** `postern keys remove`. */

import type { ExitCode, Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { needsText, openFleet, planKeyRemoval } from '#fleet/operations';
import { changeTrustedKeys } from '#fleet/scaffold';
import { digestKeyOf, isDigestKey, isPublicKey } from '#runtime/bundle';
import type { Arguments } from '../arguments.ts';
import { readChosenProject } from '../project-flag.ts';
import { changedFiles, derivedLine, GUIDES, newListLines, uncheckedLines } from './steps.ts';

/** Stops trusting a key. Throws `InputError`. */
export async function removeKey(
  args: Arguments<'project' | 'leaked'>,
  key: string | undefined,
  io: Io,
): Promise<ExitCode> {
  if (key === undefined || !(isPublicKey(key) || isDigestKey(key)))
    throw new InputError('give the public key to remove, like `ed25519:…`. `postern keys` lists them');

  const isLeaked = args.given('leaked');
  const project = await readChosenProject(args);
  const { use, report } = await planKeyRemoval(await openFleet(project, io, { anyKey: true }), key, isLeaked);

  const changed = await changeTrustedKeys(project, { removed: key, isLeaked });
  io.out(`removed ${key} from ${changedFiles(changed)}\n`);
  if (needsText(use) !== '') io.out(`given up: ${needsText(use)}\n`);
  io.out(`${uncheckedLines(report.readers)}${derivedLine(report)}${newListLines(changed)}`);

  if (!isLeaked) {
    io.out(`Next: follow ${GUIDES.rotation} from step 7, which deploys the function\n`);
    return 0;
  }

  const otherName = changed.publicKeys.find((trusted) => digestKeyOf(trusted) === digestKeyOf(key));
  if (otherName) io.err(`warning: ${otherName} is the same key: remove it too, with --leaked\n`);

  io.out(`Next: follow ${GUIDES.leak} from step 4, which writes the documents anew\n`);
  io.out('Do not deploy the function before that step, or its new instances answer 503\n');
  return 0;
}

/** `postern keys remove`. */

import type { ExitCode, Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { needsText, openFleet, planKeyRemoval, publishCommand } from '#fleet/operations';
import { KEY_CHANGE_GUIDE, type Project } from '#fleet/project';
import { changeTrustedKeys } from '#fleet/scaffold';
import { digestKeyOf, isDigestKey, isPublicKey } from '#runtime/bundle';
import type { Arguments } from '../arguments.ts';
import { readChosenProject } from '../project-flag.ts';
import { changedFiles, deployStep, derivedLine, numberedSteps, uncheckedLines } from './steps.ts';

/** The function is deployed after these, because until then it serves what the leaked key has signed. */
function stepsAfterLeak(project: Project): readonly string[] {
  return [
    'for each channel that gets its policies by promotion, check out the policies that it should have, and run `postern publish --channel <name>`',
    `run ${publishCommand(project)}`,
    'for each cluster that postern.yaml does not declare, run `postern connect` with --channel and all its original flags. The token can change, so give hand-written webhooks their URLs at once: `-o json` prints them',
  ];
}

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
  io.out(`${uncheckedLines(report.readers)}${derivedLine(project, report)}`);

  if (!isLeaked) {
    io.out(
      numberedSteps([deployStep(changed), "if clusters have postern's Pods, sync, which gives them the new list"]),
    );
    return 0;
  }

  const otherName = changed.publicKeys.find((trusted) => digestKeyOf(trusted) === digestKeyOf(key));
  if (otherName) io.err(`warning: ${otherName} is the same key: remove it too, with --leaked\n`);

  const reserveStep = use.reserve ? ['make a new reserve (docs/operate/function.md#a-start-without-the-store)'] : [];
  io.out(numberedSteps([...stepsAfterLeak(project), ...reserveStep, deployStep(changed)]));
  io.out(`Keep this order, or new instances answer 503 until the sync (${KEY_CHANGE_GUIDE}#after-a-leak)\n`);
  return 0;
}

/** `postern keys` without an action. */

import { type ExitCode, type Io, someOf } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { type KeyReport, needsText, openFleet, readKeyReport } from '#fleet/operations';
import type { Arguments } from '../arguments.ts';
import { readChosenProject } from '../project-flag.ts';
import { derivedLine, GUIDES, uncheckedLines } from './steps.ts';

export async function listKeys(args: Arguments<'project' | 'output'>, io: Io): Promise<ExitCode> {
  const project = await readChosenProject(args);
  if (project.publicKeys.length === 0) throw new InputError('postern.yaml has no `publicKeys`, so nothing is signed');

  const fleet = await openFleet(project, io, { anyKey: true });
  if (fleet.signerFault) io.err(`this machine cannot sign: ${fleet.signerFault.message}\n`);

  const report = await readKeyReport(fleet);
  io.out(args.text('output') === 'json' ? `${JSON.stringify(report, null, 2)}\n` : reportText(report));
  return report.untrusted.some(({ isLeaked }) => !isLeaked) ? 1 : 0;
}

function reportText(report: KeyReport): string {
  const keys = report.keys.map((key) => keyText(key, report)).join('');
  return `${keys}${uncheckedLines(report.readers)}${untrustedLines(report)}${derivedLine(report)}`;
}

function keyText(use: KeyReport['keys'][number], { readers }: KeyReport): string {
  const checked = ['postern.yaml', ...readers.filter(({ keys }) => keys).map(({ name }) => name)];
  const distrusting = checked.filter((name) => !use.trustedBy.includes(name));

  return [
    `${use.key}${use.signsHere ? ' (this machine signs with it)' : ''}`,
    ...(use.isLeaked ? [`  leaked:          nothing should trust it any more (${GUIDES.leak})`] : []),
    `  trusted by:      ${someOf(use.trustedBy, 'Pods')}`,
    ...(distrusting.length > 0 ? [`  not trusted by:  ${someOf(distrusting, 'Pods')}`] : []),
    `  needed for:      ${needsText(use) || 'nothing'}`,
    '',
  ].join('\n');
}

function untrustedLines({ untrusted }: KeyReport): string {
  const pathsOf = (isLeaked: boolean): string =>
    someOf(
      untrusted.filter((document) => document.isLeaked === isLeaked).map(({ path }) => path),
      'documents',
    );
  const [leaked, others] = [pathsOf(true), pathsOf(false)];

  const repair = `If you removed their key too early, add it again with \`postern keys add <public key>\`, and run \`postern keys resign\` (${GUIDES.removedTooEarly})`;
  return [
    leaked && `given up with a leaked key, and not written anew: ${leaked}\n`,
    others && `no trusted key has signed ${others}. ${repair}\n`,
  ].join('');
}

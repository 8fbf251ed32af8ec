/** `postern rollback`: moves a channel back to an earlier revision. */

import type { ExitCode } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { openFleet } from '#fleet/operations';
import { readUsableProject } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { MOVE_FLAGS, runMove } from './run-move.ts';

export const rollback: Verb = defineVerb({
  name: 'rollback',
  usage: '[flags] [<channel>]',
  description: [
    'Cancels the candidate of the channel, if it has one. Otherwise it restores the policies and the labels of clusters',
    'that the channel had before, or those of --to. It stops a sync that is running. Going back one step takes effect',
    'without a sync, and needs no access to any cluster. A second rollback goes back one more, and may need a sync.',
    'The history stays: a rollback is a new revision too.',
  ].join(' '),
  flags: {
    ...MOVE_FLAGS,
    to: { value: 'revision', help: 'the revision to go back to; `postern history` lists them' },
  },
  examples: [
    ['postern rollback stable', 'the last publish was a mistake'],
    ['postern rollback stable --to 12', 'to a known revision'],
  ],
  async run(args, io): Promise<ExitCode> {
    const { project } = await readUsableProject(args, io, ['store', 'channel', 'publicKeys', 'signingKey']);
    const fleet = await openFleet(project, io, { isDeployed: args.given('deployed') });
    const [name = fleet.project.channel, ...more] = args.paths;
    if (more.length > 0) throw new InputError('give one channel');
    const to = args.text('to');
    if (to !== undefined && !/^[1-9]\d{0,9}$/.test(to)) throw new InputError('--to must be the number of a revision');
    return runMove(fleet, { kind: 'rollback', channel: name, to: to === undefined ? undefined : Number(to) }, args, io);
  },
});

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
    'without access to any cluster. It then updates the webhooks and native policies of each cluster that a direct sync has',
    'delivered and that this machine reaches, and prints the step that remains for the others.',
    'A second rollback goes back one more. The history stays: a rollback is a new revision too.',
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
    const { project, hasErrors } = await readUsableProject(args, io, ['store', 'channel', 'publicKeys', 'signingKey']);
    const fleet = await openFleet(project, io, { isDeployed: args.given('deployed') });
    const [name = fleet.project.channel, ...more] = args.paths;
    if (more.length > 0) throw new InputError('give one channel');
    const to = args.text('to');
    if (to !== undefined && !/^[1-9]\d{0,9}$/.test(to)) throw new InputError('--to must be the number of a revision');
    const intent = { kind: 'rollback', channel: name, to: to === undefined ? undefined : Number(to) } as const;
    return runMove(fleet, intent, args, io, { updatesClusters: !hasErrors });
  },
});

/** `postern promote`: gives a channel the bundle of another one, or its own candidate. */

import type { ExitCode } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { fleetOf } from '../fleet-flags.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { OVERRIDE_FLAGS, overridesOf } from './override-flags.ts';
import { MOVE_FLAGS, runMove } from './run-move.ts';

export const promote: Verb = defineVerb({
  name: 'promote',
  usage: '[flags] <from> <to> | <channel>',
  description: [
    'With two channels, the second one gets the bundle of the first one: the very bytes that were tried there. With one',
    'channel, its candidate becomes the bundle of all its clusters. It then updates the webhooks and native policies of each cluster',
    'that a direct sync has delivered and that this machine reaches, and prints the step that remains for the others.',
  ].join(' '),
  flags: { ...MOVE_FLAGS, ...OVERRIDE_FLAGS },
  examples: [
    ['postern promote staging stable', 'what runs in staging goes to all clusters of stable'],
    ['postern promote stable', 'accept the candidate of stable'],
  ],
  async run(args, io): Promise<ExitCode> {
    const [from, to = from, ...more] = args.paths;
    if (from === undefined || to === undefined || more.length > 0)
      throw new InputError('give one or two channels: `postern promote stable` accepts the candidate of stable');
    const fleet = await fleetOf(args, io);
    return runMove(fleet, { kind: 'promote', from, channel: to, ...overridesOf(args) }, args, io, {
      allowStale: args.given('allow-stale'),
      updatesClusters: fleet.project.broken === undefined,
    });
  },
});

/** `postern rotate`: gives a cluster a new token, without a moment in which none is valid. */

import type { ExitCode } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { connectCommand, endOldToken, endTokenFix, rotateToken, rotateWithoutCluster } from '#fleet/operations';
import { FLEET_FLAGS, fleetOf } from '../fleet-flags.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { readClusterArgument } from './cluster-name.ts';
import { CONTEXT_FLAG, OUT_FLAG, rethrowWithAccessAdvice, WITHOUT_CLUSTER_FLAG } from './flags.ts';
import { writeConnectionFiles } from './write-files.ts';

export const rotate: Verb = defineVerb({
  name: 'rotate',
  usage: '[flags] <cluster>',
  description: [
    'The first time it makes a new token and writes the webhook configurations with it. Both tokens are valid until you have',
    'applied the file. Then run it again: the old token stops working. `postern status` shows clusters with two tokens.',
  ].join(' '),
  flags: {
    ...FLEET_FLAGS,
    context: CONTEXT_FLAG,
    out: OUT_FLAG,
    again: { help: 'make another token: the file with the last one was lost before you applied it' },
    'without-cluster': WITHOUT_CLUSTER_FLAG,
    'end-old-token': { help: 'end the old token without reading the cluster; webhooks that still have it then fail' },
  },
  examples: [
    [
      'postern rotate prod\nkubectl --context prod apply -f prod-webhooks.yaml\npostern rotate prod',
      'somebody may have seen the token',
    ],
  ],
  async run(args, io): Promise<ExitCode> {
    const [name, context] = [readClusterArgument(args), args.text('context')];
    const fleet = await fleetOf(args, io, name);

    if (args.given('end-old-token')) {
      if (args.given('again')) throw new InputError('give only one of --again and --end-old-token');
      io.out(
        (await endOldToken(fleet, name))
          ? `the old token of ${name} stops working within seconds; whether its webhooks have the new one was not checked\n`
          : `${name} has only one token; nothing to do\n`,
      );
      return 0;
    }

    if (args.given('without-cluster')) {
      const prepared = await rotateWithoutCluster(fleet, name, args.given('again'));
      const code = await writeConnectionFiles(prepared, fleet.project, args.text('out'), io);
      // Nobody looks at the webhooks before the old token ends, so only having seen generated ones rules others out.
      const { handWritten, applied } = prepared.plan.connection.record;
      if (code === 0) io.err(`${name} has two tokens: ${endTokenFix(name, handWritten || applied === undefined)}\n`);
      return code;
    }

    const changes = context === undefined ? {} : { context };
    const step = await rotateToken(fleet, name, changes, args.given('again')).catch(rethrowWithAccessAdvice);
    if (step === 'ended') {
      io.out(`${name} uses its new token; the old one stops working within seconds\n`);
      return 0;
    }
    if (step === 'waiting' || step === 'waiting-for-urls') {
      const fix =
        step === 'waiting'
          ? `Apply the file of \`postern rotate\`. If it is lost, \`postern rotate ${name} --again\` writes another one`
          : `Hand-written webhooks need the URLs of ${connectCommand(name, '-o', 'json')}`;
      io.err(`postern: ${name} still uses its old token. ${fix}.\n`);
      return 1;
    }
    const code = await writeConnectionFiles(step, fleet.project, args.text('out'), io);
    if (code === 0) io.err(`After that, \`postern rotate ${name}\` again ends the old token.\n`);
    return code;
  },
});

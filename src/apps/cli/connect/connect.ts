/** `postern connect`: lets a cluster use the function, and writes the webhook configurations for it. */

import type { ExitCode } from '#authoring/output';
import { hasCode } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { connectCluster, declaredIn } from '#fleet/operations';
import { FLEET_FLAGS, FORGET_FLAG, fleetOf } from '../fleet-flags.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { clusterName } from './cluster-name.ts';
import { CONNECTION_FLAGS, OUT_FLAG, settingsOfFlags } from './flags.ts';
import { writeFiles } from './write-files.ts';

export const connect: Verb = defineVerb({
  name: 'connect',
  usage: '[flags] <cluster>',
  description: [
    'Registers a cluster of your kubeconfig: it signs a document with the digest of a new token and the channel, sends the',
    'facts that the policies need, checks that the function answers, and writes <cluster>-webhooks.yaml, which you apply.',
    'In the cluster it only makes a service account, if the function must ask for facts. Run it again after an upgrade of the cluster, after policies begin to match other',
    'resources, or to change a flag. `postern sync` does all this for the whole fleet, and with --out needs no access to a cluster.',
  ].join(' '),
  flags: {
    ...FLEET_FLAGS,
    'forget-previous': FORGET_FLAG,
    out: OUT_FLAG,
    ...CONNECTION_FLAGS,
  },
  examples: [
    ['postern connect prod --context prod\nkubectl --context prod apply -f prod-webhooks.yaml', 'a first cluster'],
    ['postern connect prod --fail-closed', 'later: refuse requests while the function does not answer'],
  ],
  async run(args, io): Promise<ExitCode> {
    const [name, settings] = [clusterName(args), settingsOfFlags(args)];
    const fleet = await fleetOf(args, io, name);
    if (declaredIn(fleet.project, name) && Object.keys(settings).some((field) => field !== 'context'))
      io.err(`postern.yaml declares ${name}: change it there too, or the next \`postern sync\` undoes these flags\n`);

    const options = { forgets: args.given('forget-previous') };
    const connected = await connectCluster(fleet, name, settings, options).catch((error: Error) => {
      throw hasCode(error, 'other') ? new InputError(`${error.message}\n${adviseWithoutCluster(name)}`) : error;
    });
    return writeFiles(connected, args.text('out'), io);
  },
});

/** Says how to get a token and webhooks if kubectl does not reach the cluster. */
function adviseWithoutCluster(name: string): string {
  return `To get a URL without access to a cluster, add \`${name}: {sender: false}\` under \`clusters\` in postern.yaml, and run \`postern sync --out manifests\` (docs/start/step-by-step.md#a-url-without-a-cluster)`;
}

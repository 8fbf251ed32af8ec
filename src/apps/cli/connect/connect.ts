/** `postern connect`: lets a cluster use the function, and writes the webhook configurations for it. */

import type { ExitCode } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { connectCluster, declaredIn, openFleet } from '#fleet/operations';
import { declareUrl } from '#fleet/project';
import { FLEET_FLAGS, FORGET_FLAG } from '../fleet-flags.ts';
import { readChosenProject } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { readClusterArgument } from './cluster-name.ts';
import { CONNECTION_FLAGS, OUT_FLAG, rethrowWithAccessAdvice, settingsOfFlags, WITHOUT_CLUSTER_FLAG } from './flags.ts';
import { readNewUrl, URL_FLAG } from './url-flag.ts';
import { webhookUrls } from './webhook-urls.ts';
import { writeConnectionFiles } from './write-files.ts';

export const connect: Verb = defineVerb({
  name: 'connect',
  usage: '[flags] <cluster>',
  description: [
    'Gives a cluster a secret token, sends the facts that the policies need, checks that the function answers, and writes',
    '<cluster>-webhooks.yaml, which you apply. In the cluster it only makes a service account, if the function must ask for facts.',
    'Run it again after an upgrade of the cluster, after policies begin to match other resources, or to change a flag: the token stays.',
    '`postern sync` does all this for the whole fleet.',
  ].join(' '),
  flags: {
    ...FLEET_FLAGS,
    url: URL_FLAG,
    'without-cluster': WITHOUT_CLUSTER_FLAG,
    output: {
      short: 'o',
      value: 'format',
      choices: ['text', 'json'],
      help: '`json` prints the URLs for hand-written webhooks, with the secret token',
    },
    'forget-previous': FORGET_FLAG,
    out: OUT_FLAG,
    ...CONNECTION_FLAGS,
  },
  usualFlags: ['url', 'context', 'without-cluster', 'fail-open', 'out', 'output', 'project'],
  examples: [
    ['postern connect prod --url "$URL"\nkubectl --context prod apply -f prod-webhooks.yaml', 'a first cluster'],
    ['postern connect prod --fail-open', 'admit all requests while the function does not answer'],
  ],
  async run(args, io): Promise<ExitCode> {
    const [name, settings] = [readClusterArgument(args), settingsOfFlags(args)];
    const isJson = args.text('output') === 'json';
    if (isJson && args.text('out') === '-') throw new InputError('give only one of `--out -` and `--output json`');

    const project = await readChosenProject(args, name);
    const url = readNewUrl(args, project);
    const fleet = await openFleet({ ...project, ...(url && { url }) }, io, { isDeployed: args.given('deployed') });
    if (declaredIn(project, name) && Object.keys(settings).some((field) => field !== 'context'))
      io.err(`postern.yaml declares ${name}: change it there too, or the next sync undoes these flags\n`);

    const options = {
      forgets: args.given('forget-previous'),
      withoutCluster: args.given('without-cluster'),
      asksForUrls: isJson,
    };
    const connected = await connectCluster(fleet, name, settings, options).catch(rethrowWithAccessAdvice);

    // A mistyped address must not be saved, because the next run would refuse the right one.
    const hasAnswered = !connected.failure || connected.failure.isAboutFacts;
    if (url !== undefined && hasAnswered) {
      await declareUrl(project, url);
      io.err(`saved ${url} in postern.yaml\n`);
    }

    const code = await writeConnectionFiles(connected, fleet.project, args.text('out'), io);
    if (isJson && code === 0) io.out(`${JSON.stringify(webhookUrls(connected), null, 2)}\n`);
    return code;
  },
});

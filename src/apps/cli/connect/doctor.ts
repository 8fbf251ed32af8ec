/** `postern doctor`: finds out why a cluster does not get its policies. */

import type { ExitCode } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { diagnose, openFleet } from '#fleet/operations';
import { printFindings } from '../checks.ts';
import { PROJECT_FLAG, readProject } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { clusterName } from './cluster-name.ts';
import { CONTEXT_FLAG } from './flags.ts';

export const doctor: Verb = defineVerb({
  name: 'doctor',
  summary: 'prove that clusters enforce their policies, or say why not',
  usage: '[flags] [<cluster>]',
  description: [
    'Checks address, certificate, clock and latency of the function from this machine. Then it probes: a server-side dry run',
    'that the API server sends to the function, which answers with the revision that it serves and the state of its facts.',
    'Without a name it checks all clusters, and reads the whole store as the function would: signatures, digests and bundles.',
    'It needs no key. Each failure says how to fix it. Exit code 1: a cluster is not proved to enforce its channel.',
  ].join(' '),
  flags: {
    project: PROJECT_FLAG,
    context: CONTEXT_FLAG,
    all: { help: 'all clusters, as without a name', hidden: true },
    output: { short: 'o', value: 'format', choices: ['text', 'json'], help: 'format of the report' },
  },
  examples: [
    ['postern doctor', 'is everything well? Also on a schedule'],
    ['postern doctor prod', 'why is this cluster not enforcing?'],
  ],
  async run(args, io): Promise<ExitCode> {
    const isAll = args.paths.length === 0;
    if (!isAll && args.given('all')) throw new InputError('give the name of one cluster, or --all');
    if (isAll && args.given('context')) throw new InputError('--context is for one cluster: give its name');
    const name = isAll ? undefined : clusterName(args);
    const found = await diagnose(await openFleet(await readProject(args), io), name, args.text('context'));
    if (args.text('output') === 'json') io.out(`${JSON.stringify(found, null, 2)}\n`);
    else {
      printFindings([...found.function, ...(found.store ?? [])], io);
      for (const cluster of found.clusters) printFindings(cluster.findings, io, isAll ? `${cluster.name} ` : '');
    }
    const all = [...found.function, ...(found.store ?? []), ...found.clusters.flatMap(({ findings }) => findings)];
    return all.some(({ result }) => result === 'failed') ? 1 : 0;
  },
});

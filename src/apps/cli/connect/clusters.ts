/** `postern clusters`: the connected clusters and how they are connected. */

import { type ExitCode, table } from '#authoring/output';
import { clusterNames, connectionSummary, hasOwnFailMode, readCluster } from '#fleet/operations';
import { openProjectStore } from '#fleet/project';
import { PROJECT_FLAG, readChosenProject } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';

export const clusters: Verb = defineVerb({
  name: 'clusters',
  usage: '[flags]',
  description: 'Lists the clusters of the store. `postern status -o wide` has the same, and their state.',
  flags: {
    project: PROJECT_FLAG,
    output: { short: 'o', value: 'format', choices: ['text', 'json'], help: 'format of the report' },
  },
  examples: [['postern clusters', 'which clusters are there?']],
  async run(args, io): Promise<ExitCode> {
    const store = await openProjectStore(await readChosenProject(args), io);
    const found = [];
    const handWritten = new Set<string>();
    for (const name of await clusterNames(store)) {
      const cluster = await readCluster(store, name);
      if (!cluster) continue;
      if (hasOwnFailMode(name, cluster)) handWritten.add(name);
      const { channel, kubernetes = '' } = cluster;
      found.push({ name, channel, kubernetes, ...connectionSummary(name, cluster) });
    }
    if (args.text('output') === 'json') {
      io.out(`${JSON.stringify(found, null, 2)}\n`);
      return 0;
    }
    const rows = found.map(({ name, channel, kubernetes, context, provider, facts, failClosed, service }) => [
      name,
      channel,
      kubernetes || '-',
      provider,
      facts,
      handWritten.has(name) ? '-' : failClosedText(failClosed),
      service ?? 'url',
      context,
    ]);
    io.out(
      table([['CLUSTER', 'CHANNEL', 'KUBERNETES', 'PROVIDER', 'FACTS', 'FAIL CLOSED', 'CALLS', 'CONTEXT'], ...rows]),
    );
    return 0;
  },
});

function failClosedText(failClosed: boolean | undefined): string {
  return failClosed ? 'yes' : 'no';
}

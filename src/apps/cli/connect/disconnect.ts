/** `postern disconnect`: ends the use of the function by a cluster. */

import { existsSync } from 'node:fs';
import { join, relative } from 'node:path';
import { type ExitCode, shellCommand } from '#authoring/output';
import { referenceText } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { declaredIn, disconnectCluster, openFleet, refuseReportedWebhooks, uninstallCluster } from '#fleet/operations';
import type { Project } from '#fleet/project';
import { PROJECT_FLAG, readChosenProject } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { readClusterArgument } from './cluster-name.ts';
import { CONTEXT_FLAG } from './flags.ts';

const STOP_DELIVERY =
  'First stop Flux or Argo CD from delivering them, or it applies them again (docs/operate/teardown.md#from-a-cluster-with-flux-or-argo-cd).';

export const disconnect: Verb = defineVerb({
  name: 'disconnect',
  usage: '[flags] <cluster>',
  description: [
    'Ends the token of the cluster, but not while it has webhook configurations for postern: without the function they could',
    'refuse every request. With --uninstall it first deletes these, the native policies, and the objects for facts.',
  ].join(' '),
  flags: {
    project: PROJECT_FLAG,
    context: CONTEXT_FLAG,
    uninstall: { help: 'first delete what postern made in the cluster' },
    'take-over': { help: 'with --uninstall: also if the cluster belongs to another project' },
    'without-cluster': {
      help: "do not look at the cluster, but stop if its sender's current report shows the webhooks",
    },
    force: {
      help: 'do not look at the cluster: it does not exist any more, or you have deleted its webhooks',
    },
  },
  examples: [['postern disconnect staging --uninstall', 'remove postern from a cluster']],
  async run(args, io): Promise<ExitCode> {
    const name = readClusterArgument(args);
    if (args.given('take-over') && !args.given('uninstall')) throw new InputError('--take-over is for --uninstall');
    const fleet = await openFleet(await readChosenProject(args, name), io);
    const reminder = declaredIn(fleet.project, name) ? `${removalStep(fleet.project, name)}\n` : '';
    if (args.given('uninstall')) {
      const blind = (['force', 'without-cluster'] as const).find((flag) => args.given(flag));
      if (blind) throw new InputError(`give only one of --uninstall and --${blind}`);
      for (const one of await uninstallCluster(fleet, name, args.text('context'), args.given('take-over')))
        io.out(`deleted ${referenceText(one)}\n`);
      io.out(`${name} is disconnected\n${reminder}`);
      return 0;
    }
    if (args.given('without-cluster') && !args.given('force')) await refuseReportedWebhooks(fleet, name);
    const { isDone, context, left, otherWebhooks } = await disconnectCluster(
      fleet,
      name,
      args.text('context'),
      args.given('force') || args.given('without-cluster'),
    );
    const commands = left.map((one) => {
      const place = one.namespace === undefined ? [] : ['--namespace', one.namespace];
      return `  ${shellCommand(['kubectl', '--context', context, ...place, 'delete', one.kind, one.name])}\n`;
    });
    if (!isDone) {
      const contextFlag = args.given('context') ? ['--context', context] : [];
      io.err(
        `${name} still sends requests. Add --uninstall, or first delete its webhook configurations:\n${commands.join('')}`,
      );
      if (otherWebhooks)
        io.err(
          `Either way also deletes webhooks of other servers: ${otherWebhooks}. To keep those, remove only postern's webhooks with \`kubectl edit\`.\n`,
        );
      if (fleet.project.out !== undefined) io.err(`${STOP_DELIVERY}\n`);
      io.err(
        `If you delete them yourself, then run \`${shellCommand(['postern', 'disconnect', name, ...contextFlag])}\` again.\n`,
      );
      return 1;
    }
    io.out(`${name} is disconnected\n`);
    if (left.length > 0) io.out(`what postern made in the cluster is still there:\n${commands.join('')}`);
    io.out(reminder);
    return 0;
  },
});

/** Says where a declared cluster must be removed: `postern join` gives it a file of its own. */
function removalStep({ clusterFolder }: Project, name: string): string {
  const file = clusterFolder && join(clusterFolder, `${name}.yaml`);
  const step = file && existsSync(file) ? `delete ${relative('.', file)}` : 'remove it from postern.yaml';
  return `${step}, or the next sync connects it again`;
}

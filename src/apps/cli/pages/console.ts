/** `postern console`: the fleet in the browser. */
import { relative } from 'node:path';
import { servePages } from '#apps/console/server.ts';
import type { ExitCode } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { isList, isObject, stringAt } from '#engine/values';
import { contextOf, fleetStatus, openFleet, policyMatrix, readAudits, readCluster } from '#fleet/operations';
import { openProjectStore } from '#fleet/project';
import { selected, standingOf, standingRows } from '#fleet/report';
import { PROJECT_FLAG, readChosenProject } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { explainWorkload } from './explain-workload.ts';
import { PORT_FLAG, portOf } from './port.ts';
import { readPolicy } from './read-policy.ts';
import { runVerb } from './run-verbs.ts';
import { showPage } from './show-page.ts';
import { violationCluster } from './violation-cluster.ts';
import { objectPresence, violationRequest } from './violation-request.ts';

export const openConsole: Verb = defineVerb({
  name: 'console',
  usage: '[flags]',
  description: [
    'Opens a page that says whether the fleet is well and what to do next, with the policies of each cluster, who is exempt from them, the history of channels, and the violations of requests and of stored workloads. You can sync,',
    'promote, roll back and rotate tokens there: the page shows the command before it runs. It has your permissions. It',
    'listens on this machine only, and who opens it needs the token in its address. Runs until you interrupt it.',
  ].join(' '),
  flags: { project: PROJECT_FLAG, port: PORT_FLAG },
  examples: [['postern console', 'the project of this folder']],
  async run(args, io): Promise<ExitCode> {
    const project = await readChosenProject(args);
    const { folder } = project;
    const server = await servePages(io, portOf(args), {
      run: (command) => runVerb(isList(command) ? command.map(String) : [], folder, io),
      fleet: async (probes) => {
        const fleet = await openFleet(await readChosenProject(args), { ...io, progress: () => undefined });
        return policyMatrix(fleet, await fleetStatus(fleet, probes === true));
      },
      situation: async (violation) => {
        if (!isObject(violation)) throw new InputError('the body must be a violation');
        const name = stringAt(violation, 'cluster');
        const cluster = await readCluster(await openProjectStore(project, io), name);
        return {
          ...(await violationCluster(project, name, cluster, stringAt(violation, 'namespace'), io)),
          ...(await violationRequest(violation, contextOf(project, name, cluster), io)),
        };
      },
      object: async (violation) => {
        if (!isObject(violation)) throw new InputError('the body must be a violation');
        const name = stringAt(violation, 'cluster');
        const cluster = await readCluster(await openProjectStore(project, io), name);
        return { presence: await objectPresence(violation, contextOf(project, name, cluster), io) };
      },
      audits: async () => {
        const found = await readAudits(
          await openProjectStore(project, io),
          [],
          io.now(),
          () => undefined,
          project.clusters,
        );
        const all = found.map((one) => selected(one, { namespaces: [], owners: [] }));
        return { ...standingOf(all, new Map(), ''), findings: standingRows(all) };
      },
      policy: async (asked) => readPolicy(await openFleet(project, io), asked, io),
      workload: async (asked) => explainWorkload(await openFleet(project, io), asked, io),
    });
    const url = `${server.url}console.html#${server.token}`;
    io.err(`the project in ${relative('.', folder) || '.'}; keep this address to yourself:\n`);
    io.out(`${url}\n`);
    await showPage(server, url, io);
    return 0;
  },
});

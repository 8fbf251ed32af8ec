/** `postern console`: the fleet in the browser. */
import { relative } from 'node:path';
import type { CheckedFleet } from '#apps/console';
import { servePages } from '#apps/console/server.ts';
import type { ExitCode, Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { isList, isObject, type Json, stringAt, stringsAt } from '#engine/values';
import {
  contextOf,
  type Fleet,
  fleetStatus,
  openFleet,
  outageAdvice,
  policyMatrix,
  readAudits,
  readCluster,
} from '#fleet/operations';
import { openProjectStore, type Project } from '#fleet/project';
import { selected, standingOf, standingRows } from '#fleet/report';
import { findUnpublished } from '../fleet/unpublished.ts';
import { PROJECT_FLAG, readChosenProject } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { runIfAsShown } from './confirm.ts';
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
    // The files can change while the page is open, so each answer reads them again.
    const readProject = (): Promise<Project> => readChosenProject(args);
    const { folder } = await readProject();
    const openPresentFleet = async (): Promise<Fleet> =>
      openFleet(await readProject(), { ...io, progress: () => undefined });
    const placeOf = async (violation: Json) => {
      if (!isObject(violation)) throw new InputError('the body must be a violation');
      const [project, name] = [await readProject(), stringAt(violation, 'cluster')];
      const cluster = await readCluster(await openProjectStore(project, io), name);
      return { violation, name, context: contextOf(project, name, cluster) };
    };

    const server = await servePages(io, portOf(args), {
      run: (command) => runVerb(isList(command) ? command.map(String) : [], folder, io),
      confirm: (asked) => runIfAsShown(stringsAt(asked, 'args'), stringAt(asked, 'shown'), readProject, io),
      fleet: async (probes) => checkFleet(await openPresentFleet(), probes === true, io),
      situation: async (body) => {
        const { violation, name, context } = await placeOf(body);
        return {
          ...(await violationCluster(await openPresentFleet(), name, stringAt(violation, 'namespace'), io)),
          ...(await violationRequest(violation, context, io)),
        };
      },
      object: async (body) => {
        const { violation, context } = await placeOf(body);
        return { presence: await objectPresence(violation, context, io) };
      },
      audits: async () => {
        const project = await readProject();
        const store = await openProjectStore(project, io);
        const found = await readAudits(store, [], io.now(), () => undefined, project.clusters);
        const all = found.map((one) => selected(one, { namespaces: [], owners: [] }));
        return { ...standingOf(all, new Map(), ''), findings: standingRows(all) };
      },
      policy: async (asked) => readPolicy(await openPresentFleet(), asked, io),
      workload: async (asked) => explainWorkload(await openPresentFleet(), asked, io),
    });
    const url = `${server.url}console.html#${server.token}`;
    io.err(`the project in ${relative('.', folder) || '.'}; keep this address to yourself:\n`);
    io.out(`${url}\n`);
    await showPage(server, url, io);
    return 0;
  },
});

async function checkFleet(fleet: Fleet, probes: boolean, io: Io): Promise<CheckedFleet> {
  const matrix = await policyMatrix(fleet, await fleetStatus(fleet, probes));
  if (!probes) return matrix;

  const isFailing = matrix.clusters.some(({ state, suspended }) => state === 'failing' && !suspended);
  const advice = isFailing ? await outageAdvice(fleet) : undefined;
  return {
    ...matrix,
    advice,
    ownChannel: fleet.project.channel,
    unpublished: await findUnpublished(fleet, matrix, io),
  };
}

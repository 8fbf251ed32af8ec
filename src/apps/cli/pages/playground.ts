/** `postern playground`: tries policies in the browser. */
import { encodeFragment, type FleetSituation } from '#apps/console';
import { servePages } from '#apps/console/server.ts';
import { readManifests, readText } from '#authoring/files';
import type { ExitCode, Io } from '#authoring/output';
import { parseCluster } from '#authoring/simulate';
import type { Arguments } from '../arguments.ts';
import { CLUSTER_FLAG, viewRequest } from '../cluster-flag.ts';
import { EXCLUDE_FLAG } from '../exclude-flag.ts';
import { KUBERNETES_FLAG } from '../kubernetes-version.ts';
import { PROJECT_FLAG } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { PORT_FLAG, portOf } from './port.ts';
import { showPage } from './show-page.ts';

export const playground: Verb = defineVerb({
  name: 'playground',
  usage: '[flags] [file|folder]...',
  description: [
    'Opens a page with your policies, a request, and the answer to it: the verdict, the value of each expression, and why a',
    'policy does not apply. The page evaluates the policies itself; nothing leaves it. Runs until you interrupt it.',
  ].join(' '),
  flags: {
    project: PROJECT_FLAG,
    request: { short: 'r', value: 'file', help: 'a manifest or an AdmissionReview to begin with' },
    kubernetes: KUBERNETES_FLAG,
    cluster: CLUSTER_FLAG,
    exclude: EXCLUDE_FLAG,
    port: PORT_FLAG,
  },
  examples: [
    ['postern playground', 'with an example'],
    ['postern playground policies/replicas --request deployment.yaml', 'with your own policy and object'],
  ],
  async run(args, io): Promise<ExitCode> {
    const situation = await situationOf(args, io);
    const server = await servePages(io, portOf(args));
    const fragment = Object.keys(situation).length === 0 ? '' : `#${await encodeFragment(situation)}`;
    io.out(`${server.url}${fragment}\n`);
    await showPage(server, `${server.url}${fragment}`, io);
    return 0;
  },
});

/** What the command line gives; the page has an example for the rest. */
async function situationOf(
  args: Arguments<'cluster' | 'project' | 'exclude' | 'kubernetes' | 'request'>,
  io: Io,
): Promise<Partial<FleetSituation>> {
  const request = args.text('request');
  const kubernetes = args.text('kubernetes') as FleetSituation['kubernetes'] | undefined;
  const sources = args.paths.length === 0 ? [] : await readManifests(args.paths, io, args.texts('exclude'));
  // The page has no postern.yaml, so it gets the labels too.
  const { cluster = [], labels } = parseCluster(await viewRequest(args, io));
  const view = [cluster, Object.entries(labels).map((label) => label.join('='))].flat().join(',');
  return {
    ...(view === '' ? {} : { view }),
    ...(sources.length === 0 ? {} : { cluster: sources.map(({ text }) => text.trimEnd()).join('\n---\n') }),
    ...(request === undefined ? {} : { object: await readText(request, io) }),
    ...(kubernetes === undefined ? {} : { kubernetes }),
  };
}

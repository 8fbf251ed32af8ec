/** `postern export`: the policies as manifests that an API server evaluates itself. */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExitCode } from '#authoring/output';
import { clusterView } from '#authoring/simulate';
import { writeYaml } from '#compiler/manifest';
import { nativeFiles } from '#compiler/native';
import { InputError } from '#engine/diagnostics';
import { DEFAULT_VERSION } from '#engine/kubernetes';
import { hasGroups } from '#engine/policy';
import { policiesAt, policiesNamed } from '../check/policy-source.ts';
import { CLUSTER_FLAG, viewRequest } from '../cluster-flag.ts';
import { EXCLUDE_FLAG } from '../exclude-flag.ts';
import { KUBERNETES_FLAG } from '../kubernetes-version.ts';
import { PROJECT_FLAG, readChosenProject } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';

export const exportPolicies: Verb = defineVerb({
  name: 'export',
  usage: '[flags] [<policies>|<bundle>|channel:<name>]',
  description: [
    'Writes the policies, bindings and params as manifests for kubectl, and leaves out what an API server of that version',
    'cannot run. Without a path it takes the policies of the project. Exit code 1: something is left out.',
  ].join(' '),
  flags: {
    project: PROJECT_FLAG,
    channel: { value: 'name', help: 'export the policies that are published in this channel' },
    exclude: EXCLUDE_FLAG,
    kubernetes: KUBERNETES_FLAG,
    cluster: CLUSTER_FLAG,
    out: { value: 'folder', help: 'write a file for each policy here, instead of YAML to standard output' },
  },
  examples: [
    ['postern export --channel stable --kubernetes 1.36 | kubectl apply -f -', 'what a fleet runs, into a cluster'],
    ['postern export policies/ --kubernetes 1.33 --out native/', 'what an older cluster can run'],
  ],
  async run(args, io): Promise<ExitCode> {
    const channel = args.text('channel');
    const [name, ...more] = channel === undefined ? args.paths : [`channel:${channel}`, ...args.paths];
    if (more.length > 0) throw new InputError('give one source of policies');
    const compiled =
      name === undefined
        ? await policiesAt((await readChosenProject(args)).policies, args, io)
        : await policiesNamed(name, args, io);
    const version = args.text('kubernetes') ?? DEFAULT_VERSION;
    if (hasGroups(compiled) && !args.given('cluster'))
      throw new InputError('some bindings or params are for groups of clusters: choose one with --cluster');
    const view = clusterView(compiled, await viewRequest(args, io));
    const { files, leftOut } = nativeFiles(view, version);
    for (const exception of view.activeExceptions ?? [])
      io.err(`the exception ${exception.name} does not end by itself: export again at ${exception.expires}\n`);
    const folder = args.text('out');
    if (folder !== undefined) await mkdir(folder, { recursive: true });
    const texts = Object.entries(files).map(([file, objects]) => {
      const text = writeYaml(objects.map((object) => ({ object, comments: [] })));
      return [file, text] as const;
    });
    if (folder === undefined) io.out(texts.map(([, text]) => text).join('---\n'));
    else for (const [file, text] of texts) await writeFile(join(folder, `${file}.yaml`), text);
    for (const text of leftOut) io.err(`left out: ${text}\n`);
    io.err('the API server judges system namespaces too, which the webhooks of postern leave out\n');
    return leftOut.length > 0 ? 1 : 0;
  },
});

/** `postern init`: makes the folder in which people look after a fleet. */
import { join, relative } from 'node:path';
import { packageFolder } from '#authoring/files';
import { type ExitCode, type Io, shellCommand } from '#authoring/output';
import { kubectlClient } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { findOpenShiftExclusions } from '#fleet/operations';
import { defaultBranchOf, PROJECT_FILE, remoteOf, SECRETS } from '#fleet/project';
import { PROJECT_CERTIFICATE_DAYS, selfSigned } from '#fleet/project/self-signed.ts';
import { CI_NAMES, type Created, createProject, PLATFORM_NAMES, type Upgraded, upgradeProject } from '#fleet/scaffold';
import { BUCKET_FORMS } from '#runtime/settings/schemes.ts';
import { defineVerb, type Verb } from '../verb.ts';

const NOT_FOR_UPGRADES = [
  ['name', `changes no setting: write \`name\` into ${PROJECT_FILE}`],
  ['context', `adds no clusters: write them into ${PROJECT_FILE}`],
  ['prefilter', `changes no setting: write \`prefilter: true\` into ${PROJECT_FILE}`],
  ['gitops', `changes no setting: write \`out\` and \`branch\` into ${PROJECT_FILE}`],
  ['out', `changes no setting: write \`out\` into ${PROJECT_FILE}`],
  ['platform', 'keeps the platform of a project: leave out --platform'],
] as const;

export const init: Verb = defineVerb({
  name: 'init',
  usage: '[flags] <folder>',
  description: [
    'The store decides where the function runs. Without --store, or with a folder, `postern serve` answers the',
    'clusters: this needs no account, and you can try everything. With r2:// you get a Cloudflare Worker, with s3:// an',
    'AWS Lambda function, and with gs:// a service on Cloud Run. You get a Helm chart for a Node.js server with azblob://,',
    'with --platform node, or if --url names a Service. It prints the steps that deploy them.',
    'The keys are in .postern, and Git ignores them.',
    'Only --upgrade changes files: it replaces postern/, and merges the new templates with your edits.',
  ].join(' '),
  flags: {
    context: { value: 'context', many: true, help: 'a cluster for postern.yaml, by its context in the kubeconfig' },
    store: { value: 'store', help: `${BUCKET_FORMS}; or a folder, like ./bundles; by default one in the project` },
    url: { value: 'url', help: 'how clusters reach the function; without --store by default https://127.0.0.1:8443' },
    platform: {
      value: 'platform',
      choices: PLATFORM_NAMES,
      help: 'where the function runs; by default the store decides',
    },
    ci: { value: 'system', choices: CI_NAMES, help: 'where the workflow runs; by default the Git remote decides' },
    prefilter: {
      help: 'write `prefilter: true`, so that the clusters of `connect` get a prefilter too; those of `sync` have one by default',
    },
    out: {
      value: 'folder',
      help: 'for Flux or Argo CD: sync writes manifests into this folder of the project, and CI pushes them to a branch',
    },
    gitops: {
      help: 'for production with Flux or Argo CD: --out with a folder and a branch of its own',
    },
    name: {
      value: 'name',
      help: 'for a further project in a repository or cloud account: a part of all its names there',
    },
    upgrade: { help: 'bring this version of postern into a project, and merge its templates into your files' },
  },
  usualFlags: ['context', 'url', 'store', 'platform', 'gitops'],
  examples: [
    ['postern init fleet --context prod', 'on this machine'],
    ['postern init admission --gitops --store s3://postern-bundles', 'for production on AWS Lambda'],
    [
      'postern init admission --gitops --store r2://<account>/bundles --url https://postern.example.com',
      'on Cloudflare Workers',
    ],
    [
      'postern init fleet --gitops --store gs://bundles --platform node --url https://postern.internal',
      'without a public function',
    ],
    ['postern init --upgrade fleet', 'after an update of postern'],
  ],
  async run(args, io): Promise<ExitCode> {
    const [folder, ...more] = args.paths;
    if (folder === undefined || more.length > 0) throw new InputError('give one folder');
    const source = await packageFolder(io, 'the templates of a project');
    const ci = CI_NAMES.find((name) => name === args.text('ci'));

    if (args.given('upgrade')) {
      for (const [flag, reason] of NOT_FOR_UPGRADES) if (args.given(flag)) throw new InputError(`--upgrade ${reason}`);

      const upgraded = await upgradeProject(folder, source, ci, io);
      io.out(upgradedText(folder, upgraded));
      for (const warning of upgraded.warnings) io.err(`warning: ${warning}\n`);
      return 0;
    }

    const created = await createProject(folder, {
      source,
      ci,
      platform: PLATFORM_NAMES.find((name) => name === args.text('platform')),
      name: args.text('name'),
      store: args.text('store'),
      url: args.text('url'),
      detected: {
        defaultBranch: await defaultBranchOf(folder, io),
        gitHost: (await remoteOf(folder, io)).host,
        region: io.env['AWS_REGION'] || io.env['AWS_DEFAULT_REGION'] || undefined,
        googleProject: io.env['CLOUDSDK_CORE_PROJECT'] || undefined,
        googleRegion: io.env['CLOUDSDK_RUN_REGION'] || undefined,
      },
      nodeVersion: process.versions.node,
      prefilter: args.given('prefilter'),
      out: args.text('out'),
      isGitOps: args.given('gitops'),
      contexts: args.texts('context'),
      exclusions: await findExclusions(args.given('gitops') ? [] : args.texts('context'), io),
      certify: (hosts) => selfSigned(hosts, io.now(), PROJECT_CERTIFICATE_DAYS),
    });
    io.out(createdText(folder, created));
    return 0;
  },
});

/** Returns the `excludedNamespaces` of each context that leads to OpenShift. With `--gitops`, `join` writes them. */
async function findExclusions(contexts: readonly string[], io: Io): Promise<ReadonlyMap<string, readonly string[]>> {
  const found = new Map<string, readonly string[]>();
  const lookAt = async (context: string): Promise<void> => {
    const names = await findOpenShiftExclusions(kubectlClient(io, context));
    if (names) found.set(context, names);
  };
  // An empty context would mean the current one. `createProject` refuses it.
  await Promise.all(contexts.filter((context) => context.trim() !== '').map(lookAt));
  return found;
}

function upgradedText(folder: string, { merged, patch }: Upgraded): string {
  const lines = [
    patch,
    patch &&
      'the diff leads from your files (-) to the templates of this version (+); these files were not changed, so copy each change that does not undo an edit of yours',
    ...merged.flatMap(({ path, changes }) => [
      `merged the new template into ${join(folder, path)}`,
      ...changes.map((change) => `  ${change}`),
    ]),
    merged.some(({ path }) => path === 'package.json') && 'run `npm install`, which updates package-lock.json',
    `${join(folder, 'postern')} is of this version now; commit it, and deploy the function again`,
  ];
  return `${lines.filter(Boolean).join('\n')}\n`;
}

function createdText(folder: string, { steps, kept, repository }: Created): string {
  const lines = [
    `made ${relative('.', folder) || '.'}: policies/, ${PROJECT_FILE}, keys in ${SECRETS}/ (keep a copy of the signing key in a safe place)`,
    ...(kept.length === 0 ? [] : [`kept your ${kept.join(', ')}; \`postern init --upgrade\` shows what to add`]),
    '',
    'next:',
    ...(folder === '.' ? [] : [`  ${shellCommand(['cd', folder])}`]),
    ...steps.flatMap(([command, why]) => [...(why ? [`  # ${why}`] : []), ...(command ? [`  ${command}`] : [])]),
  ];
  if (repository !== undefined) {
    const inner = relative(repository, folder);
    lines.push(
      '',
      `this is a part of the repository in \`${relative('.', repository) || '.'}\`. GitHub only runs workflows in its root: move ${inner}/.github there, and add to \`defaults.run\``,
      `  working-directory: ${inner}`,
    );
  }
  return `${lines.join('\n')}\n`;
}

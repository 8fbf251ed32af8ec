/** `postern import`: native policies out of those of Kyverno and Gatekeeper. */

import type { ManifestFile } from '#authoring/files';
import type { ExitCode, Io } from '#authoring/output';
import { loadManifests, type Manifest } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { selectorMatches } from '#engine/kubernetes';
import {
  type DeclaredCluster,
  declareLabel,
  declareTimeout,
  loadProject,
  type Project,
  refuseBroken,
  webhookSettingsOf,
} from '#fleet/project';
import {
  type ImportFolder,
  openFolder,
  readWholeCluster,
  runFleetImport,
  runImport,
  type TargetCluster,
} from '#importer';
import type { Arguments } from '../arguments.ts';
import { selectorOf } from '../selector-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { readProjectFiles } from './import-files.ts';

const TIMEOUT_COMMENT = 'As long as Kyverno waited for registries. `postern import` has set this.';

export const importPolicies: Verb = defineVerb({
  name: 'import',
  usage: '[flags] <file|folder|->... | --context <name> | --all',
  description: [
    'Translates the policies of Kyverno, and the constraints (Rego or CEL) and mutators of Gatekeeper, with their exemptions and tests.',
    'Native policies are copied with their bindings and params. It saves the originals, and says which to delete, replace or keep.',
    'What has no exact translation is left out, with its place and the reason. Exit code 1: something is left out.',
  ].join(' '),
  flags: {
    out: { value: 'folder', help: 'write a folder for each policy here, instead of YAML to standard output' },
    context: { value: 'name', help: 'read the policies of this cluster; if you also give files, read only its CRDs' },
    all: { help: 'read all clusters of postern.yaml, and bind each policy to the clusters that have it' },
    selector: { short: 'l', value: 'labels', help: 'the same for the clusters with these labels, like `env=prod`' },
    warn: { help: 'for a trial beside the old engine: warn instead of denying, and write no mutations' },
    update: { help: 'bring the import in --out up to date, except for edited files; alone, it reads no cluster' },
  },
  examples: [
    ['postern import --context prod --out policies', 'can the old engine go?'],
    ['postern import --all --out policies/imported', 'the same for a fleet, with a table of the differences'],
    ['postern import kyverno/ crds/ --out policies', 'a repository, with its tests'],
  ],
  async run(args, io): Promise<ExitCode> {
    const out = args.text('out');
    if (out === undefined && args.given('update'))
      throw new InputError('--update needs the folder: give it with --out');
    const folder = out === undefined ? undefined : await openFolder(out, args.given('update'));

    const readsOnlyFolder = args.given('update') && args.paths.length === 0 && !args.given('context');
    const hasClusters = readsOnlyFolder && folder?.record.sources.some(({ cluster }) => cluster !== '');
    const isFleet = args.given('all') || args.given('selector') || hasClusters;
    return (await (isFleet ? importFleet(args, folder, io) : importOne(args, folder, io))) ? 0 : 1;
  },
});

type ImportArguments = Arguments<'all' | 'context' | 'out' | 'selector' | 'update' | 'warn'>;

function keepTimeout(out: string, seconds: number): Promise<unknown> {
  return declareTimeout(out, seconds, TIMEOUT_COMMENT);
}

async function importOne(args: ImportArguments, folder: ImportFolder | undefined, io: Io): Promise<boolean> {
  const context = args.text('context');

  // An import needs no project, and must work beside one that has errors.
  const project = await loadProject(undefined).catch((error: unknown) => {
    if (error instanceof InputError) return undefined;
    throw error;
  });
  const target = context ?? (folder?.isUpdate ? folder.record.sources[0]?.context : undefined);
  const targets = Object.entries(project?.clusters ?? {})
    .filter(([name, settings]) => target === undefined || (settings.context ?? name) === target)
    .map(([, settings]) => targetOf(settings, project));

  const ofProject = await readProjectInput(project, io);
  return runImport(
    { paths: args.paths, context, folder, warn: args.given('warn'), targets, ...ofProject, keepTimeout },
    io,
  );
}

async function importFleet(args: ImportArguments, folder: ImportFolder | undefined, io: Io): Promise<boolean> {
  const flag = args.given('all') ? '--all' : '--selector';
  if (args.given('all') && args.given('selector')) throw new InputError('give either --all or --selector');
  if (args.paths.length > 0 || args.given('context'))
    throw new InputError(`${flag} reads the clusters of postern.yaml: leave out files and --context`);
  if (!folder) throw new InputError(`${flag} saves the originals of each cluster: give a folder with --out`);

  const selector = selectorOf(args);
  const project = await loadProject(undefined);
  // A selector in a binding must not match a cluster whose labels are not known.
  refuseBroken(project);

  const declared = Object.entries(project.clusters);
  const chosen = declared.filter(([, { labels = {} }]) => !selector || selectorMatches(selector, labels));
  if (chosen.length === 0)
    throw new InputError(
      selector
        ? 'no cluster of postern.yaml has labels that the selector matches'
        : 'postern.yaml declares no cluster: add `clusters: {prod: {context: prod}}`',
    );

  const clusters = declared.map(([name, settings]) => {
    return [name, { context: settings.context ?? name, target: targetOf(settings, project) }] as const;
  });
  return runFleetImport(
    {
      folder,
      warn: args.given('warn'),
      declared: new Map(clusters),
      selector: args.given('all') ? '' : args.text('selector'),
      ...(await readProjectInput(project, io)),
      readCluster: readWholeCluster,
      addLabel: (name, key) => declareLabel(project, name, key, name),
      keepTimeout,
    },
    io,
  );
}

function targetOf(settings: DeclaredCluster, project: Project | undefined): TargetCluster {
  const { excludedNamespaces, labels } = settings;
  const { failClosed, prefilter } = webhookSettingsOf(project, settings);
  return { excludedNamespaces, failClosed, prefilter, labels };
}

/** Reads the files of the project's policies, and the ConfigMaps in them. */
async function readProjectInput(
  project: Project | undefined,
  io: Io,
): Promise<{ readonly projectFiles: readonly ManifestFile[]; readonly params: readonly Manifest[] }> {
  const projectFiles = project ? await readProjectFiles(project, io) : [];
  const withConfigMaps = projectFiles.filter(({ text }) => text.includes('ConfigMap'));
  return { projectFiles, params: loadManifests(withConfigMaps).documents.filter(({ kind }) => kind === 'ConfigMap') };
}

/** `postern import`: native policies out of those of Kyverno and Gatekeeper. */

import type { ExitCode, Io } from '#authoring/output';
import { excludedNamespacesOf } from '#compiler/webhook';
import { InputError } from '#engine/diagnostics';
import { selectorMatches } from '#engine/kubernetes';
import {
  type DeclaredCluster,
  declareLabel,
  declareTimeout,
  loadProject,
  type Project,
  refuseBroken,
} from '#fleet/project';
import { runFleetImport, runImport, type WebhookLimits } from '#importer';
import type { Arguments } from '../arguments.ts';
import { selectorOf } from '../selector-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';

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
  },
  examples: [
    ['postern import --context prod --out policies', 'can the old engine go?'],
    ['postern import --all --out policies/imported', 'the same for a fleet, with a table of the differences'],
    ['postern import kyverno/ crds/ --out policies', 'a repository, with its tests'],
  ],
  async run(args, io): Promise<ExitCode> {
    const isFleet = args.given('all') || args.given('selector');
    return (await (isFleet ? importFleet(args, io) : importOne(args, io))) ? 0 : 1;
  },
});

type ImportArguments = Arguments<'all' | 'context' | 'out' | 'selector' | 'warn'>;

function keepTimeout(out: string, seconds: number): Promise<unknown> {
  return declareTimeout(out, seconds, TIMEOUT_COMMENT);
}

async function importOne(args: ImportArguments, io: Io): Promise<boolean> {
  const context = args.text('context');

  // An import needs no project, and must work beside one that has errors.
  const project = await loadProject(undefined).catch((error: unknown) => {
    if (error instanceof InputError) return undefined;
    throw error;
  });
  const clusters = Object.entries(project?.clusters ?? {})
    .filter(([name, settings]) => context === undefined || (settings.context ?? name) === context)
    .map(([, settings]) => settings);

  const limits = limitsOf(clusters, project);
  return runImport(
    { paths: args.paths, context, out: args.text('out'), warn: args.given('warn'), limits, keepTimeout },
    io,
  );
}

async function importFleet(args: ImportArguments, io: Io): Promise<boolean> {
  const flag = args.given('all') ? '--all' : '--selector';
  const out = args.text('out');
  if (args.given('all') && args.given('selector')) throw new InputError('give either --all or --selector');
  if (args.paths.length > 0 || args.given('context'))
    throw new InputError(`${flag} reads the clusters of postern.yaml: leave out files and --context`);
  if (out === undefined) throw new InputError(`${flag} saves the originals of each cluster: give a folder with --out`);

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

  const clusters = chosen.map(([name, settings]) => {
    return [name, { context: settings.context ?? name, limits: limitsOf([settings], project) }] as const;
  });
  return runFleetImport(
    {
      out,
      warn: args.given('warn'),
      clusters: new Map(clusters),
      declared: new Map(declared.map(([name, { labels = {} }]) => [name, labels])),
      addLabel: (name, key) => declareLabel(project, name, key, name),
      keepTimeout,
    },
    io,
  );
}

/** What at least one of the clusters leaves out. Without a cluster, the default namespaces. */
function limitsOf(clusters: readonly DeclaredCluster[], project: Project | undefined): WebhookLimits {
  const excluded = (clusters.length > 0 ? clusters : [{}]).flatMap(({ excludedNamespaces }: DeclaredCluster) =>
    excludedNamespacesOf({ excludedNamespaces }),
  );
  const failsOpen = clusters.some(({ failClosed, prefilter = project?.prefilter }) => !failClosed && !prefilter);
  return { excluded: [...new Set(excluded)], failsOpen: () => failsOpen };
}

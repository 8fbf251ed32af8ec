/** `postern lint`: finds mistakes in policies and in webhook configurations, also in those of other tools. */

import { readManifests } from '#authoring/files';
import { fromRepositoryRoot } from '#authoring/files/repository-place.ts';
import { correct, dropRefusedFixes, type FilteringCluster, type Linted, lintAll } from '#authoring/lint';
import {
  annotation,
  type ExitCode,
  oneLine,
  plain,
  printDiagnostics,
  spanToFilePosition,
  withExpiryDate,
} from '#authoring/output';
import { type Diagnostic, InputError, type Source } from '#engine/diagnostics';
import { DEFAULT_VERSION } from '#engine/kubernetes';
import { plural } from '#engine/values';
import { namespacesWithoutPolicies } from '#fleet/operations/documents/connection.ts';
import { findProject, type Project, webhookSettingsOf } from '#fleet/project';
import type { Arguments } from './arguments.ts';
import { EXCLUDE_FLAG } from './exclude-flag.ts';
import { KUBERNETES_FLAG } from './kubernetes-version.ts';
import { PROJECT_FLAG, policyPaths, readChosenProject } from './project-flag.ts';
import { defineVerb, type Verb } from './verb.ts';

export const lint: Verb = defineVerb({
  name: 'lint',
  usage: '[flags] [<file|folder|->...]',
  description: [
    'Reports what the API server would refuse, with its own texts, and what it accepts but does not do what you want: fields',
    'that an object can lack, rules that never match, patches that fail, webhooks that can lock a cluster. docs/reference/lint.md has',
    'all codes. Without a path it reads the policies of the project. Exit code 1: there are errors. Warnings do not count.',
  ].join(' '),
  flags: {
    project: PROJECT_FLAG,
    kubernetes: KUBERNETES_FLAG,
    prefilter: {
      help: 'report the bindings that are not filtered also in a project without clusters, and those for which the webhooks have no room',
    },
    fix: { help: 'correct what has only one right form, in the files' },
    exclude: EXCLUDE_FLAG,
    output: { short: 'o', value: 'format', choices: ['text', 'json', 'github'], help: 'format of the report' },
  },
  examples: [
    ['postern lint policies/', 'before you publish'],
    ['postern lint policies/ --fix', 'correct what is safe to correct'],
    ['postern lint policies/ -o github', 'in GitHub Actions'],
    [
      'kubectl get validatingwebhookconfigurations,mutatingwebhookconfigurations -o yaml |\n  postern lint -',
      'the webhooks of a cluster, whoever installed them',
    ],
  ],
  async run(args, io): Promise<ExitCode> {
    const paths = await policyPaths(args);
    if (args.given('fix') && paths.includes('-')) throw new InputError('--fix needs files, not standard input');
    const read = await readManifests(paths, io, args.texts('exclude'));

    const project = (await findProject(args.text('project'))) === undefined ? undefined : await readChosenProject(args);
    // An error would stop the workflow before it syncs the other clusters. The plan fails for this one.
    for (const message of project?.broken?.values() ?? []) io.err(`warning: skipped ${oneLine(message)}\n`);
    const declared = project?.clusters ?? {};
    const filtering = filteringClusters(project, args);

    const check = (sources: readonly Source[]): Linted =>
      lintAll(sources, args.text('kubernetes'), { declared, filtering, now: io.now() });
    const { sources, corrected } = args.given('fix') ? await correct(read, check) : { sources: read, corrected: 0 };
    const { found: undated, objects } = check(sources);
    const found = dropRefusedFixes(undated).map((diagnostic) => withExpiryDate(diagnostic, io.now()));

    const output = args.text('output');
    if (output === 'github') for (const one of found) io.out(annotationOf(one));
    else if (output === 'json') io.out(`${JSON.stringify({ corrected, diagnostics: found.map(plain) }, null, 2)}\n`);
    else {
      printDiagnostics(found, io, { showsCodes: true, showsEach: true });
      if (corrected > 0) io.out(`corrected ${plural(corrected, 'mistake')}\n`);
      const fixable = found.filter(({ fix }) => fix).length;
      if (fixable > 0) io.out(`--fix corrects ${fixable} of them\n`);
      if (found.length === 0)
        io.out(`${plural(objects, 'object')} in ${plural(sources.length, 'file')}: nothing to report\n`);
    }
    return found.some(({ severity }) => severity === 'error') ? 1 : 0;
  },
});

/** The clusters of postern.yaml that have a prefilter. If there is none, and a flag or the project asks for one, any cluster. */
function filteringClusters(
  project: Project | undefined,
  args: Arguments<'prefilter' | 'kubernetes'>,
): readonly FilteringCluster[] {
  const given = args.text('kubernetes');
  const skipsFilters = !args.given('prefilter');
  const clusters = Object.entries(project?.clusters ?? {}).flatMap(([name, settings]) => {
    const { labels = {}, kubernetes = DEFAULT_VERSION } = settings;
    const { prefilter, failClosed } = webhookSettingsOf(project, settings);
    if (!project || !prefilter) return [];
    const excludedNamespaces = namespacesWithoutPolicies(project, settings);
    return [{ name, labels, failClosed, excludedNamespaces, skipsFilters, kubernetes: given ?? kubernetes }];
  });
  if (clusters.length > 0) return clusters;
  return args.given('prefilter') || project?.prefilter ? [{ skipsFilters, kubernetes: given ?? DEFAULT_VERSION }] : [];
}

function annotationOf({ severity: level, code: title, message, help, span }: Diagnostic): string {
  return annotation({
    level,
    title,
    text: help === undefined ? message : `${message}\n${help}`,
    place: fromRepositoryRoot(span && spanToFilePosition(span)),
  });
}

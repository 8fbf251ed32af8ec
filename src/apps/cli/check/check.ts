/** `postern check`: which objects the policies would deny or warn about. */

import {
  checkObjects,
  checkOutage,
  draftExceptions,
  explainObjects,
  type JudgePolicies,
  type LoggedReview,
  loggedLines,
  printManifests,
  REPORTS,
  readLogLine,
  readPolicies,
  storedSubjectsOfLine,
  subjectOfLine,
  withoutObject,
} from '#authoring/check';
import type { ExitCode, Io } from '#authoring/output';
import { withDefaultHelp } from '#compiler/compile';
import { InputError } from '#engine/diagnostics';
import type { Arguments } from '../arguments.ts';
import { openBundleFile } from '../bundle-file.ts';
import { CLUSTER_FLAG } from '../cluster-flag.ts';
import { KUBERNETES_FLAG } from '../kubernetes-version.ts';
import { PROJECT_FLAG, readChosenProject } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { VERBOSE_FLAG } from '../verbose-flag.ts';
import { checkFleet, clustersChosenByFlags, FLEET_CHECK_FLAGS, type FleetFlag } from './check-fleet.ts';
import { DRAFT_FILE_FLAGS, draftFiles } from './draft-flags.ts';
import { FILE_FLAGS, fileOptions } from './file-flags.ts';
import { type JudgingCluster, judgingCluster } from './judging-cluster.ts';
import { openCheck } from './open-check.ts';
import { outageSettings } from './outage-settings.ts';
import { policiesOfDigest } from './policy-source.ts';
import { TARGET_FLAGS, targetOptions } from './targets.ts';

export const checkVerb: Verb = defineVerb({
  name: 'check',
  usage: '[flags] <file|folder|->... | --context <name> | --all',
  description: [
    'Judges objects as if somebody created them now: manifests in files, the output of Helm or kustomize, or everything in a',
    'cluster that the policies match. Workloads are also judged by the Pods that they would create. The policies are those of',
    'the project, or of --policies or --bundle. Exit code 1: something would be denied; 2: something is invalid, or',
    'nothing was judged; 3: something could not be decided, or was skipped though a policy could match it.',
  ].join(' '),
  flags: {
    project: PROJECT_FLAG,
    policies: { short: 'f', value: 'path', many: true, help: 'policies to compile, instead of those of the project' },
    bundle: { short: 'b', value: 'file', help: 'a bundle, instead of the policies of the project' },
    kubernetes: KUBERNETES_FLAG,
    cluster: CLUSTER_FLAG,
    ...TARGET_FLAGS,
    ...FILE_FLAGS,
    ...FLEET_CHECK_FLAGS,
    'verify-images': { help: 'call the registries of attestors; without it, bindings that verify images are skipped' },
    explain: { help: 'tell for each object which policies apply, why not the others, and what each expression gives' },
    outage: {
      help: 'list the objects that would be refused only while the function is down, with the reason and the fix',
    },
    compare: { help: 'compare the findings of imported policies with those that Kyverno or Gatekeeper has reported' },
    verbose: VERBOSE_FLAG,
    decision: {
      value: 'line',
      help: 'show this line of the log, and judge its object again by the bundle that decided; the line itself or its file',
    },
    'draft-exceptions': {
      value: 'date',
      help: 'print exceptions for the checks that fail today, which hold until this day',
    },
    owner: {
      value: 'name',
      help: 'with --draft-exceptions: their owner; by default the label `team` of the namespace, or its name',
    },
    ...DRAFT_FILE_FLAGS,
    output: {
      short: 'o',
      value: 'format',
      choices: ['text', ...Object.keys(REPORTS), 'yaml'],
      help: 'format of the report; yaml prints the manifests with the changes of the policies',
    },
  },
  usualFlags: ['policies', 'cluster', 'context', 'namespace', 'render', 'explain', 'outage', 'output', 'project'],
  examples: [
    ['postern check deploy/', 'would my manifests be admitted?'],
    ['postern check . --render', 'the same for a repository with kustomizations and charts'],
    ['helm template my-chart -f prod.yaml | postern check -n shop -', 'a chart with your values'],
    [
      'postern check chart --render --values prod.yaml -n shop --missing-facts skip',
      'the same, and what only the cluster has fails nothing',
    ],
    ['postern check --context prod', 'what would break in a cluster?'],
    ['postern check --all', 'the same in all clusters of postern.yaml'],
    ['postern check --context prod --outage', 'what would stop there while the function is down?'],
    ['postern check --context prod --compare', 'do the imported policies decide as Kyverno or Gatekeeper does?'],
    ['postern check --explain pod.yaml -f policies/latest-tag', 'why does this policy deny it, or why not?'],
    ['postern check --decision line.json web.yaml --context prod', 'the same for a line of the log'],
    ['postern check deploy/ --old main/deploy/', 'would the changes be admitted?'],
    ['postern check deploy/ -o yaml | kubectl apply -f -', 'apply them with the mutations'],
    ['postern check deploy/ -o github', 'in GitHub Actions'],
  ],
  async run(args, io): Promise<ExitCode> {
    if (args.given('compare')) return compare(args, io);

    const given = args.text('decision');
    const line = given === undefined ? undefined : await readLogLine(given, io);
    const options = targetOptions(args, args.paths, io);
    if (line && args.paths.length === 0 && !options.cluster) throw withoutObject(line);
    const format = args.text('output') ?? 'text';
    const files = draftFiles(args);
    const ofFiles = fileOptions(args);
    const isOther = line !== undefined || args.given('explain') || args.given('draft-exceptions');
    if (args.given('outage') && (isOther || !['text', 'json'].includes(format)))
      throw new InputError(
        '--outage writes text or json, and goes without --explain, --decision and --draft-exceptions',
      );
    if (format === 'yaml' && (isOther || args.paths.length === 0))
      throw new InputError(
        '-o yaml prints the manifests of files, and goes without --context, --all, --explain, --decision and --draft-exceptions',
      );
    if (args.given('all') || args.given('selector')) {
      const project = await readChosenProject(args);
      const names = clustersChosenByFlags(args, project, io);
      const compiling = { kubernetes: args.text('kubernetes'), declared: project.clusters };
      return checkFleet(args, project, names, await policiesFrom(args, undefined, compiling, io), io);
    }
    const expires = args.text('draft-exceptions');
    // Before anything that can fail. Other formats have one document on standard output.
    if (line) (format === 'text' && expires === undefined ? io.out : io.err)(`${loggedLines(line).join('\n')}\n\n`);

    const judging = await judgingCluster(args, io, line, ofFiles.missingFacts === undefined);
    const found = await policiesFrom(args, line, judging, io);
    const suppliesFactsOnly = line !== undefined && args.paths.length > 0;
    const cluster = options.cluster && {
      ...options.cluster,
      suppliesFactsOnly,
      subjects: line && !suppliesFactsOnly ? await storedSubjectsOfLine(line, options.cluster.context, io) : undefined,
    };
    const { targets, policies, draftOptions, outageOptions } = await openCheck(
      args,
      found,
      judging,
      cluster,
      io,
      ofFiles,
    );
    if (expires !== undefined)
      return draftExceptions(targets, policies, { ...(await draftOptions(expires)), files }, io);
    if (args.given('outage')) {
      const outage = { ...(await outageOptions()), ...(await outageSettings(args, judging, io)) };
      return checkOutage(targets, policies, { options: outage, isJson: format === 'json' }, io);
    }
    if (format === 'yaml') return printManifests(targets, policies, io);
    if (!line && !args.given('explain')) return checkObjects(targets, policies, format, io);

    const has = {
      user: options.user !== undefined,
      facts: cluster !== undefined,
      cluster: judging.view.cluster !== undefined,
      bundle: Boolean(line?.digest) && !args.given('policies') && !args.given('bundle'),
    };
    const replay = line && { line, has, subject: await subjectOfLine(line, targets, io) };
    return explainObjects(targets, policies, { format, isWhole: args.given('verbose'), replay }, io);
  },
});

/** The flags that change what is judged, or how. The old engine's reports are about all stored objects as they are. */
const NOT_WITH_COMPARE = [
  'as',
  'bundle',
  'decision',
  'draft-exceptions',
  'explain',
  'missing-facts',
  'namespace',
  'old',
  'outage',
  'render',
] as const;

type CompareFlag = (typeof NOT_WITH_COMPARE)[number] | FleetFlag | 'policies' | 'verbose';

async function compare(args: Arguments<CompareFlag>, io: Io): Promise<ExitCode> {
  const other = NOT_WITH_COMPARE.find((flag) => args.given(flag));
  if (other)
    throw new InputError(`--compare judges all stored objects by the files of the policies: leave out --${other}`);
  if (!['text', 'json'].includes(args.text('output') ?? 'text')) throw new InputError('--compare writes text or json');

  // Only this flag needs the importer, which takes long to load.
  const { compareCluster, compareFleet } = await import('../migrate/compare.ts');
  if (args.given('all') || args.given('selector')) {
    const project = await readChosenProject(args);
    const names = clustersChosenByFlags(args, project, io);
    const compiling = { kubernetes: args.text('kubernetes'), declared: project.clusters };
    return compareFleet(args, project, names, await policiesFrom(args, undefined, compiling, io), io);
  }

  const context = args.text('context');
  if (context === undefined || args.paths.length > 0)
    throw new InputError('--compare reads a cluster: give --context, --all or --selector, and no files');
  const judging = await judgingCluster(args, io);
  return compareCluster(args, context, judging, await policiesFrom(args, undefined, judging, io), io);
}

/** The policies that the flags name; else the bundle that decided about a line of the log; else those of the project. */
async function policiesFrom(
  args: Arguments<'bundle' | 'exclude' | 'missing-facts' | 'policies' | 'project'>,
  line: LoggedReview | undefined,
  { kubernetes, declared }: Pick<JudgingCluster, 'kubernetes' | 'declared'>,
  io: Io,
): Promise<JudgePolicies> {
  const bundle = args.text('bundle');
  const given = args.texts('policies');
  if (bundle !== undefined && given.length > 0) throw new InputError('give either --policies or --bundle');
  if (bundle !== undefined) return { compiled: (await openBundleFile(bundle)).bundle.compiled };
  if (given.length === 0 && line?.digest) return { compiled: await policiesOfDigest(line.digest, args, io) };
  const { policies, help } = given.length > 0 ? { policies: given, help: undefined } : await readChosenProject(args);
  // An application's pattern for its own files, such as `secrets`, must not leave out a policy with that name.
  const exclude = args.given('missing-facts') ? [] : args.texts('exclude');
  const read = await readPolicies(policies, { exclude, kubernetes, declared }, io);
  return { ...read, compiled: withDefaultHelp(read.compiled, help) };
}

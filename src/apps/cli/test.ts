/** `postern test`: runs the tests of policies. */

import { findMisnamedTests, findTests, readManifests, TESTS_FILE, writeWhole } from '#authoring/files';
import { type ExitCode, type Io, oneLine } from '#authoring/output';
import {
  type CoveredPolicies,
  coverageLines,
  coveragePage,
  coveredFiles,
  coveringEngines,
  draftTests,
  lcovText,
  printResults,
  regExp,
  runSuite,
  type SuiteOptions,
  TEST_REPORTS,
  updateTests,
} from '#authoring/testing';
import { InputError } from '#engine/diagnostics';
import { plural } from '#engine/values';
import type { Arguments } from './arguments.ts';
import { CLUSTER_FLAG, loadMutationSorter, viewRequest } from './cluster-flag.ts';
import { EXCLUDE_FLAG } from './exclude-flag.ts';
import { KUBERNETES_FLAG } from './kubernetes-version.ts';
import { readPathDefinitions } from './project-definitions.ts';
import { PROJECT_FLAG, policyPaths } from './project-flag.ts';
import { defineVerb, type Verb } from './verb.ts';

export const test: Verb = defineVerb({
  name: 'test',
  usage: '[flags] [<tests.yaml|folder>...]',
  description: [
    'Runs each tests.yaml at the paths against the policies in its folder. A test has an object, an operation and the',
    'expected result: verdict, message, warnings, audit annotations, the changed object. docs/guides/testing.md describes the',
    'format. Without a path it tests the policies of the project. Exit code 1: a test failed, or the policies do not compile.',
  ].join(' '),
  flags: {
    project: PROJECT_FLAG,
    run: { value: 'regexp', help: 'run only tests whose name matches' },
    kubernetes: KUBERNETES_FLAG,
    cluster: CLUSTER_FLAG,
    exclude: EXCLUDE_FLAG,
    coverage: { help: 'show which branches of the expressions no test reaches' },
    'coverage-file': { value: 'file', many: true, help: 'write that to a file too: *.html is a page, others are lcov' },
    update: {
      help: 'write what happened into tests that fail or expect nothing yet; read the changes before you commit them',
    },
    from: { value: 'path', many: true, help: 'print a draft of a test file, made of these manifests' },
    output: {
      short: 'o',
      value: 'format',
      choices: ['text', ...Object.keys(TEST_REPORTS)],
      help: 'format of the report',
    },
    verbose: { short: 'v', help: 'also list the tests that pass' },
  },
  usualFlags: ['run', 'coverage', 'verbose', 'output', 'project'],
  examples: [
    ['postern test policies/', 'all tests below a folder'],
    ["postern test policies/latest-tag --run 'digest' -v", 'some tests of one policy'],
    ['postern test --from deploy/ policies/replicas > policies/replicas/tests.yaml', 'the first tests of a policy'],
    ['postern test policies/ --coverage --coverage-file coverage.html', 'what do the tests leave out?'],
  ],
  async run(args, io): Promise<ExitCode> {
    const paths = await policyPaths(args);
    if (args.texts('from').length > 0) return draft(paths, args, io);
    const exclude = args.texts('exclude');
    const files = await findTests(paths, exclude);
    for (const file of await findMisnamedTests(paths, exclude))
      io.err(`skipped ${oneLine(file)}: in a folder, only files named ${TESTS_FILE} are run\n`);
    if (files.length === 0) {
      // Policies may have no tests, but the path must be right.
      await readManifests(paths, io, exclude);
      io.err(`found no ${TESTS_FILE} in \`${paths.join('`, `')}\`; \`postern test --from <manifests>\` drafts one\n`);
    }
    const run = args.text('run');
    const filter = regExp(run ?? '');
    const view = await viewRequest(args, io);
    const options: SuiteOptions = {
      filter,
      kubernetes: args.text('kubernetes'),
      exclude,
      definitions: await readPathDefinitions(paths, io, exclude),
      view,
      explainsErrors: true,
      ordered: await loadMutationSorter(args, view),
    };
    if (args.given('update')) {
      const count = await updateTests(files, io, options);
      io.err(count === 0 ? 'wrote no expectation\n' : `wrote the expectations of ${plural(count, 'test')}\n`);
    }
    const hasCoverage = args.given('coverage') || args.texts('coverage-file').length > 0;
    const { covered, load } = coveringEngines();
    const suite = await runSuite(files, io, hasCoverage ? { ...options, load } : options);
    const { results, failed, broken } = suite;
    if (results.length === 0 && files.length > 0 && !broken)
      throw new InputError(run === undefined ? 'the files have no tests' : `no test matches \`${run}\``);
    const output = args.text('output') ?? 'text';
    if (isFormat(output)) io.out(TEST_REPORTS[output](suite));
    else printResults(suite, args.given('verbose'), io.out, io);
    if (hasCoverage) await reportCoverage(covered, args, isFormat(output) ? io.err : io.out, io);
    return failed > 0 || broken ? 1 : 0;
  },
});

async function draft(
  policies: readonly string[],
  args: Arguments<'exclude' | 'from' | 'kubernetes'>,
  io: Io,
): Promise<ExitCode> {
  const [manifests, exclude, kubernetes] = [args.texts('from'), args.texts('exclude'), args.text('kubernetes')];
  const definitions = await readPathDefinitions(policies, io, exclude);
  const { text, count } = await draftTests({ policies, manifests, definitions, exclude, kubernetes }, io);
  if (count === 0)
    throw new InputError(
      'the policies do not apply to any of these manifests, or need facts about the cluster to decide, such as access rules',
    );
  io.out(text);
  io.err(`${plural(count, 'test')}, from the manifests that reach something new in the policies\n`);
  return 0;
}

function isFormat(text: string): text is keyof typeof TEST_REPORTS {
  return Object.hasOwn(TEST_REPORTS, text);
}

async function reportCoverage(
  covered: readonly CoveredPolicies[],
  args: Arguments<'coverage-file'>,
  say: (text: string) => void,
  io: Io,
): Promise<void> {
  const files = coveredFiles(covered);
  for (const line of coverageLines(files, io)) say(`${line}\n`);
  for (const path of args.texts('coverage-file')) {
    await writeWhole(path, path.endsWith('.html') ? coveragePage(files) : lcovText(files));
  }
}

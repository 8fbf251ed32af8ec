/**
 * How each test file runs. CONTRIBUTING.md says what runs when.
 *
 * A row has patterns, and settings for the files that they match. A pattern is a path below `test/` without `.test.ts`
 * or `.cluster.ts`, and may have `*` and `**`. A file begins with `DEFAULTS`, and a later row overrides an earlier one.
 */
import { readdirSync } from 'node:fs';
import { sep } from 'node:path';
import picomatch from 'picomatch';

export type Build = 'nothing' | 'workers' | 'everything';

export interface Settings {
  /**
   * - `fast` runs in `npm test`.
   * - `medium` runs in `npm run test:long`, and in `npm test` if a filter names it.
   * - `long` runs in `npm run test:long`.
   * - `cluster` runs in `npm run test:cluster`.
   * - `repeat` runs there too, but only with `POSTERN_TEST_ALL=1` or if a filter names it.
   */
  readonly tier: 'fast' | 'medium' | 'long' | 'cluster' | 'repeat';
  /** Whether the file gets a process of its own. The others share one, because importing the sources is slow. */
  readonly isIsolated: boolean;
  /** The part of `dist/` that is built for it. A file that needs more fails. */
  readonly build: Build;
  /** Whether a `postern` that it starts by `PATH` may run in a process that has run others (support/warm-commands). */
  readonly hasWarmCommands: boolean;
  /** Whether it also runs in workerd. Without `POSTERN_TEST_ALL=1`, only the fast files do. */
  readonly runsInWorkerd: boolean;
  /** Whether `npm run test:cluster -- --kubernetes <version>` runs it. */
  readonly runsOnEachVersion: boolean;
  /** Whether the other cluster files give way to it when CPU time is short. */
  readonly hasPriority: boolean;
  /** Whether it takes minutes. If such a file started late, the run would end with one busy worker. */
  readonly startsFirst: boolean;
}

const DEFAULTS: Settings = {
  tier: 'fast',
  isIsolated: false,
  build: 'nothing',
  hasWarmCommands: false,
  runsInWorkerd: false,
  runsOnEachVersion: false,
  hasPriority: false,
  startsFirst: false,
};

const ROWS: readonly (readonly [Partial<Settings>, patterns: readonly string[]])[] = [
  // Most of these run whole commands against a simulated fleet.
  [
    { tier: 'medium' },
    [
      'apps/cli/*',
      'apps/cli/catalog/*',
      'apps/cli/check/*',
      'apps/cli/connect/*',
      'apps/cli/editor/*',
      'apps/cli/fleet/*',
      'apps/cli/migrate/*',
      'apps/cli/pages/*',
      'apps/cli/report/*',
      'apps/cli/serve/*',
      'apps/cli/why/*',
      'authoring/files/read-and-write',
      'authoring/files/read-document',
      'fleet/operations/**',
      'scenarios/*',
    ],
  ],
  // Each layer keeps some of its tests in `npm test`.
  [
    { tier: 'fast' },
    [
      'apps/cli/check/check',
      'apps/cli/commands',
      'apps/cli/report/report',
      'apps/cli/test',
      'apps/cli/test-mutation-errors',
      'apps/cli/why/why',
      'fleet/operations/documents/*',
      'fleet/operations/facts/facts',
      'fleet/operations/health/signing-keys',
      'fleet/operations/keys/*',
      'fleet/operations/objects/other-webhooks',
      'fleet/operations/publish/*',
      'fleet/operations/render/render',
      'fleet/operations/sync/sync-guards',
      'scenarios/denial-messages',
    ],
  ],
  // Each takes a process of its own, or more than about three seconds of CPU time.
  [
    { tier: 'medium' },
    [
      'authoring/check/judge/mutation-reach',
      'compat/format-8-*',
      'compiler/compile/exceptions/allowed-values',
      'compiler/compile/fields/repairs',
      'compiler/prefilter/shards',
      'compiler/webhook/deny-first',
      'compiler/webhook/timeouts',
      'engine/cel/bounds',
      'engine/policy/work-limit',
      'fleet/operations/publish/failing-policies',
      'fleet/operations/publish/guards',
      'fleet/operations/publish/suspend-policy',
      'fleet/operations/publish/trial',
      'fleet/report/rollups-keep-answers',
      'importer/import',
      'importer/kyverno/exceptions/exception-ends',
      'importer/readable-output',
      'importer/rego/inventory',
      'importer/rego/syntax/syntax',
      'runtime/facts/compact',
      'runtime/images/*',
      'runtime/serve/node/shared-lookups',
      'runtime/serve/round-trips',
      'runtime/serve/store-routes/routes',
      'runtime/serve/telemetry/crowded-hour',
      'runtime/store/aws-proxy',
      'runtime/store/r2',
      'runtime/store/reserve',
      'runtime/store/rest/rest',
      'runtime/store/s3',
      'runtime/store/worker-store',
      'sender/cached-store',
    ],
  ],

  // These run the built command or pages.
  [
    { tier: 'medium', build: 'everything' },
    ['apps/cli/editor/lsp', 'apps/cli/outside-files', 'authoring/check/judge/threads', 'dist/*'],
  ],
  [{ build: 'workers' }, ['e2e/built-worker', 'runtime/store/worker-store']],

  // A long file takes more than a few seconds, or needs a program other than Node and Git.
  [{ tier: 'long', build: 'everything' }, ['**/*.long']],
  [
    { build: 'nothing' },
    [
      'compiler/**/*.long',
      'engine/**/*.long',
      'runtime/**/*.long',
      'scenarios/facts-simulation/**',
      'scenarios/function-simulation/**',
      'snapshots/**/*.long',
    ],
  ],

  // These start servers, or load built functions with their module state.
  [
    { isIsolated: true },
    ['chaos/**', 'compat/**', 'dist/**', 'e2e/**', 'hosts/**', 'runtime/images/**', 'runtime/store/**', 'stress/**'],
  ],

  [{ runsInWorkerd: true }, ['runtime/admission/**', 'runtime/bundle/**', 'runtime/facts/**', 'runtime/serve/**']],
  // These read files, start a server or use other parts of Node that workerd lacks.
  [
    { runsInWorkerd: false },
    [
      'runtime/serve/decider/compact-memory',
      'runtime/serve/node/gzip-zlib',
      'runtime/serve/node/shared-lookups',
      'runtime/serve/steps/head-start.long',
    ],
  ],

  [{ tier: 'cluster', isIsolated: true, build: 'everything' }, ['cluster/**']],
  [{ tier: 'fast', isIsolated: false, build: 'nothing' }, ['cluster/equal/differences']],
  [{ hasWarmCommands: true }, ['**/*.long', 'cluster/**']],
  // These test the built command as a program, or are the journey of a platform in which each command is a new process.
  [
    { hasWarmCommands: false },
    ['cluster/benchmarks', 'cluster/platforms/from-clone', 'cluster/production/*', 'dist/**', 'e2e/**'],
  ],
  // The login libraries of Google and Azure keep what they have read from the environment.
  [{ hasWarmCommands: false }, ['cluster/cloud-stores/cloud-stores']],
  [{ runsOnEachVersion: true }, ['cluster/admission/native', 'cluster/admission/versions']],
  // It holds a sender, a store and ten instances of Lambda to bounds of a few seconds.
  [{ hasPriority: true }, ['cluster/equal/equal']],
  // The comments name the files that always run, and give the same proof.
  [
    { tier: 'repeat' },
    [
      'cluster/benchmarks', // It judges the benchmarks' own code, and nothing of the product.
      'cluster/fleet/fleet', // fleet/sync, docs
      'cluster/fleet/model', // fleet/sync, fleet/operations/rollout-model
      'cluster/fleet/no-access', // production/production
      'cluster/fleet/printed-steps', // scenarios/printed-steps, fleet/bad-patch, docs
      'cluster/platforms/lambda', // production/production
      'cluster/platforms/worker', // platforms/from-clone
      'cluster/prefilter/prefilter-fleet', // prefilter/outage, prefilter/failures, production/production
      'cluster/production/leaked-key', // docs, production/production
      'cluster/upgrade/chart-upgrade', // node/kubelet, compat/last-release
    ],
  ],
  [
    { startsFirst: true },
    [
      'cluster/benchmarks',
      'cluster/delivery/delivery',
      'cluster/docs',
      'cluster/equal/equal',
      'cluster/fleet/fleet',
      'cluster/fleet/sync',
      'cluster/node/kubelet',
      'cluster/platforms/from-clone',
      'cluster/platforms/lambda',
      'cluster/prefilter/prefilter',
      'cluster/production/*',
      'cluster/upgrade/upgrade',
    ],
  ],
];

const ENDING = /\.(test|cluster)\.ts$/;

/** Without braces and groups, a pattern cannot hide the name of a file that is gone. */
const matcherOf = (patterns: string | readonly string[]) =>
  picomatch([patterns].flat(), { nobrace: true, noextglob: true });
const MATCHERS = ROWS.map(([settings, patterns]) => ({ settings, matches: matcherOf(patterns) }));

const nameOf = (file: string): string => file.replace(/^test\//, '').replace(ENDING, '');

/** Here and below, a file is given by its path from the project's root, with forward slashes. */
export function settingsOf(file: string): Settings {
  const rows = MATCHERS.filter(({ matches }) => matches(nameOf(file)));
  return Object.assign({}, DEFAULTS, ...rows.map(({ settings }) => settings));
}

/** The test files of the project in `root` whose settings pass `isWanted`. */
export function testFiles(root: string, isWanted: (settings: Settings) => boolean = () => true): string[] {
  return readdirSync(`${root}/test`, { recursive: true, encoding: 'utf8' })
    .filter((name) => ENDING.test(name))
    .map((name) => `test/${name.replaceAll(sep, '/')}`)
    .filter((file) => isWanted(settingsOf(file)));
}

/** The smallest build that serves all of these files. */
export function neededBuild(files: readonly string[]): Build {
  const needs = new Set(files.map((file) => settingsOf(file).build));

  if (needs.has('everything')) return 'everything';
  return needs.has('workers') ? 'workers' : 'nothing';
}

/** The patterns of the table that match none of these files. */
export function unusedPatterns(files: readonly string[]): string[] {
  const names = files.map(nameOf);
  const isUsed = (pattern: string): boolean => {
    const matches = matcherOf(pattern);
    return names.some((name) => matches(name));
  };
  return ROWS.flatMap(([, patterns]) => patterns).filter((pattern) => !isUsed(pattern));
}

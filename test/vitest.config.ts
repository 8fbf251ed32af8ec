import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { cloudflareTest } from '@cloudflare/vitest-pool-workers';
import picomatch from 'picomatch';
import { defineConfig } from 'vitest/config';
import { MEDIUM_FILES } from './medium-files.ts';
import { bundledSources } from './support/bundled-sources.ts';
import { GO_SETTINGS } from './support/go-settings.ts';
import { NO_METADATA_SERVICE } from './support/no-metadata-service.ts';
import { RUNS_ALL } from './support/runs-all.ts';
import { TEST_PROCESS_FLAGS } from './support/short-lived-node.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
const plugins = await bundledSources(root);

/** The tests in these folders start servers, or load built functions with their module state. Each file gets its own process. */
const ISOLATED = 'test/{chaos,compat,dist,e2e,hosts,stress,runtime/store,runtime/images}';
/** A file with this ending takes more than a few seconds, or needs a program other than Node and Git. `npm test` leaves it out. */
const LONG = '**/*.long.test.ts';
const ISOLATED_MEDIUM_FILES = MEDIUM_FILES.filter((pattern) => picomatch.isMatch(pattern, `${ISOLATED}/**`));
/** These tests of the runtime read files, start a server or use other parts of Node that workerd lacks. */
const NEEDS_NODE = [
  'test/runtime/serve/decider/compact-memory.test.ts',
  'test/runtime/serve/node/{gzip-zlib,shared-lookups}.test.ts',
  'test/runtime/serve/steps/head-start.long.test.ts',
];

/** By default `expect.poll` gives up after a second. That would make a test depend on the speed of its machine. */
const PATIENT_POLL = { poll: { timeout: 60_000 } };

const NODE = {
  // Only for a test that hangs. On a busy machine, the longest ones take two minutes.
  testTimeout: 300_000,
  hookTimeout: 300_000,
  expect: PATIENT_POLL,
  setupFiles: ['test/support/time-each-file.ts', 'test/support/remove-folders.ts'],
  // With `CI`, a command that is slow on a busy machine would print lines of progress.
  env: { ...GO_SETTINGS, ...NO_METADATA_SERVICE, CI: '' },
  execArgv: TEST_PROCESS_FLAGS,
};
/** Importing the sources takes longer than most files' tests, so they share a process. */
const SHARED = { ...NODE, isolate: false, setupFiles: [...NODE.setupFiles, 'test/support/restore.ts'] };

/** Everything runs in Node; what uses Web standards only runs in workerd too. */
export default defineConfig({
  root,
  test: {
    // Some tests wait for a server or a timeout. With two more workers than cores, no core is idle meanwhile.
    maxWorkers: availableParallelism() + 2,
    globalSetup: ['test/support/build-once.ts', 'test/support/short-lived-node.ts'],
    coverage: {
      provider: 'v8',
      include: ['src/**/*.ts'],
      // The entry of a worker thread cannot be measured. test/e2e/threads.long.test.ts runs it.
      exclude: ['**/*.d.ts', 'src/runtime/serve/node/thread.ts'],
      reporter: ['text', 'html'],
      reportOnFailure: true,
    },
    projects: [
      {
        root,
        plugins,
        test: {
          ...SHARED,
          name: 'fast',
          include: ['test/**/*.test.ts'],
          exclude: [`${ISOLATED}/**`, LONG, ...MEDIUM_FILES],
        },
      },
      {
        root,
        plugins,
        test: {
          ...NODE,
          name: 'fast-isolated',
          include: [`${ISOLATED}/**/*.test.ts`],
          exclude: [LONG, ...MEDIUM_FILES],
        },
      },
      { root, plugins, test: { ...SHARED, name: 'medium', include: MEDIUM_FILES, exclude: [`${ISOLATED}/**`, LONG] } },
      { root, plugins, test: { ...NODE, name: 'medium-isolated', include: ISOLATED_MEDIUM_FILES, exclude: [LONG] } },
      { root, plugins, test: { ...SHARED, name: 'long', include: [`test/${LONG}`], exclude: [`${ISOLATED}/**`] } },
      { root, plugins, test: { ...NODE, name: 'long-isolated', include: [`${ISOLATED}/${LONG}`] } },
      {
        root,
        plugins: [
          cloudflareTest({
            miniflare: { compatibilityDate: '2026-04-01', compatibilityFlags: ['nodejs_compat'], cf: false },
          }),
        ],
        test: {
          name: 'long-workerd',
          testTimeout: 120_000,
          expect: PATIENT_POLL,
          // Starting workerd and loading the sources takes longer than most files' tests.
          isolate: false,
          setupFiles: ['test/support/restore.ts'],
          include: ['test/runtime/{bundle,facts,admission,serve}/**/*.test.ts'],
          // Each of these files runs in Node too, so the slower ones are repeated only on request.
          exclude: [...NEEDS_NODE, ...(RUNS_ALL ? [] : [LONG, ...MEDIUM_FILES])],
        },
      },
    ],
  },
});

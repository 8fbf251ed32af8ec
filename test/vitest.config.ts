import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { cloudflareTest } from '@cloudflare/vitest-pool-workers';
import { defineConfig } from 'vitest/config';
import { testFiles } from './suites.ts';
import { bundledSources } from './support/bundled-sources.ts';
import { GO_SETTINGS } from './support/go-settings.ts';
import { NO_METADATA_SERVICE } from './support/no-metadata-service.ts';
import { RUNS_ALL } from './support/runs-all.ts';
import { TEST_PROCESS_FLAGS } from './support/short-lived-node.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
const plugins = await bundledSources(root);

/** By default `expect.poll` gives up after a second. That would make a test depend on the speed of its machine. */
const PATIENT_POLL = { poll: { timeout: 60_000 } };

const NODE = {
  // Only for a test that hangs. On a busy machine, the longest ones take two minutes.
  testTimeout: 300_000,
  hookTimeout: 300_000,
  expect: PATIENT_POLL,
  setupFiles: [
    'test/support/time-each-file.ts',
    'test/support/remove-folders.ts',
    'test/support/warm-commands/use-pool.ts',
  ],
  // With `CI`, a command that is slow on a busy machine would print lines of progress.
  env: { ...GO_SETTINGS, ...NO_METADATA_SERVICE, CI: '' },
  execArgv: TEST_PROCESS_FLAGS,
};
const SHARED = { ...NODE, isolate: false, setupFiles: [...NODE.setupFiles, 'test/support/restore.ts'] };

/** The two projects of a tier of suites.ts. */
function projectsOf(name) {
  const filesWith = (isolation) => testFiles(root, ({ tier, isIsolated }) => tier === name && isIsolated === isolation);
  return [
    { root, plugins, test: { ...SHARED, name, include: filesWith(false) } },
    { root, plugins, test: { ...NODE, name: `${name}-isolated`, include: filesWith(true) } },
  ];
}

/** Everything runs in Node; what uses Web standards only runs in workerd too. */
export default defineConfig({
  root,
  test: {
    // Some tests wait for a server or a timeout. With two more workers than cores, no core is idle meanwhile.
    maxWorkers: availableParallelism() + 2,
    globalSetup: [
      'test/support/build-once.ts',
      'test/support/short-lived-node.ts',
      'test/support/warm-commands/pool.ts',
    ],
    coverage: {
      provider: 'v8',
      include: ['src/**/*.ts'],
      // The entry of a worker thread cannot be measured. test/e2e/threads.long.test.ts runs it.
      exclude: ['**/*.d.ts', 'src/runtime/serve/node/thread.ts'],
      reporter: ['text', 'html'],
      reportOnFailure: true,
    },
    projects: [
      ...['fast', 'medium', 'long'].flatMap(projectsOf),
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
          // Each of these files runs in Node too, so the slower ones are repeated only on request.
          include: testFiles(root, ({ runsInWorkerd, tier }) => runsInWorkerd && (RUNS_ALL || tier === 'fast')),
        },
      },
    ],
  },
});

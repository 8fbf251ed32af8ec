import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { cloudflareTest } from '@cloudflare/vitest-pool-workers';
import { defineConfig } from 'vitest/config';
import { bundledSources } from './support/bundled-sources.ts';
import { GO_SETTINGS } from './support/go-settings.ts';
import { NO_METADATA_SERVICE } from './support/no-metadata-service.ts';
import { SHORT_LIVED } from './support/short-lived-node.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
const plugins = await bundledSources(root);

/** These start servers, or load built functions with their module state. Each file gets its own process. */
const ISOLATED = ['test/runtime/{store,images}/**/*.test.ts'];
/** The same, and they take long. `npm run test:fast` leaves them out. */
const SLOW = ['test/{chaos,compat,dist,e2e,hosts,stress}/**/*.test.ts', 'test/runtime/images/{faults,verify}.test.ts'];
/** `npm run test:fast` leaves these out too. Unlike the slow ones, they can share a process. */
const LONG = [
  // Random policies and objects, most of them compared with another program.
  'test/compiler/prefilter/{outage,prefilter,sizes}.test.ts',
  'test/importer/{kyverno,rego}.test.ts',
  'test/compiler/{manifest/kubectl,webhook/reach}.test.ts',
  'test/engine/{cel/work,policy/narrow-exceptions}.test.ts',
  'test/{fuzz,fleet/simulation}/*.test.ts',
  'test/fleet/{operations/model,sender-documents}.test.ts',
  // Many starts of the command or of a script.
  'test/{ci,manual,release}.test.ts',
  // Thousands of recorded cases.
  'test/{conformance/*,engine/policy/admission-vectors,importer/gatekeeper-*}.test.ts',
  // A whole fleet for each fault, or for each order of its steps.
  'test/{fleet/mishaps,fleet/operations/bad-days,fleet/operations/local-copy,apps/cli/slips}.test.ts',
  // All shipped policies.
  'test/policies/*.test.ts',
  // A browser, or the linters and scripts of a new project.
  'test/apps/console/{console,fleet,playground}.test.ts',
  'test/fleet/scaffold/*.test.ts',
  // Real waits, Git, or hundreds of syncs.
  'test/fleet/operations/{certificates,sender-pod,team,write-limit}.test.ts',
  'test/sender/mirror.test.ts',
  'test/fleet/project/checkout.test.ts',
  'test/apps/cli/{ci,fleet,images}.test.ts',
];
const NODE = {
  // Only for a test that hangs. On a busy machine, the longest ones take two minutes.
  testTimeout: 300_000,
  hookTimeout: 300_000,
  setupFiles: ['test/support/time-each-file.ts'],
  // With `CI`, a command that is slow on a busy machine would print lines of progress.
  env: { ...GO_SETTINGS, ...NO_METADATA_SERVICE, CI: '' },
  // Fewer garbage collections, and none that waits for a core of another worker.
  execArgv: ['--max-semi-space-size=64', '--single-threaded-gc', ...SHORT_LIVED],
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
      // The entry of a worker thread cannot be measured. test/e2e/threads.test.ts runs it.
      exclude: ['**/*.d.ts', 'src/runtime/serve/node/thread.ts'],
      reporter: ['text', 'html'],
      reportOnFailure: true,
    },
    projects: [
      {
        root,
        plugins,
        test: { ...SHARED, name: 'node', include: ['test/**/*.test.ts'], exclude: [...ISOLATED, ...SLOW, ...LONG] },
      },
      { root, plugins, test: { ...SHARED, name: 'node-long', include: LONG } },
      { root, plugins, test: { ...NODE, name: 'node-isolated', include: ISOLATED, exclude: SLOW } },
      { root, plugins, test: { ...NODE, name: 'node-slow', include: SLOW } },
      {
        root,
        plugins: [
          cloudflareTest({
            miniflare: { compatibilityDate: '2026-04-01', compatibilityFlags: ['nodejs_compat'], cf: false },
          }),
        ],
        test: {
          name: 'workerd',
          testTimeout: 120_000,
          // Starting workerd and loading the sources takes longer than most files' tests.
          isolate: false,
          setupFiles: ['test/support/restore.ts'],
          include: ['test/runtime/bundle/*.test.ts', 'test/runtime/facts/*.test.ts', 'test/runtime/serve/*.test.ts'],
        },
      },
    ],
  },
});

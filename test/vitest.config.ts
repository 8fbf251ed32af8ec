import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { cloudflareTest } from '@cloudflare/vitest-pool-workers';
import { defineConfig } from 'vitest/config';

const root = fileURLToPath(new URL('..', import.meta.url));

/** These start servers, or load built functions with their module state. Each file gets its own process. */
const ISOLATED = ['test/runtime/{store,images}/**/*.test.ts'];
/** These install packages, fuzz, simulate for long, start the command many times, or really sleep. `npm run test:fast` leaves them out. */
const SLOW = [
  'test/{chaos,compat,dist,e2e,fuzz,stress}/**/*.test.ts',
  'test/{ci,manual,release}.test.ts',
  'test/fleet/simulation/*.test.ts',
  'test/fleet/operations/{model,write-limit}.test.ts',
];
const NODE = { testTimeout: 120_000, hookTimeout: 120_000, env: { AWS_EC2_METADATA_DISABLED: 'true' } };

/** Everything runs in Node; what uses Web standards only runs in workerd too. */
export default defineConfig({
  root,
  test: {
    // The default leaves one core free, which is half of a small machine.
    maxWorkers: availableParallelism(),
    globalSetup: 'test/build-once.ts',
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
        // Importing the sources takes longer than most files' tests, so they share a process.
        test: {
          ...NODE,
          name: 'node',
          include: ['test/**/*.test.ts'],
          exclude: [...ISOLATED, ...SLOW],
          isolate: false,
          setupFiles: 'test/restore.ts',
        },
      },
      { root, test: { ...NODE, name: 'node-isolated', include: ISOLATED, exclude: SLOW } },
      { root, test: { ...NODE, name: 'node-slow', include: SLOW } },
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
          include: ['test/runtime/bundle/*.test.ts', 'test/runtime/facts/*.test.ts', 'test/runtime/serve/*.test.ts'],
        },
      },
    ],
  },
});

import { basename } from 'node:path';
import { fileURLToPath } from 'node:url';
import { configDefaults, defineConfig } from 'vitest/config';
import { BaseSequencer, parseCLI } from 'vitest/node';
import { bundledSources } from '../support/bundled-sources.ts';
import { GO_SETTINGS } from '../support/go-settings.ts';
import { NO_METADATA_SERVICE } from '../support/no-metadata-service.ts';
import { RUNS_ALL } from '../support/runs-all.ts';
import { TEST_PROCESS_FLAGS } from '../support/short-lived-node.ts';
import { REPEATS } from './repeats.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** These take minutes, the longest first. If one started late, the run would end with one busy worker. */
const LONGEST = [
  ...[
    'production',
    'equal',
    'delivery',
    'benchmarks',
    'from-clone',
    'upgrade',
    'docs',
    'kubelet',
    'prefilter',
    'production-upgrade',
    'production-chart',
    'fleet',
    'lambda',
    'sync',
    'exceptions',
  ],
  ...['audit', 'terraform', 'pod-client', 'native', 'no-access', 'outage', 'deny-all-policy', 'roles', 'lookups'],
  'odd-objects',
  ...['failures', 'prefilter-fleet', 'ordinary-work', 'cloud-stores', 'type-checking', 'gitops', 'oracle', 'library'],
  ...['check', 'reports', 'gitlab', 'dashboard', 'policies', 'switch-mutate-first', 'go-back'],
];

function rank({ moduleId }) {
  const index = LONGEST.indexOf(basename(moduleId, '.cluster.ts'));
  return index < 0 ? LONGEST.length : index;
}

class LongestFirst extends BaseSequencer {
  override async sort(files) {
    return (await super.sort(files)).sort((a, b) => rank(a) - rank(b));
  }
}

const hasFilter = parseCLI(['vitest', ...process.argv.slice(2)], { allowUnknownOptions: true }).filter.length > 0;
const leftOut = RUNS_ALL || hasFilter ? [] : Object.keys(REPEATS).map((name) => `test/cluster/${name}.cluster.ts`);

/** Tests that need the programs of a real cluster. */
export default defineConfig({
  root,
  plugins: await bundledSources(root),
  test: {
    include: [`test/cluster/**/${'POSTERN_TEST_KUBERNETES' in process.env ? '{native,versions}' : '*'}.cluster.ts`],
    exclude: [...configDefaults.exclude, ...leftOut],
    // Only for a test that hangs. On two slow cores, the longest file takes 16 minutes.
    testTimeout: 1_800_000,
    hookTimeout: 1_800_000,
    globalSetup: [
      'test/support/build-once.ts',
      'test/cluster/harness/setup.ts',
      'test/cluster/harness/pool.ts',
      'test/support/short-lived-node.ts',
    ],
    setupFiles: [
      'test/support/time-each-file.ts',
      'test/support/remove-folders.ts',
      'test/cluster/harness/priority.ts',
    ],
    execArgv: TEST_PROCESS_FLAGS,
    env: { ...GO_SETTINGS, ...NO_METADATA_SERVICE, CI: '' },
    // Each file needs its own process: some change the environment. Four keep two cores busy. More would only last longer,
    // and a file's servers and background traffic cost CPU time for as long as it lasts.
    maxWorkers: 4,
    sequence: { sequencer: LongestFirst },
  },
});

import { posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, parseCLI } from 'vitest/node';
import { settingsOf, testFiles } from '../suites.ts';
import { bundledSources } from '../support/bundled-sources.ts';
import { GO_SETTINGS } from '../support/go-settings.ts';
import { NO_METADATA_SERVICE } from '../support/no-metadata-service.ts';
import { RUNS_ALL } from '../support/runs-all.ts';
import { TEST_PROCESS_FLAGS } from '../support/short-lived-node.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));

const startsFirst = ({ moduleId }) => Number(settingsOf(posix.relative(root, moduleId)).startsFirst);

class LongestFirst extends BaseSequencer {
  override async sort(files) {
    return (await super.sort(files)).sort((a, b) => startsFirst(b) - startsFirst(a));
  }
}

const hasFilter = parseCLI(['vitest', ...process.argv.slice(2)], { allowUnknownOptions: true }).filter.length > 0;

function isChosen({ tier, runsOnEachVersion }) {
  if ('POSTERN_TEST_KUBERNETES' in process.env) return runsOnEachVersion;
  return tier === 'cluster' || (tier === 'repeat' && (RUNS_ALL || hasFilter));
}

/** Tests that need the programs of a real cluster. */
export default defineConfig({
  root,
  plugins: await bundledSources(root),
  test: {
    include: testFiles(root, isChosen),
    // Only for a test that hangs. On two slow cores, the longest file takes 16 minutes.
    testTimeout: 1_800_000,
    hookTimeout: 1_800_000,
    globalSetup: [
      'test/support/build-once.ts',
      'test/cluster/harness/setup.ts',
      'test/cluster/harness/pool.ts',
      'test/support/short-lived-node.ts',
      'test/support/warm-commands/pool.ts',
    ],
    setupFiles: [
      'test/support/time-each-file.ts',
      'test/support/remove-folders.ts',
      'test/support/warm-commands/use-pool.ts',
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

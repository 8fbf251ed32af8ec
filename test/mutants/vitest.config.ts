/** The configuration of `npm run mutate`. Stryker loads it in its copy of the project, once for each of its processes. */
import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vitest/config';
import { BaseSequencer } from 'vitest/node';
import { bundledSources } from '../support/bundled-sources.ts';
import { NO_METADATA_SERVICE } from '../support/no-metadata-service.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const tests = JSON.parse(process.env.POSTERN_MUTANT_TESTS ?? '[]');

/** Keeps the order that `chooseTests` has given. */
class AsListed extends BaseSequencer {
  override async sort(files) {
    const rank = ({ moduleId }) => tests.findIndex((name) => moduleId.endsWith(name));
    return files.toSorted((a, b) => rank(a) - rank(b));
  }
}

export default defineConfig({
  root,
  // The copy's `node_modules` is a link to the project's, and no mutant may get there.
  plugins: await bundledSources(root, `.bundle-${process.pid}/node_modules/sources`),
  test: {
    include: tests,
    isolate: false,
    cache: false,
    runner: 'test/mutants/stopping-runner.ts',
    sequence: { sequencer: AsListed },
    // Stryker ends a mutant that makes a test wait forever, by a limit that grows with the time of its tests.
    testTimeout: 300_000,
    expect: { poll: { timeout: 60_000 } },
    setupFiles: ['test/support/remove-folders.ts', 'test/support/restore.ts'],
    env: { ...NO_METADATA_SERVICE, CI: '' },
  },
});

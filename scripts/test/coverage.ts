/** `npm run coverage [-- <more tests>]`: the coverage of the tests of fleet, serve and facts. */
import { spawnSync } from 'node:child_process';

const TESTS: readonly string[] = [
  'test/fleet/operations/',
  'test/runtime/serve/',
  'test/runtime/facts/',
  'test/scenarios/',
  'test/e2e/',
  'test/compat/',
  'test/apps/cli/fleet',
  'test/apps/console/fleet',
];
const FLAGS: readonly string[] = ['--config', 'test/vitest.config.ts', '--project=!long-workerd', '--coverage'];

const args = ['node_modules/vitest/vitest.mjs', 'run', ...FLAGS, ...TESTS, ...process.argv.slice(2)];
process.exitCode = spawnSync(process.execPath, args, { stdio: 'inherit' }).status ?? 1;

/** A setup file: puts the `node` of pool.ts first on the path, unless test/suites.ts wants a new process for each command. */
import { delimiter, posix } from 'node:path';
import { afterAll, expect } from 'vitest';
import { settingsOf } from '../../suites.ts';

const { PATH, POSTERN_TEST_COMMANDS } = process.env;
const { hasWarmCommands } = settingsOf(posix.relative(process.cwd(), expect.getState().testPath));

if (POSTERN_TEST_COMMANDS && hasWarmCommands) {
  process.env.PATH = [POSTERN_TEST_COMMANDS, PATH].join(delimiter);
  afterAll(() => {
    process.env.PATH = PATH;
  });
}

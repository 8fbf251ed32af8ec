/**
 * A setup file: lowers the CPU priority of each test file and of the programs that it starts, unless test/suites.ts gives
 * it priority. On two slow cores, a file with bounds of a few seconds misses them if it gets only an equal share.
 */
import { getPriority, setPriority } from 'node:os';
import { relative } from 'node:path';
import { expect } from 'vitest';
import { settingsOf } from '../../suites.ts';

/** Linux gives a process with this much more niceness about a fifth of the weight. */
const NICENESS = 7;
const MOST_NICENESS = 19;

if (!settingsOf(relative('.', expect.getState().testPath)).hasPriority)
  setPriority(Math.min(getPriority() + NICENESS, MOST_NICENESS));

/**
 * A setup file: lowers the CPU priority of each test file and of the programs that it starts, except for `equal`.
 *
 * That test holds a sender, a store and ten instances of Lambda to bounds of a few seconds, and fails if a delay comes back
 * in each replay. On two slow cores, an equal share beside the other files makes it come back.
 */
import { getPriority, setPriority } from 'node:os';
import { expect } from 'vitest';

/** Linux gives a process with this much more niceness about a fifth of the weight. */
const NICENESS = 7;
const MOST_NICENESS = 19;

if (!expect.getState().testPath.endsWith('equal.cluster.ts'))
  setPriority(Math.min(getPriority() + NICENESS, MOST_NICENESS));

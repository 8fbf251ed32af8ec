/** A setup file: records the time of each test file, with its imports and hooks. */
import { relative } from 'node:path';
import { afterAll, expect } from 'vitest';
import { startTimer } from './times.ts';

const record = startTimer();

afterAll(() => {
  const file = relative('test', expect.getState().testPath);
  record(file.endsWith('.cluster.ts') ? 'cluster test' : 'test', file);
});

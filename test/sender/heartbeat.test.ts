import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { startHeartbeat } from '#sender/heartbeat.ts';
import { createReadiness } from '#sender/readiness.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

it.each([
  [['snapshot', 'probe', 'audit'], 130, true],
  [['snapshot', 'probe'], 60, true],
  [['snapshot', 'probe'], 130, false],
  [['probe', 'audit'], 20, false],
  [['snapshot', 'audit'], 20, false],
])('when only %j end their turns for %i minutes, the heartbeat goes on: %s', (jobs, minutes, expected) => {
  const folder = temporaryFolder('heartbeat');
  vi.useFakeTimers();
  onTestFinished(() => {
    vi.useRealTimers();
  });
  const file = join(folder, 'heartbeat');
  const io = { env: { POSTERN_HEARTBEAT_FILE: file }, err: () => undefined };
  const { note } = createReadiness(io, startHeartbeat(io, { everyMs: 60_000, signal: new AbortController().signal }));
  for (let minute = 0; minute < minutes; minute++) {
    rmSync(file, { force: true });
    vi.advanceTimersByTime(60_000);
    for (const job of jobs) note(job, 'the function is down');
  }
  expect(existsSync(file)).toBe(expected);
});

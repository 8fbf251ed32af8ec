import { expect, it, onTestFinished, vi } from 'vitest';
import { terminal } from '#apps/cli/terminal.ts';

it.each([
  ['true', ['still working: at 15 s\n', 'still working: at 31 s\n']],
  ['', []],
])('without a terminal and with CI=%s, progress is %j', (variable, lines) => {
  onTestFinished(() => void vi.restoreAllMocks().unstubAllEnvs());
  vi.stubEnv('CI', variable);
  const now = vi.spyOn(performance, 'now').mockReturnValue(0);
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  const io = terminal();
  for (const seconds of [1, 14, 15, 16, 31]) {
    now.mockReturnValue(seconds * 1_000);
    io.progress(`at ${seconds} s`);
  }
  expect(write.mock.calls.flat()).toEqual(lines);
});

import { posix, win32 } from 'node:path';
import { expect, it } from 'vitest';
import { portablePath } from '#fleet/project';

it.each([
  ['C:\\repo\\admission', 'C:\\repo\\out\\clusters', '../out/clusters', win32],
  ['C:\\repo', 'C:\\repo', '.', win32],
  ['/repo', '/repo/a\\b', 'a\\b', posix],
])('from %s to %s is %s', (from, to, expected, system) => {
  expect(portablePath(from, to, system)).toBe(expected);
});

/** Builds `dist/` when it is missing or stale. `npm test` sets `POSTERN_TEST_ONLY_WORKER`, because it needs no more. */
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { isFresh } from '../../scripts/build/freshness.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));

export default function setup(): void {
  if (isFresh(root)) return;

  const flags = process.env['POSTERN_TEST_ONLY_WORKER'] ? ['--only-worker'] : [];
  execFileSync(process.execPath, ['scripts/build.mjs', ...flags], { cwd: root, stdio: 'inherit' });
}

/** CI cannot pass by skipping, by crashing, or with a stale build. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { isFresh, STAMP, sourceDigest } from '../scripts/build/freshness.ts';
import { temporaryFolder } from './support/temporary-folder.ts';

function folderWith(files) {
  const folder = temporaryFolder('ci');
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text, { mode: 0o755 });
  }
  return folder;
}

function endOf(command, args, env) {
  const { stdout, status } = spawnSync(command, args, { env, encoding: 'utf8' });
  return [stdout.trim().split('\n').at(-1), status];
}

it.each([
  ['', '15 passed, 0 failed, 6 skipped', 0],
  ['ci) exit 1;;', '0 passed, 1 failed, 0 skipped', 1],
  ['*long*) echo crashed; exit 1;;', '10 passed, 1 failed, 4 skipped', 1],
  ['*cluster) echo crashed; exit 1;;', '10 passed, 1 failed, 4 skipped', 1],
  ['"test --") echo 1 passed, 3 failed, 0 skipped; exit 1;;', '11 passed, 3 failed, 4 skipped', 1],
  ['*cluster*) exit 1;;', '10 passed, 0 failed, 4 skipped', 0, 'checks'],
  ['*--shard=1/3) echo 7 passed, 0 failed, 0 skipped;;', '7 passed, 0 failed, 0 skipped', 0, '1/3'],
  ['', '0 passed, 0 failed, 0 skipped', 1, 'mistyped'],
  ['*) ;;', '0 passed, 0 failed, 0 skipped', 1],
])('.ci/run with an npm that does `%s` ends with %s', (behaviour, line, status, part) => {
  const npm = `#!/bin/sh\ncase "$*" in ${behaviour} *test*) echo 5 passed, 0 failed, 2 skipped;; esac`;
  const HOME = folderWith({ npm, go: '', chromium: '', promtool: '', 'docker-registry': '', 'cfn-lint': '' });
  expect(
    endOf('.ci/run', [], {
      HOME,
      PATH: `${HOME}:${process.env.PATH}`,
      POSTERN_TEST_PART: part,
      POSTERN_TEST_TIMES: join(HOME, 'times'),
    }),
  ).toEqual([line, status]);
});

it.each([
  ['fail when Go fails', { go: '#!/bin/sh\nexit 1' }, /^0 passed, 1 failed/, 1],
  ['count as skipped without Go', {}, /^0 passed, 0 failed, [1-9]\d* skipped$/, 0],
  ['fail without Go in CI', {}, /^0 passed, 1 failed/, 1, '1'],
])('the cluster tests %s', { timeout: 120_000 }, (_, programs, line, status, noSkip) => {
  const folder = folderWith(programs);
  symlinkSync(process.execPath, join(folder, 'node'));
  const env = { PATH: folder, POSTERN_CLUSTER_PROGRAMS: folder, POSTERN_TEST_NO_SKIP: noSkip };
  expect(endOf(process.execPath, ['scripts/test/cluster.mjs'], env)).toEqual([expect.stringMatching(line), status]);
});

it('dist is stale after an edit, a removal or a killed build', () => {
  const root = folderWith({ 'src/a/b': '', 'functions/c': '', 'scripts/d': '', 'policies/e': '', [STAMP]: '' });
  for (const change of [
    () => writeFileSync(join(root, 'src/a/b'), 'edited'),
    () => rmSync(join(root, 'policies/e')),
    () => rmSync(join(root, STAMP)),
  ]) {
    writeFileSync(join(root, STAMP), sourceDigest(root));
    expect(isFresh(root)).toBe(true);
    change();
    expect(isFresh(root)).toBe(false);
  }
});

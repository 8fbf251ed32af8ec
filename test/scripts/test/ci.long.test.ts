/** CI cannot pass by skipping or by crashing. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { failureLines } from '../../../scripts/test/failures.ts';
import { slowestFiles } from '../../../scripts/test/times-table.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

function folderWith(files) {
  const folder = temporaryFolder('ci');
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text, { mode: 0o755 });
  }
  return folder;
}

function endOf(command, args, env, lineCount = 1) {
  const { stdout, status } = spawnSync(command, args, { env, encoding: 'utf8' });
  return [stdout.trim().split('\n').slice(-lineCount).join('\n'), status];
}

/** `behaviour` is a branch of a shell's `case` over the arguments of npm. Each other step of tests passes. */
function environmentWithNpm(behaviour, part) {
  const npm = `#!/bin/sh\ncase "$*" in ${behaviour} *test*) echo 5 passed, 0 failed, 2 skipped;; esac`;
  const HOME = folderWith({ npm, go: '', chromium: '', promtool: '', 'docker-registry': '' });

  return {
    HOME,
    PATH: `${HOME}:${process.env.PATH}`,
    POSTERN_TEST_PART: part,
    POSTERN_TEST_TIMES: join(HOME, 'times'),
  };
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
  expect(endOf('.ci/run', [], environmentWithNpm(behaviour, part))).toEqual([line, status]);
});

it('.ci/run names the failures of an early step again before its last line', () => {
  const behaviour = '"test --") echo "failed: a.test.ts > adds"; echo 1 passed, 1 failed, 0 skipped; exit 1;;';

  expect(endOf('.ci/run', [], environmentWithNpm(behaviour), 3)).toEqual([
    'failed: npm test --\nfailed: a.test.ts > adds\n11 passed, 1 failed, 4 skipped',
    1,
  ]);
});

it('.ci/run prints the slowest files above its last line', () => {
  const environment = environmentWithNpm('*--slowest) echo the table;;');

  expect(endOf('.ci/run', [], environment, 2)).toEqual(['the table\n15 passed, 0 failed, 6 skipped', 0]);
});

it('the slowest files are the ten with the most CPU time, without steps and builds', () => {
  const files = Array.from({ length: 12 }, (_, index) => `test\t${index}.test.ts\t1\t${index}\t1`);
  const others = ['cluster test\ta.cluster.ts\t90\t20\t10', 'step\tnpm test\t99\t99\t0', 'build\tetcd\t99\t99\t0'];

  const [, first, ...rest] = slowestFiles([...files, ...others].join('\n'));

  expect(first).toMatch(/^ +30 +90 {2}test\/a\.cluster\.ts$/);
  expect(rest.map((line) => Number(/test\/(\d+)/.exec(line)[1]))).toEqual([11, 10, 9, 8, 7, 6, 5, 4, 3]);
});

it('a failed test, and a file that could not run, each get one line', () => {
  const passed = { fullName: 'subtracts', status: 'passed', failureMessages: [] };
  const failed = { fullName: 'adds', status: 'failed', failureMessages: ['expected 3\n  to be 4'] };
  const testResults = [
    { name: '/clone/a.test.ts', status: 'failed', message: '', assertionResults: [passed, failed] },
    { name: '/clone/b.test.ts', status: 'failed', message: 'no such module', assertionResults: [] },
    { name: '/clone/c.test.ts', status: 'passed', message: '', assertionResults: [passed] },
  ];

  expect(failureLines({ testResults }, '/clone')).toEqual([
    'failed: a.test.ts > adds: expected 3 to be 4',
    'failed: b.test.ts: no such module',
  ]);
});

it.each([
  ['fail when Go fails', { go: '#!/bin/sh\nexit 1' }, /^0 passed, 1 failed/, 1],
  ['count as skipped without Go', {}, /^0 passed, 0 failed, [1-9]\d* skipped$/, 0],
  ['fail without Go in CI', {}, /^0 passed, 1 failed/, 1, '1'],
])('the cluster tests %s', { timeout: 120_000 }, (_, programs, line, status, noSkip) => {
  const folder = folderWith(programs);
  symlinkSync(process.execPath, join(folder, 'node'));
  const env = { PATH: folder, POSTERN_CLUSTER_PROGRAMS: folder, POSTERN_TEST_NO_SKIP: noSkip };
  const args = ['scripts/run.mjs', 'scripts/test/cluster.mjs'];
  expect(endOf(process.execPath, args, env)).toEqual([expect.stringMatching(line), status]);
});

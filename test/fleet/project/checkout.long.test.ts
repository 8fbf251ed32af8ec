/** Which checkouts have a published commit, with real Git. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { checkoutOf } from '#fleet/project';
import { temporaryFolder } from '../../support/temporary-folder.ts';

/** `edit <file> <second>` commits at that time. */
const SHELL = `at() { export GIT_COMMITTER_DATE="$((1800000000 + $1)) +0000"; }
edit() { at $2; mkdir -p policies; echo $2 > policies/$1; git add .; git commit -qm $1; }
clone() { git clone -q --single-branch "$@" "file://$PWD" ../b; cd ../b; }
squash() { git merge -q --squash topic; at 9; git commit -qm squash; }`;
const TOPIC = 'git checkout -qb topic; edit p 3; edit q 4';

function open() {
  const root = temporaryFolder('git');
  const env = {
    PATH: process.env['PATH'],
    HOME: root,
    GIT_CEILING_DIRECTORIES: root,
    EMAIL: 'a@example.com',
    GIT_AUTHOR_NAME: 'a',
    GIT_COMMITTER_NAME: 'a',
  };
  return (script) => {
    const printed = execFileSync('sh', ['-ec', `${SHELL}\nmkdir -p a; cd a; ${script}; pwd`], {
      cwd: root,
      env,
      encoding: 'utf8',
      stdio: 'pipe',
    });
    const folder = printed.trim().split('\n').at(-1);
    return checkoutOf({ folder, policies: [join(folder, 'policies')] }, { env });
  };
}

it.each([
  ['the same commit', 'true', 'true', true],
  ['a later one, by a clock that is behind', 'true', 'edit p 0', true],
  ['an earlier one', 'true', 'git checkout -q HEAD~', false],
  ['a clone with its own work, not pulled', '(clone); edit p 3', 'cd ../b; edit q 4', false],
  ['the same, shallow', '(clone --depth 1); edit p 3', 'cd ../b; edit q 4', false],
  ['a clone that lacks a revert', '(clone); at 3; git revert --no-edit HEAD', 'cd ../b; edit q 4', false],
  ['a shallow clone of a later commit', 'clone --depth 1', 'rm -rf ../b; edit p 3; edit p 4; clone --depth 1', true],
  [
    'a re-run of an old job',
    'git branch old HEAD~; edit p 3; clone --depth 1',
    'rm -rf ../b; clone --depth 1 -b old',
    false,
  ],
  [
    'the same within one second',
    'git branch old; edit q 2; clone --depth 1',
    'rm -rf ../b; clone --depth 1 -b old',
    false,
  ],
  ['main without the published branch', TOPIC, 'git checkout -q main; edit r 5', false],
  ['a squash merge, and later edits', TOPIC, 'git checkout -q main; edit r 5; squash; edit q 10; clone', true],
  ['a squash merge, shallow', TOPIC, 'git checkout -q main; squash; clone --depth 1', true],
  [
    'a squash merge into a file that main has changed too',
    'seq 20 > policies/s; edit p 2; git checkout -qb topic; echo x >> policies/s; edit p 3',
    'git checkout -q main; (echo y; seq 20) > policies/s; edit r 5; squash',
    true,
  ],
  ['a squash merge of more commits than were published', TOPIC, 'edit q 5; git checkout -q main; squash', true],
  ['a rebase', TOPIC, 'git checkout -q main; edit r 5; git rebase -q main topic; clone', true],
])('%s', async (_, published, then, expected) => {
  const after = open();
  const { head } = await after(`git init -qb main; edit p 1; edit p 2; ${published}`);
  expect(await (await after(then)).has(head)).toBe(expected);
});

it('a project needs no Git, and no commit', async () => {
  const after = open();
  expect([await after('true'), await after('git init -q')]).toEqual([undefined, undefined]);
});

it.each([
  ['a damaged configuration', 'echo "[" > .git/config', 'bad config'],
  ['a lost commit', 'rm -rf .git/objects/??', 'bad object'],
  ['a worktree whose repository is gone', 'rm -rf .git; echo "gitdir: /nowhere" > .git', 'not a git repository'],
])('%s is not taken for "no Git"', async (_, damage, message) => {
  await expect(open()(`git init -qb main; edit p 1; ${damage}`)).rejects.toThrow(message);
});

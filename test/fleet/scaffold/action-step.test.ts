/** The step of the generated workflow that runs the chosen action, with a stand-in for the command. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { loadVerbs } from '#apps/cli/commands.ts';
import { workflowText } from '#fleet/scaffold/workflow/workflow.ts';
import { interpolate } from '../../cluster/production/expressions.ts';

const { steps } = parse(
  workflowText({ address: { scheme: 's3' }, out: 'out', branch: 'own', defaultBranch: 'main' }, []),
).jobs.sync;

/** Runs a step while the cluster `prod` waits. `commands` has the arguments of each program that it ran. */
function run(name, inputs, programs = '') {
  const cwd = mkdtempSync(join(tmpdir(), 'postern-action-step-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  mkdirSync(join(cwd, 'out/prod'), { recursive: true });
  writeFileSync(join(cwd, 'out/prod/WAITING'), '');
  const step = steps.find((one) => one.name?.startsWith(name));
  const given = interpolate(step.env, {
    inputs,
    secrets: {},
    github: {},
    vars: { POSTERN_SIGNING_KEY_SECRET: 'a; b' },
  });
  const env = { PATH: process.env.PATH, GITHUB_STEP_SUMMARY: join(cwd, 'summary'), ...given };
  const script = `node() { shift; (IFS='|'; echo "$*"); }; bash() { echo "$2"; }; sleep() { :; }; gh() { echo 0; }\n${programs}\n${step.run}`;
  const { status, stdout } = spawnSync('bash', ['--norc', '-eo', 'pipefail', '-c', script], {
    cwd,
    env,
    encoding: 'utf8',
  });
  return { status, commands: stdout.split('\n').filter(Boolean), waits: existsSync(join(cwd, 'out/prod/WAITING')) };
}

const SYNC = 'sync|-o|markdown';
const TEXT = `$(echo ran)'";*`;

it.each([
  [{}, [`${SYNC}|--allow-deletion`]],
  [{ action: 'sync', 'allow-any-loss': true }, [`${SYNC}|--allow-any-loss`]],
  [{ action: 'canary', target: 'env in (a, b)' }, [`${SYNC}|--allow-deletion|--selector=env in (a, b)`]],
  [{ action: 'canary', target: TEXT }, [`${SYNC}|--allow-deletion|--selector=${TEXT}`]],
  [{ action: 'shadow' }, [`${SYNC}|--allow-deletion|--shadow`]],
  [{ action: 'promote' }, ['promote|--|stable', `${SYNC}|--no-publish`]],
  [
    { action: 'promote', target: 'a b', 'allow-any-loss': true },
    ['promote|--allow-any-loss|--|a|b', `${SYNC}|--no-publish`],
  ],
  [{ action: 'rollback' }, ['rollback|--', `${SYNC}|--no-publish`]],
  [{ action: 'suspend', target: 'a --all' }, ['suspend|--|a|--all']],
  [{ action: 'suspend', target: '*' }, ['suspend|--all']],
  [{ action: 'rotate', target: `a ${TEXT}` }, [`${SYNC}|--no-publish|--rotate|--selector=a ${TEXT}`]],
  [{ action: 'disconnect', target: '$HOME;*' }, ['disconnect|--force|--|$HOME;*']],
  [{ action: 'finish' }, []],
  [{ republish: true, 'allow-any-loss': false, deployed: false }, [`${SYNC}|--allow-deletion|--republish`]],
  [{ 'no-publish': true, 'forget-previous': true }, [`${SYNC}|--forget-previous|--allow-deletion|--no-publish`]],
  [
    { action: 'promote', 'allow-stale': true },
    ['promote|--allow-stale|--|stable', `${SYNC}|--allow-stale|--no-publish`],
  ],
  [
    { action: 'rollback', to: TEXT, deployed: true },
    [`rollback|--to=${TEXT}|--deployed|--`, `${SYNC}|--deployed|--no-publish`],
  ],
])('%j runs %j', (inputs, commands) => {
  expect(run('Run postern', inputs)).toEqual({ status: 0, commands, waits: inputs.action !== 'suspend' });
});

it('each flag that a message names can be given', async () => {
  const named = String(spawnSync('grep', ['-rhoE', '--', '--[a-z-]+', 'src/fleet/operations']).stdout).split('\n');
  const verbs = (await loadVerbs()).filter(({ name }) => ['sync', 'promote', 'rollback'].includes(name));
  const flags = verbs.flatMap((verb) => Object.keys(verb.flags).map((flag) => `--${flag}`));
  const script = steps.find(({ name }) => name === 'Run postern').run;
  // These only choose a folder, print, or change files of the project, which takes a pull request.
  const local = [
    '--project',
    '--out',
    '--adopt',
    '--roles',
    '--dry-run',
    '--impact',
    '--renew-certificate',
    '--certificate-applied',
  ];
  expect(named).toContain('--republish');
  expect(flags.filter((flag) => named.includes(flag) && !local.includes(flag) && !script.includes(flag))).toEqual([]);
});

it('without a deploy key or an App, the job does not fall back to its own token', () => {
  expect(run('Fail without access', {}).status).toBe(1);
});

it('a canary without a target is not a sync of all clusters', () => {
  expect(run('Run postern', { action: 'canary' })).toMatchObject({ commands: [], status: expect.toSatisfy(Boolean) });
});

it('a rollback that fails is not followed by a sync', () => {
  expect(run('Run postern', { action: 'rollback' }, 'node() { echo "$2"; return 1; }')).toMatchObject({
    status: 1,
    commands: ['rollback'],
  });
});

it.each([
  [{ action: 'sync', 'pull-request': '12' }],
  [{ action: 'canary', 'pull-request': '--repo=other/repository' }],
])('%j takes no policies', (inputs) => {
  expect(run('Take the policies', inputs).status).toBe(2);
});

it.each([
  ['ends when no cluster waits', {}, 'bash() { echo "$2"; rm out/prod/WAITING; }', 1, 0],
  ['gives up after twenty tries', {}, '', 20, 0],
  ['tries once in the hourly run', { action: 'finish' }, '', 1, 0],
  ['makes way for a queued run', {}, 'gh() { echo 1; }', 0, 0],
  ['pushes after a failure too, and fails', { action: 'finish' }, 'node() { return 1; }', 1, 1],
])('the second stage %s', (_, inputs, programs, pushes, status) => {
  const ran = run('Sync again', inputs, programs);
  expect([ran.commands.filter((one) => one === 'push').length, ran.status]).toEqual([pushes, status]);
});

it('the signing key comes from Secrets Manager into the file that commands read', () => {
  const programs = `aws() { echo "key of $4"; }; trap 'cat .postern/signing-key.pem' EXIT`;
  expect(run('Fetch the signing key', {}, programs)).toMatchObject({ status: 0, commands: ['key of a; b'] });
});

/** The step of the generated workflow that runs the chosen action, with a stand-in for the command. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { loadVerbs } from '#apps/cli/commands.ts';
import { INPUTS } from '#fleet/scaffold/ci/github-inputs.ts';
import { POLICY_ACTIONS, ROLL_UP_ACTION } from '#fleet/scaffold/ci/scripts.ts';
import { interpolate, runs } from '../../../cluster/production/expressions.ts';
import { condaPrograms } from '../../../support/conda.ts';
import { concurrency, jobs, runJob, WITH_ROLL_UPS } from '../job.ts';

const jq = await condaPrograms('jq=1.8.2');

/** A run is queued, so the job ends after its action. `commands` has the arguments of each command of postern. */
function run(inputs, programs = '', context = {}) {
  const { status, lines, waits } = runJob('sync', { inputs, programs: `gh() { echo 1; }\n${programs}`, ...context });
  return { status, commands: lines.filter((line) => !['restore', 'push'].includes(line)), waits };
}

const SYNC = 'sync|-o|markdown';
const TEXT = `$(echo ran)'";*`;

it.each([
  [{}, [`${SYNC}|--allow-deletion`]],
  [{ action: 'sync', 'allow-any-loss': true }, [`${SYNC}|--allow-any-loss`]],
  [{ action: 'canary', target: 'env in (a, b)' }, [`${SYNC}|--allow-deletion|--selector=env in (a, b)`]],
  [{ action: 'canary', target: TEXT }, [`${SYNC}|--allow-deletion|--selector=${TEXT}`]],
  [{ action: 'shadow' }, [`${SYNC}|--allow-deletion|--shadow`]],
  [
    { action: 'promote', republish: true, 'allow-deletion': true },
    ['promote|--allow-deletion|--republish|--|stable', `${SYNC}|--refresh`],
  ],
  [{ action: 'promote' }, ['promote|--|stable', `${SYNC}|--refresh`]],
  [
    { action: 'promote', target: 'a b', 'allow-any-loss': true },
    ['promote|--allow-any-loss|--|a|b', `${SYNC}|--refresh`],
  ],
  [{ action: 'rollback' }, ['rollback|--', `${SYNC}|--refresh`]],
  [{ action: 'suspend', target: 'a --all' }, ['suspend|--|a|--all']],
  [{ action: 'suspend', target: '*' }, ['suspend|--all']],
  [{ action: 'rotate', target: `a ${TEXT}` }, [`${SYNC}|--no-publish|--rotate|--selector=a ${TEXT}`]],
  [{ action: 'disconnect', target: '$HOME;*' }, ['disconnect|--without-cluster|--|$HOME;*']],
  [{ action: 'disconnect', target: 'a', force: true }, ['disconnect|--force|--without-cluster|--|a']],
  [{ action: 'resign', deployed: true }, ['keys|--deployed|resign']],
  [{ action: 'finish' }, [`${SYNC}|--refresh`]],
  [{ republish: true, 'allow-any-loss': false, deployed: false }, ['sync|--republish|-o|markdown|--allow-deletion']],
  [
    { 'no-publish': true, 'forget-previous': true },
    ['sync|--forget-previous|--no-publish|-o|markdown|--allow-deletion'],
  ],
  [
    { action: 'promote', 'allow-stale': true },
    ['promote|--allow-stale|--|stable', 'sync|--allow-stale|-o|markdown|--refresh'],
  ],
  [
    { action: 'rollback', to: TEXT, deployed: true },
    [`rollback|--deployed|--to=${TEXT}|--`, 'sync|--deployed|-o|markdown|--refresh'],
  ],
])('%j runs %j', (inputs, commands) => {
  expect(run(inputs)).toEqual({ status: 0, commands, waits: inputs.action !== 'suspend' });
});

it.each([
  [{ action: 'suspend-policy', target: 'a b', policy: TEXT }, `suspend|--policy=${TEXT}|--for=2h|--|a|b`],
  [{ action: 'suspend-policy', target: '*', for: '30m' }, 'suspend|--policy=|--for=30m|--all'],
  [{ action: 'resume-policy', target: 'a', policy: 'strict' }, 'suspend|--policy=strict|--resume|--|a'],
])('%j runs %s, and leaves the manifests alone', (inputs, command) => {
  expect(runJob('sync', { inputs, secrets: {} })).toMatchObject({ status: 0, lines: [command] });
});

it('only the suspension of a policy signs in, and it queues behind no sync', () => {
  const contextOf = (action) => ({ inputs: { action }, github: { event_name: 'workflow_dispatch', ref: 'main' } });
  const queueOf = (action) => interpolate(concurrency, contextOf(action)).group;
  const login = jobs.sync.steps.find(({ uses }) => uses?.startsWith('aws-actions'));

  expect(['suspend-policy', 'suspend'].map((action) => runs(login.if, contextOf(action)))).toEqual([true, false]);
  expect(['suspend-policy', 'resume-policy', 'sync', undefined].map(queueOf)).toEqual(
    ['policy', 'policy', 'false', 'false'].map((queue) => `policies-${queue}-main`),
  );
});

it('the suspension of a policy gets the signing key, and its failure fails the job', () => {
  const programs = 'aws() { echo key; }; node() { cat .postern/signing-key.pem; return 2; }';
  const vars = { POSTERN_SIGNING_KEY_SECRET: 'a' };

  expect(run({ action: 'suspend-policy' }, programs, { vars })).toMatchObject({ status: 2, commands: ['key'] });
});

it.each([
  ['sync', { action: 'suspend', target: '*' }],
  ['rollup', { action: 'roll-up' }],
])('the job %s with %j fetches no signing key, though it knows the secret', (job, inputs) => {
  const step = WITH_ROLL_UPS.github.jobs[job].steps.at(-1);
  const env = { POSTERN_SIGNING_KEY_SECRET: 'a' };

  expect(runJob(job, { step, inputs, env, programs: 'aws() { return 1; }' }).status).toBe(0);
});

it.each([{ policy: 'strict' }, { for: '2h' }])('the action `suspend` with %j suspends nothing', (inputs) => {
  expect(run({ action: 'suspend', target: '*', ...inputs })).toMatchObject({ status: 2, commands: [] });
});

it('each flag that a message names can be given', async () => {
  const named = String(spawnSync('grep', ['-rhoE', '--', '--[a-z-]+', 'src/fleet/operations']).stdout).split('\n');
  const verbs = (await loadVerbs()).filter(({ name }) => ['sync', 'promote', 'rollback'].includes(name));
  const flags = verbs.flatMap((verb) => Object.keys(verb.flags).map((flag) => `--${flag}`));
  const script = readFileSync('deploy/ci/actions.sh', 'utf8');
  const canBeGiven = (flag) => script.includes(flag.slice(2) in INPUTS ? flag.slice(2) : flag);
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
  expect(flags.filter((flag) => named.includes(flag) && !local.includes(flag) && !canBeGiven(flag))).toEqual([]);
});

it('without a deploy key or an App, the job does not fall back to its own token', () => {
  expect(run({}, '', { secrets: {} })).toMatchObject({ status: 1, commands: [] });
});

it('a canary without a target is not a sync of all clusters', () => {
  expect(run({ action: 'canary' })).toMatchObject({ commands: [], status: expect.toSatisfy(Boolean) });
});

it('a rollback that fails is not followed by a sync', () => {
  expect(run({ action: 'rollback' }, 'node() { echo "$2"; return 1; }')).toMatchObject({
    status: 1,
    commands: ['rollback'],
  });
});

it.each([
  [{ action: 'sync', 'pull-request': '12' }],
  [{ action: 'canary', 'pull-request': '--repo=other/repository' }],
])('%j takes no policies', (inputs) => {
  expect(run(inputs).status).toBe(2);
});

it.each([
  ['ends when no cluster waits', {}, 'sleep() { rm out/prod/WAITING; }', 1, 0],
  ['gives up after twenty tries', {}, '', 20, 0],
  ['is left to the refresh in the hourly run', { action: 'finish' }, '', 0, 0],
  ['makes way for a queued run', {}, 'gh() { echo 1; }', 0, 0],
  ['pushes after a failure too, and fails', {}, 'node() { [[ $3 != --refresh ]]; }', 20, 1],
  ['keeps the failure of the action', {}, 'node() { [[ $3 == --refresh ]]; }', 20, 1],
])('the second stage %s', (_, inputs, programs, pushes, status) => {
  const ran = runJob('sync', { inputs, programs });

  // The action itself is followed by one push.
  expect([ran.lines.filter((line) => line === 'push').length - 1, ran.status]).toEqual([pushes, status]);
});

const QUEUED_RUNS = [
  ['a merge', 'push', '', true],
  ['a rollback', 'workflow_dispatch', 'rollback', true],
  ['a scheduled run', 'schedule', '', false],
  ...[ROLL_UP_ACTION, ...POLICY_ACTIONS].map((action) => [action, 'workflow_dispatch', action, false]),
];

it.skipIf(!jq).each(QUEUED_RUNS)('the second stage yields to %s only if that syncs', (_, event, action, makesWay) => {
  const { name } = interpolate({ name: WITH_ROLL_UPS.github['run-name'] }, { inputs: { action } });
  // Without a name, GitHub takes the subject of the commit, which can be anything.
  const displayTitle = name || 'roll-up';
  const programs = `gh() { ${jq}/jq -r "\${@: -1}" <<< "$RUNS"; }; sleep() { rm out/prod/WAITING; }`;

  const { status, waits } = runJob('sync', { programs, env: { RUNS: JSON.stringify([{ event, displayTitle }]) } });

  expect([status, waits]).toEqual([0, makesWay]);
});

it('the signing key comes from Secrets Manager into the file that commands read', () => {
  const programs = 'aws() { echo "key of $4"; }; node() { cat .postern/signing-key.pem; }';
  const vars = { POSTERN_SIGNING_KEY_SECRET: 'a; b' };

  expect(run({}, programs, { vars })).toMatchObject({ status: 0, commands: ['key of a; b'] });
});

it.each([
  ['a sync', 'aws() { echo key; }', 0],
  ['a sync that fails', 'aws() { echo key; }; node() { return 1; }', 1],
  ['a download that breaks off', 'aws() { echo half; return 1; }', 1],
  ['a job that is cancelled', 'aws() { echo key; }; bash() { kill $$; }', null],
])('the signing key is removed after %s', (_, programs, status) => {
  const ran = runJob('sync', { programs, vars: { POSTERN_SIGNING_KEY_SECRET: 'a' } });

  expect([ran.status, ran.hasKey]).toEqual([status, false]);
});

it('a signing key that the job did not write stays', () => {
  expect(runJob('sync', { programs: 'mkdir .postern; echo key > .postern/signing-key.pem' }).hasKey).toBe(true);
});

it.skipIf(!jq).each([
  ['ann APPROVED', true],
  ['ann APPROVED, ann COMMENTED', true],
  ['ann CHANGES_REQUESTED, ann APPROVED', true],
  ['ann APPROVED, bob CHANGES_REQUESTED', true],
  ['ann APPROVED, ann CHANGES_REQUESTED', false],
  ['ann APPROVED, ann CHANGES_REQUESTED, ann COMMENTED', false],
  ['ann APPROVED, ann DISMISSED', false],
  ['ann COMMENTED', false],
])('after the reviews %s, a shadow takes the pull request: %s', (history, isTaken) => {
  const reviews = history.split(', ').map((review, index) => {
    const [login, state] = review.split(' ');
    const submittedAt = `2027-01-0${index + 1}T00:00:00Z`;
    return { author: { login }, state, submittedAt, authorAssociation: 'MEMBER', commit: { oid: 'abc' } };
  });
  const programs = `git() { :; }; gh() { if [[ $1 == pr ]]; then ${jq}/jq -r "$7" <<< "$ANSWER"; else echo 1; fi; }`;
  const env = { ANSWER: JSON.stringify({ headRefOid: 'abc', reviews }) };

  const { status, stderr } = runJob('sync', { inputs: { action: 'shadow', 'pull-request': '12' }, programs, env });

  expect([status, stderr.includes('Nobody has approved')]).toEqual(isTaken ? [0, false] : [1, true]);
});

it('if the manifests cannot be restored, nothing is synced or pushed', () => {
  expect(runJob('sync', { programs: 'bash() { echo "$2"; return 1; }' })).toMatchObject({
    status: 1,
    lines: ['restore'],
  });
});

it('an unknown action is refused', () => {
  expect(run({ action: 'rollbak' })).toMatchObject({ status: 2, commands: [] });
});

it('in another CI system, the job needs only the variables of its inputs', () => {
  const env = { GITHUB_ACTIONS: '', POSTERN_ACTION: 'suspend', POSTERN_TARGET: 'prod' };

  expect(runJob('sync', { env, secrets: {} })).toMatchObject({
    status: 0,
    lines: ['restore', 'suspend|--|prod', 'push'],
  });
});

it('a job that syncs directly looks into the cluster before it disconnects it', () => {
  const direct = { project: { out: undefined, branch: undefined } };
  expect(run({ action: 'disconnect', target: 'a' }, '', direct).commands).toEqual(['disconnect|--|a']);
});

/** The jobs of a project with `rollUps`, with a stand-in for the command. The cluster tests run them with the real one. */
import { expect, it } from 'vitest';
import { interpolate, runs } from '../../../cluster/production/expressions.ts';
import { runJob, WITH_ROLL_UPS } from '../job.ts';

const { github, gitlab } = WITH_ROLL_UPS;
const START = 'workflow run policies.yml --ref main -f action=roll-up';
const programsWith = (report) => `gh() { echo "$*"; }; node() { if [[ $2 == report ]]; then ${report}; fi; }`;

const contextOf = (event_name, action, ref = 'refs/heads/main') => ({
  inputs: { action },
  github: { event_name, ref, repository: 'a/b' },
  needs: { test: { result: 'skipped' } },
});
const jobsFor = (context) =>
  ['test', 'sync', 'doctor', 'alarm', 'rollup'].filter((id) => github.jobs[id] && runs(github.jobs[id].if, context));

it.each([
  ['one is due', 'echo due', true],
  ['none is due', ':', false],
  ['the store does not answer', 'echo due; return 3', false],
])('the hourly job starts a roll-up only if one is due: %s', (_, report, starts) => {
  const { status, lines } = runJob('doctor', { step: github.jobs.doctor.steps.at(-2), programs: programsWith(report) });

  expect([status, lines.includes(START)]).toEqual([0, starts]);
});

it('a workflow without that action starts none', () => {
  expect(runJob('doctor', { programs: programsWith('echo due') }).lines).not.toContain(START);
});

it('an hour has two jobs on GitHub, also with the alarm, and GitLab schedules the roll-up', () => {
  const scheduled = Object.keys(gitlab).filter((id) => JSON.stringify(gitlab[id].rules ?? []).includes('schedule'));

  expect(jobsFor(contextOf('schedule'))).toEqual(['doctor']);
  expect(jobsFor(contextOf('workflow_dispatch', 'roll-up'))).toEqual(['rollup']);
  expect(jobsFor(contextOf('workflow_dispatch', 'roll-up', 'refs/heads/other'))).toEqual([]);
  expect(scheduled).toEqual(['postern-sync', 'postern-doctor', 'postern-alarm', 'postern-rollup']);
});

it('nothing waits behind a roll-up, and it gets no signing key', () => {
  const queues = [
    contextOf('schedule'),
    ...['roll-up', 'suspend-policy', 'rollback'].map((action) => contextOf('workflow_dispatch', action)),
  ];

  expect(new Set(queues.map((context) => interpolate(github.concurrency, context).group)).size).toBe(4);
  expect(JSON.stringify(github.jobs.rollup)).not.toMatch(/SIGNING_KEY|DEPLOY_KEY|KUBECONFIG/);
  expect(gitlab['postern-rollup']).not.toHaveProperty('resource_group');
  expect(gitlab['postern-rollup'].environment.name).not.toBe(gitlab['postern-sync'].environment.name);
});

it('no-publish only updates the clusters: no test runs, and so no deployment, which needs it', () => {
  const byHand = contextOf('workflow_dispatch', 'sync');

  expect(jobsFor(byHand)).toEqual(['test', 'sync']);
  expect(jobsFor({ ...byHand, inputs: { action: 'sync', 'no-publish': true } })).toEqual(['sync']);
  expect(github.jobs.deploy.needs).toBe('test');
  for (const job of ['postern-test', 'postern-deploy'])
    expect(gitlab[job].rules.at(-1).if).toContain('$POSTERN_NO_PUBLISH != "true"');
});

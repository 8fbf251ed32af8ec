/**
 * Runs deploy/ci/job.sh with the variables that GitHub's workflow gives it. Functions of Bash stand in for
 * programs.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { workflowText } from '#fleet/scaffold/ci/github.ts';
import { pipelineText } from '#fleet/scaffold/ci/gitlab.ts';
import { projectScript } from '#fleet/scaffold/ci/scripts.ts';
import { interpolate } from '../../cluster/production/expressions.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const VALUES = { address: { scheme: 's3', account: '' }, out: 'out', branch: 'own', defaultBranch: 'main' };
const DEPLOYMENT = { commands: [], needsAlarmJob: true };
export const { jobs, concurrency } = parse(workflowText(VALUES, DEPLOYMENT));
export const WITH_ROLL_UPS = {
  github: parse(workflowText({ ...VALUES, rollUps: true }, DEPLOYMENT)),
  gitlab: parse(pipelineText({ ...VALUES, rollUps: true }, DEPLOYMENT)),
};

/** postern prints its arguments, and manifests.sh `restore` or `push`. */
const PROGRAMS = `node() { shift; (IFS='|'; echo "$*"); }; bash() { echo "$2"; }; sleep() { :; }; gh() { echo 0; }`;

/** The cluster `prod` waits. `context` replaces parts of what GitHub's expressions read, such as `inputs`. */
export function runJob(job, { programs = '', env = {}, project = {}, step = jobs[job].steps.at(-1), ...context } = {}) {
  const cwd = temporaryFolder('job');
  cpSync('deploy/ci', join(cwd, 'postern/ci'), { recursive: true });
  writeFileSync(join(cwd, 'postern/ci/project.sh'), projectScript({ ...VALUES, ...project }));
  mkdirSync(join(cwd, 'out/prod'), { recursive: true });
  writeFileSync(join(cwd, 'out/prod/WAITING'), '');

  const variables = {
    PATH: process.env.PATH,
    GITHUB_ACTIONS: 'true',
    GITHUB_REF_NAME: 'main',
    GITHUB_STEP_SUMMARY: join(cwd, 'summary'),
    ...interpolate(step.env, { inputs: {}, github: {}, vars: {}, secrets: { POSTERN_DEPLOY_KEY: 'key' }, ...context }),
    ...env,
  };
  // With -a, the functions are exported.
  const script = `${PROGRAMS}\n${programs}\nexec ${step.run}`;
  const { status, stdout, stderr } = spawnSync('bash', ['--norc', '-ac', script], {
    cwd,
    env: variables,
    encoding: 'utf8',
  });

  return {
    status,
    stdout,
    stderr,
    lines: stdout.split('\n').filter(Boolean),
    waits: existsSync(join(cwd, 'out/prod/WAITING')),
    hasKey: existsSync(join(cwd, '.postern/signing-key.pem')),
  };
}

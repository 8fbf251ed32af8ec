/** Runs the jobs of the generated workflow: its own conditions and scripts. Only the actions are imitated. */
import { mkdir, mkdtemp, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'yaml';
import { interpolate, runs } from './expressions.ts';
import { REPOSITORY } from './github.ts';
import { bash, mustBash } from './shell.ts';

/** Each gets its `with` and the job, and resolves to variables for the later steps. */
const ACTIONS = {
  'actions/setup-node': () => ({}),
  'actions/create-github-app-token'(given, { outputs }) {
    if (!given['client-id'] || !given['private-key']) throw new Error('the App cannot sign in');
    outputs.token = `app-may-${given['permission-contents']}`;
  },
  async 'actions/checkout'(given, { github, commit, workspace, env, permissions }) {
    // A shallow clone. It borrows the objects, because packing them takes seconds.
    const id = given.ref ? await github.tip(given.ref) : commit;
    const clone = `git init -q -b ${github.settings.defaultBranch}; git remote add origin ${github.url}
      echo ${new URL(github.url).pathname}/objects > .git/objects/info/alternates
      last=$(git rev-parse ${id}~${(given['fetch-depth'] ?? 1) - 1}); echo $last > .git/shallow; git reset -q --hard ${id}`;
    await mustBash(clone, workspace, env);
    if (given['persist-credentials'] === 'false') await mustBash('git remote set-url origin /refused', workspace, env);
    if (given['ssh-key']) return { GIT_ACTOR: 'DeployKey' };
    if (given.token === 'app-may-write') return { GIT_ACTOR: 'Integration' };
    return { GIT_ACTOR: permissions.contents === 'write' ? 'token' : '' };
  },
  'aws-actions/configure-aws-credentials'(given, { aws, permissions, subject }) {
    if (permissions['id-token'] !== 'write') throw new Error('the job may not ask for an OIDC token');
    const claims = { aud: 'sts.amazonaws.com', sub: `repo:${REPOSITORY}:${subject}`, repository: REPOSITORY };
    return { ...aws.assume(given['role-to-assume'], claims), AWS_REGION: given['aws-region'] };
  },
};

async function assignmentsIn(file) {
  const lines = (await readFile(file, 'utf8').catch(() => '')).split('\n').filter(Boolean);
  return Object.fromEntries(lines.map((line) => line.split('=')));
}

async function runJob(world, workflow, job, context) {
  const { event_name: event, ref, sha: commit } = context.github;
  const { environment, permissions = workflow.permissions } = job;
  const temporary = await mkdtemp(join(world.folder, 'runner-'));
  const workspace = join(temporary, 'workspace');
  await mkdir(workspace);
  const env = {
    ...world.machine,
    HOME: temporary,
    RUNNER_TEMP: temporary,
    GITHUB_REF_NAME: ref.replace(/^refs\/\w+\//, ''),
    GITHUB_ACTIONS: 'true',
    GITHUB_SHA: commit,
    GITHUB_ENV: join(temporary, 'env'),
    GITHUB_OUTPUT: join(temporary, 'output'),
    GITHUB_STEP_SUMMARY: join(temporary, 'summary.md'),
    GITHUB_PERMISSIONS: JSON.stringify(permissions),
  };
  const known = {
    ...context,
    vars: world.github.variablesFor(environment),
    secrets: world.github.secretsFor(environment, ref),
    steps: {},
  };
  const subject = environment ? `environment:${environment}` : event === 'pull_request' ? event : `ref:${ref}`;
  const done = { result: 'success', log: '' };
  for (const step of job.steps) {
    if (!runs(step.if, known, done.result === 'success')) continue;
    if (step.uses) {
      known.steps[step.id] = { outputs: {} };
      const state = { ...world, ...known.steps[step.id], commit, workspace, env, permissions, subject };
      Object.assign(env, await ACTIONS[step.uses.split('@')[0]](interpolate(step.with, known), state));
      continue;
    }
    const cwd = join(workspace, step['working-directory'] ?? workflow.defaults.run['working-directory'] ?? '');
    const { code, out } = await bash(step.run, cwd, { ...env, ...interpolate(step.env, known) });
    const outputs = await assignmentsIn(env.GITHUB_OUTPUT);
    Object.assign(env, await assignmentsIn(env.GITHUB_ENV));
    known.steps[step.id] = { outputs, outcome: code === 0 ? 'success' : 'failure' };
    done.log += `--- ${step.name ?? step.run} (exit code ${code})\n${out}`;
    if (code !== 0) done.result = 'failure';
  }
  await rm(temporary, { recursive: true });
  return { ...done, outputs: interpolate(job.outputs, known) };
}

/** The results of the job `test`, by commit. It reads only the checkout, so a merge need not repeat what its pull request ran. */
const tested = new Map();

/** Runs the workflow of a commit for an event. Resolves to the result of each job that ran, and their log. */
export async function runWorkflow(world, event, commit, { inputs: given = {}, attempt = 1, labels = [] } = {}) {
  const { defaultBranch } = world.github.settings;
  const workflow = parse(await world.github.git(`show ${commit}:.github/workflows/policies.yml`));
  if (event === 'push' && !workflow.on.push.branches.includes(defaultBranch)) return { jobs: {}, log: '' };
  const declared = workflow.on[event].inputs ?? {};
  for (const [name, value] of Object.entries(given))
    if (!(declared[name] && (declared[name].options ?? [value]).includes(value)))
      throw new Error(`the workflow does not take ${name}=${value}`);
  const isProposal = event === 'pull_request';
  const context = {
    github: {
      event_name: event,
      sha: commit,
      ref: isProposal ? 'refs/pull/1/merge' : `refs/heads/${defaultBranch}`,
      run_attempt: String(attempt),
      repository: REPOSITORY,
      token: 'of-the-job',
      event: isProposal
        ? { pull_request: { labels: labels.map((name) => ({ name })), head: { repo: { full_name: REPOSITORY } } } }
        : {},
    },
    inputs: { ...Object.fromEntries(Object.entries(declared).map(([name, one]) => [name, one.default])), ...given },
    needs: {},
  };
  const run = { jobs: {}, log: '' };
  // Each job comes after those that it needs.
  for (const [name, job] of Object.entries(workflow.jobs)) {
    const hasSucceeded = [job.needs ?? []].flat().every((one) => run.jobs[one] === 'success');
    context.needs[name] = { result: 'skipped' };
    if (!runs(job.if, context, hasSucceeded)) continue;
    const { result, log, outputs } =
      (name === 'test' && tested.get(commit)) || (await runJob(world, workflow, job, context));
    if (name === 'test') tested.set(commit, { result, log });
    context.needs[name] = { result, outputs };
    run.jobs[name] = result;
    run.log += `=== ${name}\n${log}`;
  }
  return run;
}

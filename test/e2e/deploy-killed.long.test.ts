/** `npm run deploy` is killed at each of its steps. The clouds are models with state; the clone's files are real. */
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { readProject } from '../../scripts/deploy/project.ts';
import { openShell } from '../../scripts/deploy/shell.ts';
import { deploy } from '../../scripts/deploy/steps.ts';
import { testIo } from '../support/fake-io.ts';
import { inEnv, policy } from '../support/fixtures/manifests.ts';

// It would call the bucket. from-clone.cluster.ts runs it after each write of a first publish.
vi.mock('../../scripts/deploy/project.ts', async (original) => ({
  ...(await original()),
  async requireOwnBucket() {},
}));
vi.mock('node:timers/promises', () => ({ async setTimeout() {} }));

const ENV = { AWS_REGION: 'eu-west-1', POSTERN_STORE_ACCESS_KEY_ID: 'a', POSTERN_STORE_SECRET_ACCESS_KEY: 'b' };
const KEY_FILE = 'examples/.postern/signing-key.pem';
const [root, clone] = [process.cwd(), fs.mkdtempSync(join(tmpdir(), 'postern-killed-'))];

beforeAll(() => {
  for (const file of ['serverless.yml', 'wrangler.toml', 'wrangler.store.toml']) fs.cpSync(file, join(clone, file));
  for (const entry of fs.readdirSync('dist')) fs.mkdirSync(join(clone, 'dist', entry), { recursive: true });
  process.chdir(clone);

  // The API server evaluates a selector of namespaces itself, so that needs no facts.
  const policies = { mine: policy('a', 'true', inEnv('prod')), facts: policy('a', 'namespaceObject != null') };
  for (const [file, items] of Object.entries(policies))
    fs.writeFileSync(`${file}.json`, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
});
afterAll(() => {
  process.chdir(root);
  fs.rmSync(clone, { recursive: true });
});

const flag = (command, name) => command[command.indexOf(name) + 1];

/** Each model has `state`, and its commands by a part of their text. `step` is a moment at which the run can be killed. */
function cloudflare(step) {
  const state = { hasBucket: false, workers: {} };
  const versions = {};
  const commands = {
    whoami: () => ({ accounts: [{ id: 'a1' }] }),
    'bucket info': () => (state.hasBucket ? {} : new Error('code: 10006')),
    'bucket create'() {
      expect(state.hasBucket).toBe(false);
      state.hasBucket = true;
    },
    'deployments status'(command) {
      const version_id = versions[flag(command, '--config')];
      return version_id ? { versions: [{ version_id }] } : new Error('code: 10007');
    },
    'versions view': (command) => ({ resources: state.workers[flag(command, '--config')] }),
    'deploy --config'(command, env) {
      const [config, version_id] = [flag(command, '--config'), crypto.randomUUID()];
      const binding = command.includes('--var')
        ? { name: 'POSTERN_PUBLIC_KEYS', text: flag(command, '--var') }
        : { name: 'BUNDLES', bucket_name: 'postern-bundles' };
      expect(state.hasBucket).toBe(true);
      state.workers[config] = { bindings: [binding] };
      versions[config] = version_id;

      step();
      state.workers[config].hasRoutes = true;
      fs.writeFileSync(
        env.WRANGLER_OUTPUT_FILE_PATH,
        JSON.stringify({ type: 'deploy', version_id, targets: ['https://postern.a.workers.dev'] }),
      );
    },
  };
  return { state, commands };
}

/** A stack goes on after the kill, and is busy for two polls. With `fails`, it then rolls back. */
function aws(step, fails) {
  const state = { hasBucket: false, keys: undefined, stacks: {} };
  let busy = {};

  const deployStack = (name, makeResources) => {
    expect(state.stacks[name] ?? 'CREATE_COMPLETE').toBe('CREATE_COMPLETE');
    const finish = (isRolledBack) => {
      state.stacks[name] = isRolledBack ? 'ROLLBACK_COMPLETE' : 'CREATE_COMPLETE';
      if (!isRolledBack) makeResources();
      busy = {};
    };
    state.stacks[name] = 'CREATE_IN_PROGRESS';
    busy = { name, polls: 2, finish };
    step();
    finish(false);
  };

  const commands = {
    'get-caller-identity': () => '123',
    'head-bucket': () => (state.hasBucket ? {} : new Error('(404)')),
    'get-function': () =>
      state.keys
        ? { Configuration: { Environment: { Variables: { POSTERN_PUBLIC_KEYS: state.keys } } } }
        : new Error('ResourceNotFoundException'),
    'list-stack-resources': () =>
      state.stacks['postern-dev']
        ? {
            StackResourceSummaries: [
              { ResourceType: 'AWS::Lambda::Function', LogicalResourceId: 'AdmissionLambdaFunction' },
            ],
          }
        : new Error('does not exist'),
    'describe-stacks'(command) {
      const name = flag(command, '--stack-name');
      if (busy.name === name && busy.polls-- === 0) busy.finish(fails);
      return state.stacks[name] ? { Stacks: [{ StackStatus: state.stacks[name] }] } : new Error('does not exist');
    },
    'delete-stack': (command) => delete state.stacks[flag(command, '--stack-name')],
    'cloudformation deploy': (command) =>
      deployStack(flag(command, '--stack-name'), () => Object.assign(state, { hasBucket: true })),
    'osls deploy': (_, env) =>
      deployStack('postern-dev', () => Object.assign(state, { keys: env.POSTERN_PUBLIC_KEYS })),
    'osls info': () => 'endpoint: https://a.lambda-url.eu-west-1.on.aws/',
  };
  return { state, commands };
}

/** What `postern sync --out` leaves. */
function exportFiles(
  files = {
    'manifests/trial/webhooks.yaml': `url: /\${POSTERN_TOKEN}/`,
    'clusters/trial.yaml': 'stringData: {POSTERN_TOKEN: t0ken}',
  },
) {
  for (const [file, text] of Object.entries(files)) {
    fs.mkdirSync(join('examples/.postern', file, '..'), { recursive: true });
    fs.writeFileSync(join('examples/.postern', file), text);
  }
}

/** The run can also be killed at each line that it prints, which follow its writes of files. */
async function runOnce({ commands }, step, request) {
  const io = { ...testIo('', ENV), out: step };
  const shell = openShell(io, false);
  const ask = (command, variables) => {
    const all = Object.entries({ ...commands, 'sync --out': () => exportFiles() });
    const answer =
      all.find(([part]) => command.join(' ').includes(part))?.[1](command, { ...shell.env, ...variables }) ?? '';
    step();
    if (answer instanceof Error) return { isOk: false, out: '', errors: answer.message };
    return { isOk: true, out: typeof answer === 'string' ? answer : JSON.stringify(answer), errors: '' };
  };

  await deploy(
    { policies: ['mine.json'], ...request, project: await readProject() },
    { ...shell, ask, change: ask, read: (command) => ask(command).out },
    io,
  );
}

const textOf = (file) => (fs.existsSync(file) ? fs.readFileSync(file, 'utf8') : undefined);

/** Deploys in a new clone, and once more if that was killed. The result has `<key>` for the project's key. */
async function outcome(model, request, killedAt) {
  fs.rmSync('examples', { recursive: true, force: true });
  let steps = 0;
  const step = () => {
    if (++steps === killedAt) throw new Error('killed');
  };
  const cloud = model(step);

  if (killedAt) await expect(runOnce(cloud, step, request)).rejects.toThrow('killed');
  const firstKey = textOf(KEY_FILE);
  await runOnce(cloud, step, request);

  expect([undefined, textOf(KEY_FILE)]).toContain(firstKey);
  const result = JSON.stringify([
    cloud.state,
    ...['postern.yaml', '.postern/webhooks.yaml'].map((file) => textOf(join('examples', file))),
  ]);
  return { steps, result: result.replaceAll((await readProject()).publicKeys[0], '<key>') };
}

it.each([
  ['Workers', cloudflare, { context: 'prod' }, /KEYS:<key>.*url: https:..postern.a.workers.dev.*context: prod/],
  ['Workers, without a context', cloudflare, {}, /mutateFirst: true.*trial.*url: .t0ken/],
  ['Lambda', aws, { isLambda: true, context: 'prod' }, /"keys":"<key>".*url: https:..a.lambda-url/],
  ['Lambda, whose stack then fails', (step) => aws(step, true), { isLambda: true }, /url: .t0ken/],
])('on %s, the next run gives what an undisturbed one gives', async (_, model, request, pattern) => {
  const { steps, result } = await outcome(model, request);
  expect(result).toMatch(pattern);
  expect(steps).toBeGreaterThan(15);

  for (let killedAt = 1; killedAt <= steps; killedAt++)
    expect((await outcome(model, request, killedAt)).result, `step ${killedAt}`).toBe(result);
});

it('policies that read facts need a context, before anything is changed', async () => {
  fs.rmSync('examples', { recursive: true, force: true });
  const step = () => undefined;
  const [cloud, request] = [aws(step), { isLambda: true, policies: ['facts.json'] }];

  await expect(runOnce(cloud, step, request)).rejects.toThrow(/nothing was changed.*--context/);
  expect([cloud.state, fs.existsSync('examples')]).toEqual([aws(step).state, false]);
  await runOnce(cloud, step, { ...request, context: 'prod' });
});

it('webhooks that wait for facts are not offered', async () => {
  fs.rmSync('examples', { recursive: true, force: true });
  exportFiles({ 'manifests/trial/WAITING': '' });
  const step = () => undefined;

  await expect(runOnce(aws(step), step, { isLambda: true })).rejects.toThrow('need facts of the cluster');
  expect(textOf('examples/.postern/webhooks.yaml')).toBeUndefined();
});

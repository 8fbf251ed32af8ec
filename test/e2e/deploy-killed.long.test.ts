/** `npm run deploy` is killed at each of its steps. The clouds are models with state; the clone's files are real. */
import fs from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { findStoreFailure, httpGet } from '../../scripts/deploy/network.ts';
import { readProject } from '../../scripts/deploy/project.ts';
import { CommandFailed, openShell } from '../../scripts/deploy/shell.ts';
import { deploy } from '../../scripts/deploy/steps.ts';
import { NotReady } from '../../scripts/deploy/waiting.ts';
import { testIo } from '../support/fake-io.ts';
import { inEnv, policy } from '../support/fixtures/manifests.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

// It would call the bucket. from-clone.cluster.ts runs it after each write of a first publish.
vi.mock('../../scripts/deploy/project.ts', async (original) => ({
  ...(await original()),
  async requireOwnBucket() {},
}));
vi.mock('../../scripts/deploy/network.ts', () => ({
  httpGet: vi.fn(async () => ({ text: 'ok' })),
  findStoreFailure: vi.fn(async () => undefined),
}));
vi.mock('node:timers/promises', () => ({ async setTimeout() {} }));

const ENV = { AWS_REGION: 'eu-west-1', POSTERN_STORE_ACCESS_KEY_ID: 'a', POSTERN_STORE_SECRET_ACCESS_KEY: 'b' };
const KEY_FILE = 'examples/.postern/signing-key.pem';
const [root, clone] = [process.cwd(), temporaryFolder('killed')];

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
});

const flag = (command, name) => command[command.indexOf(name) + 1];

/** Each model has `state`, and its commands by a part of their text. `step` is a moment at which the run can be killed. */
function cloudflare(step) {
  const state = { hasBucket: false, rules: [], workers: {} };
  const versions = {};
  const commands = {
    whoami: () => ({ accounts: [{ id: 'a1' }] }),
    'bucket info': () => (state.hasBucket ? {} : new Error('code: 10006')),
    'bucket create'() {
      expect(state.hasBucket).toBe(false);
      state.hasBucket = true;
    },
    'lifecycle list': () => state.rules.join('\n'),
    'lifecycle add': (command) => state.rules.push(flag(command, 'postern-bundles')),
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
  const said = [];
  const out = (text) => {
    said.push(text);
    step();
  };
  const io = { ...testIo('', ENV), out, err: (text) => said.push(text) };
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
  return said.join('');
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
  [
    'Workers',
    cloudflare,
    { context: 'prod' },
    /"rules":\["old-violations"\].*KEYS:<key>.*url: https:..postern.a.workers.dev.*context: prod/,
  ],
  ['Workers, without a context', cloudflare, {}, /trial.*failClosedWithoutProof: true.*url: .t0ken/],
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

/** A new clone and an empty account of Cloudflare. `run` resolves to all that a deployment has printed. */
function newAccount() {
  fs.rmSync('examples', { recursive: true, force: true });
  onTestFinished(() => vi.resetAllMocks());
  const step = () => undefined;
  const cloud = cloudflare(step);
  return { ...cloud, run: () => runOnce(cloud, step, { context: 'prod' }) };
}

function fail() {
  throw new CommandFailed('a command');
}

const ALERT_40 = 'write EPROTO 00:error:0A000410:SSL routines:ssl3_read_bytes:sslv3 alert handshake failure';

it('a first deployment ends with what an outage does, and with the plan that it needs', async () => {
  expect(await newAccount().run()).toMatch(
    /by default refuses what a policy with `failurePolicy: Fail` would deny.*\nwarning: postern needs the Workers Paid plan.*\n$/,
  );
});

it('an existing project keeps its settings and its records, and is told where to look for both', async () => {
  const { state, run } = newAccount();
  await run();
  const settings = `${textOf('examples/postern.yaml')}prefilter: false\n`;
  fs.writeFileSync('examples/postern.yaml', settings);
  state.rules = [];

  expect(await run()).toMatch(/no lifecycle rule.*lifecycle add.*`postern status` says it for each cluster/s);
  expect([textOf('examples/postern.yaml'), state.rules]).toEqual([settings, []]);
});

it("the user's own rule for records stays the only one", async () => {
  const { state, run } = newAccount();
  Object.assign(state, { hasBucket: true, rules: ['prefix: violations/'] });
  await run();
  expect(state.rules).toEqual(['prefix: violations/']);
});

it.each([
  ['lifecycle list', () => new Error('code: 10000')],
  ['lifecycle add', fail],
])('a login that may not run `%s` gets a warning', async (command, refuse) => {
  const { state, commands, run } = newAccount();
  state.hasBucket = true;
  commands[command] = refuse;

  expect(await run()).toMatch(/warning: cannot .* for ever/);
  expect(state.rules).toEqual([]);
});

it.each([
  [10_089, 1],
  [10_021, 0],
])('after an upload that fails with %i, %i more is tried, without the dataset', async (code, retries) => {
  const { commands, run } = newAccount();
  const upload = commands['deploy --config'];
  const configs = [];
  commands['deploy --config'] = (command, env) => {
    const config = textOf(flag(command, '--config'));
    if (command.includes('--var')) configs.push(config);
    if (!config.includes('analytics_engine_datasets')) return upload(command, env);

    fs.writeFileSync(env.WRANGLER_OUTPUT_FILE_PATH, JSON.stringify({ type: 'command-failed', code }));
    fail();
  };

  expect(await run().catch(String)).toContain(retries ? 'deployed without metrics' : 'a command');
  expect(configs.slice(1)).toEqual(Array(retries).fill(expect.stringMatching(/\[vars\]\nPOSTERN_LOG_LEVEL/)));
  expect(fs.existsSync('wrangler.without-metrics.toml')).toBe(false);
});

it.each([false, true])("it waits for R2's certificate, and then says to wait (bucket: %s)", async (hasBucket) => {
  const { state, run } = newAccount();
  state.hasBucket = hasBucket;
  findStoreFailure.mockResolvedValue(ALERT_40);
  await expect(run()).rejects.toEqual(expect.any(NotReady));
  expect(findStoreFailure.mock.calls.length).toBeGreaterThan(60);

  findStoreFailure.mockResolvedValue(undefined).mockResolvedValueOnce(ALERT_40).mockResolvedValueOnce(ALERT_40);
  expect(await run()).toContain('waiting up to 5 minutes for the TLS certificate of R2');
});

it.each(['getaddrinfo ENOTFOUND postern.a.workers.dev', ALERT_40])('it waits for an address: %s', async (failure) => {
  const { commands, run } = newAccount();
  httpGet.mockResolvedValueOnce({ failure }).mockResolvedValueOnce({ failure });
  commands['postern sync'] = () => void expect(httpGet).toHaveBeenCalledTimes(3);
  expect(await run()).toContain('waiting up to 5 minutes for the DNS record');

  commands['postern sync'] = fail;
  await expect(run()).rejects.toEqual(expect.any(CommandFailed));
  httpGet.mockResolvedValue({ failure });
  await expect(run()).rejects.toEqual(expect.any(NotReady));
});

it('an address that only the clusters resolve is no failure', async () => {
  const { run } = newAccount();
  httpGet.mockResolvedValue({ failure: 'ENOTFOUND' });
  expect(await run()).toContain('warning: this machine finds no DNS record');
  expect(await run()).not.toContain('waiting');
});

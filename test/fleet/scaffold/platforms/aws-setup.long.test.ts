/** What deploy/setup/aws.sh checks before it changes something, with stand-ins for AWS and GitHub. */

import { generateKeyPairSync } from 'node:crypto';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { createSigningKey } from '#runtime/bundle';
import { awsCli, emptyAccount } from '../../../cluster/production/aws-cli.ts';
import { createGitHub } from '../../../cluster/production/github.ts';
import { bash, mustBash } from '../../../cluster/production/shell.ts';
import { startStandIns } from '../../../cluster/production/stand-ins.ts';
import { condaPrograms } from '../../../support/conda.ts';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const jq = await condaPrograms('jq=1.8.2');
const it = test.skipIf(!jq);

/** A repository whose default branch is `trunk`, with the project `production`. */
async function start() {
  const folder = temporaryFolder('setup');
  const clone = join(folder, 'clone');
  const [github, account] = [await createGitHub(folder, 'trunk'), emptyAccount('https://postern.test/')];
  const stop = await startStandIns(join(folder, 'bin'), jq, {
    gh: github.gh,
    aws: awsCli(account),
    npm: () => '',
    docker: () => '',
    async npx({ cwd }) {
      const { service, custom, provider } = parse(await readFile(join(cwd, 'serverless.yml'), 'utf8'));
      account.functions[`${service}-${provider.stage ?? 'dev'}-admission`] = { POSTERN_BUCKET: custom.bucket };
    },
  });
  onTestFinished(async () => {
    stop();
  });
  const env = { HOME: folder, PATH: `${join(folder, 'bin')}:${process.env.PATH}`, AWS_REGION: 'eu-west-1' };
  await mkdir(clone);
  await mustBash(`git init -q -b trunk; git remote add origin ${github.url}`, clone, env);
  const init = (name, bucket) => runPostern(['init', join(clone, name), '--gitops', `--store=s3://${bucket}`], { env });
  await init('production', 'one');
  const { settings, variables, secrets } = github;
  return {
    ...github,
    account,
    env,
    init,
    run: (line) => mustBash(line, clone, env),
    read: (path) => readFile(join(clone, path), 'utf8'),
    write: (path, text) => writeFile(join(clone, path), text),
    setUp: (flags = '', project = 'production') =>
      bash(`bash ${project}/postern/setup/aws.sh a:1 ${flags}`, clone, env),
    state: () => structuredClone({ settings, variables, secrets, account }),
  };
}

const ends = (code, text = '') => ({ code, out: expect.stringContaining(text) });

it('a stack whose creation has failed is replaced', async () => {
  const { account, setUp } = await start();
  account.stacks['postern-bucket-one'] = { StackStatus: 'ROLLBACK_COMPLETE' };

  expect(await setUp()).toMatchObject({ code: 0 });
  expect(account.stacks['postern-bucket-one']).toEqual({ Bucket: 'one', Prefix: '' });
});

it('the roles and the check of the account follow the stage of serverless.yml', async () => {
  const world = await start();
  await world.run("sed -i 's/^  name: aws$/&\\n  stage: live # ours/' production/serverless.yml");

  Object.assign(world.env, { AWS_ACCESS_KEY_ID: 'k111111111111', AWS_LIVE_PROFILE: 'p222222222222' });
  expect(await world.setUp()).toMatchObject(ends(2, 'but osls to 222222222222'));

  Object.assign(world.env, { AWS_LIVE_PROFILE: '', AWS_DEV_PROFILE: 'p222222222222' });
  expect(await world.setUp()).toMatchObject({ code: 0 });
  expect(world.account.stacks['postern-github-one']).toMatchObject({ FunctionStack: 'postern-live' });
});

it('the stage is that of the provider, and can be the default of a variable', async () => {
  const world = await start();
  const settings = await world.read('production/serverless.yml');
  const edited = settings
    .replace(/^custom:$/m, '$&\n  stage: other')
    .replace(/^ {2}name: aws$/m, (line) => `${line}\n  stage: \${opt:stage, 'live'}`);
  await world.write('production/serverless.yml', edited);

  expect(await world.setUp()).toMatchObject({ code: 0 });
  expect(world.account.stacks['postern-github-one']).toMatchObject({ FunctionStack: 'postern-live' });
});

it('for a key in KMS, the roles get its ARN, and GitHub gets no private key', async () => {
  const world = await start();
  await world.run('echo signingKey: awskms:///alias/postern >> production/postern.yaml');

  expect(await world.setUp()).toMatchObject({ code: 0 });
  expect(Object.keys(world.secrets.postern)).toEqual(['POSTERN_DEPLOY_KEY']);
  expect(Object.values(world.account.stacks)).toContainEqual(
    expect.objectContaining({ SigningKeyArn: 'arn:aws:kms:eu-west-1:123456789012:key/1' }),
  );
});

it('by itself, github.sh sets up the repository and nothing in a cloud', async () => {
  const world = await start();
  const { account } = world.state();

  await world.run('echo image: a:1 >> production/postern.yaml; bash production/postern/setup/github.sh');

  expect(Object.keys(world.secrets.postern)).toEqual(['POSTERN_DEPLOY_KEY', 'POSTERN_SIGNING_KEY']);
  expect(world.settings.rulesets).toMatchObject([{ name: 'postern-manifests' }]);
  expect(world.account).toEqual(account);
});
const set =
  (fields) =>
  ({ settings }) =>
    Object.assign(settings, fields);
const has =
  (fields) =>
  ({ account }) =>
    Object.assign(account, fields);
const WRITING_KEY = { id: 7, title: 'flux of prod', read_only: false };

it.each([
  ['the default branch is not protected', set({ rules: ['deletion'] }), 'trunk is not protected'],
  ['its classic protection lets everybody push', set({ rules: [], protection: {} }), 'trunk is not protected'],
  [
    'the workflow is for another branch',
    set({ defaultBranch: 'master' }),
    'syncs trunk, but the default branch is master',
  ],
  [
    "a cluster's Flux has a deploy key that may write",
    set({ deployKeys: [WRITING_KEY] }),
    'all clusters: flux of prod',
  ],
  ['the organization forbids deploy keys', set({ allowsDeployKeys: false }), 'use --app'],
  ['the plan has no rulesets', set({ rulesets: null }), 'paid plan'],
  [
    'the ruleset is switched off',
    set({ rulesets: [{ name: 'postern-manifests', enforcement: 'disabled' }] }),
    'does not limit',
  ],
  ['the environment is open', set({ environments: { postern: null } }), 'open to other branches'],
  ['the environment has a further branch', set({ environments: { postern: ['trunk', 'fix/*'] } }), 'jobs of fix/*'],
  ['the region has no function URLs', has({ lacksUrls: true }), 'eu-west-1 has no Lambda function URLs'],
  ...[
    { AWS_PROFILE: 'p222222222222' },
    { AWS_DEV_PROFILE: 'p222222222222' },
    { AWS_DEV_ACCESS_KEY_ID: 'k222222222222', AWS_DEV_SECRET_ACCESS_KEY: 's' },
  ].map((variables) => [
    `${Object.keys(variables)[0]} takes osls to another account`,
    ({ env }) => Object.assign(env, { AWS_ACCESS_KEY_ID: 'k111111111111', ...variables }),
    'account 111111111111, but osls to 222222222222',
  ]),
  ['the region is none', ({ env }) => Object.assign(env, { AWS_REGION: 'None' }), 'region is not valid'],
  [
    'the signing key is of another project',
    async ({ write }) => write('production/.postern/signing-key.pem', await createSigningKey()),
    'none of the "publicKeys"',
  ],
  [
    'another project has the same store',
    // `init` itself refuses that store.
    async ({ init, run }) => {
      await init('staging', 'two');
      await run("sed -i 's#s3://two#s3://one#' staging/postern.yaml");
    },
    'staging/postern.yaml has the same store',
  ],
  [
    'another project has the variables',
    ({ variables }) => Object.assign(variables, { POSTERN_AWS_WRITE_ROLE: 'other' }),
    'names the role other',
  ],
  [
    'another project has the function',
    has({ functions: { 'postern-dev-admission': { POSTERN_BUCKET: 'one', POSTERN_PREFIX: 'other' } } }),
    'serves the store s3://one/other',
  ],
  [
    'another repository has the roles',
    has({ stacks: { 'postern-github-one': { Repository: 'org/other' } } }),
    'Repository=org/other',
  ],
])('nothing is made if %s', async (_, change, reason) => {
  const world = await start();
  await change(world);
  const before = world.state();
  expect(await world.setUp()).toEqual(ends(2, reason));
  expect(world.state()).toEqual(before);
});

it('a second project is set up in the same repository, and a copy of the first is not', async () => {
  const world = await start();
  set({ rules: [], protection: { required_pull_request_reviews: {} } })(world);
  expect(await world.setUp()).toEqual({ code: 0, out: expect.not.stringContaining('warning') });
  const { variables, secrets, account } = world.state();
  await world.init('staging', 'two');
  expect(await world.setUp('', 'staging')).toEqual(ends(0));
  expect(world.state()).toMatchObject({ variables, secrets, account });

  const text = await world.read('.github/workflows/policies-staging.yml');
  const { environment } = parse(text).jobs.sync;
  expect(world.settings.environments).toEqual({ postern: ['trunk'], [environment]: ['trunk'] });
  expect(world.account.stacks['postern-github-two']).toMatchObject({ Environment: environment, Branch: 'trunk' });
  const added = Object.keys(world.variables).filter((name) => !(name in variables));
  expect(new Set(text.match(/(?<=vars\.)\w+AWS\w+/g))).toEqual(new Set(added));
  expect(world.settings.rulesets.map(({ name }) => name)).toEqual(['postern-manifests', 'staging-postern-manifests']);

  await world.run('cp -r production copy');
  expect(await world.setUp('', 'copy')).toEqual(ends(2, 'runs for the project in ./production'));
});

it('an accepted risk is named by each run, until an App takes the place of the deploy key', async () => {
  const world = await start();
  set({ deployKeys: [WRITING_KEY] })(world);
  for (const flags of ['--accept-risks', ''])
    expect(await world.setUp(flags)).toEqual(ends(0, 'warning: these deploy keys'));
  expect(await world.setUp('--app 42 production/.postern/signing-key.pem')).toEqual(
    ends(2, 'not the private key of an App'),
  );
  const key = generateKeyPairSync('rsa', { modulusLength: 1024 }).privateKey.export({ type: 'pkcs1', format: 'pem' });
  await world.write('app.pem', key);
  set({ allowsDeployKeys: false })(world);
  for (const flags of ['--app 42 app.pem', ''])
    expect(await world.setUp(flags)).toEqual({ code: 0, out: expect.not.stringContaining('warning') });
  expect(world.settings).toMatchObject({
    deployKeys: [WRITING_KEY],
    rulesets: [{ bypass_actors: [{ actor_type: 'Integration', actor_id: 42 }] }],
  });
  expect(world.secrets.postern).toEqual({ POSTERN_SIGNING_KEY: expect.any(String), POSTERN_APP_KEY: key.trim() });
});

it('an empty repository gets a warning, and the branch of its first push', async () => {
  const world = await start();
  set({ isEmpty: true, defaultBranch: 'main' })(world);
  expect(await world.setUp()).toEqual(ends(0, 'require pull requests for trunk'));
  expect(world.settings.environments).toEqual({ postern: ['trunk'] });
});

it('with --terraform it makes no stack, and stores only roles and a URL that exist', async () => {
  const world = await start();
  expect(await world.setUp('--terraform')).toEqual(ends(2, 'first apply the module'));
  world.account.roles.push('postern-dev-eu-west-1-WriteRole');
  expect(await world.setUp('--terraform')).toEqual(ends(2, 'ReadRole is not valid'));
  world.account.roles.push('postern-dev-eu-west-1-ReadRole');
  world.account.url = 'None';
  expect(await world.setUp()).toEqual(ends(2, 'URL of the function is not valid'));
  world.account.url = 'https://postern.test/';
  expect(await world.setUp()).toEqual(ends(0, 'is at https://postern.test\n'));
  expect([world.account.stacks, world.account.hasProvider]).toEqual([{}, false]);
  expect(parse(await world.read('production/serverless.yml')).functions.admission).toHaveProperty('role');
});

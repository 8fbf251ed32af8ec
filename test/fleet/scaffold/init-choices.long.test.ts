/** The store, the platform and the CI system of a new project. */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { parse } from 'yaml';
import { loadProject } from '#fleet/project';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

let root = '';
beforeEach(() => {
  root = temporaryFolder('choices');
  shell('git init -qb main');
});

const { PATH } = process.env;
const PRIVATE = '--url=https://postern.internal';
const read = (path) => fs.readFileSync(join(root, path), 'utf8');
const shell = (line, env) =>
  String(
    execFileSync('bash', ['--norc', '-ec', line], { cwd: root, env: { PATH, TMPDIR: root, ...env }, stdio: 'pipe' }),
  );

const init = (flags, folder = 'admission') =>
  runPostern(['init', join(root, folder), ...flags.split(' ')], {
    env: { PATH, CLOUDSDK_CORE_PROJECT: 'shop', CLOUDSDK_RUN_REGION: 'europe-west1' },
  });

it.each([
  ['--store=gs://bundles --ci=gitlab', 'service.yaml'],
  [`--store=gs://bundles --platform=node ${PRIVATE}`, 'values.yaml'],
  [`--store=azblob://account/bundles ${PRIVATE}`, 'values.yaml'],
  [`--store=s3://bundles --platform=node --ci=gitlab ${PRIVATE}`, 'values.yaml'],
  [`--store=s3://bundles ${PRIVATE}`, 'serverless.yml'],
  ['--store=r2://abc/bundles --ci=gitlab', 'wrangler.toml'],
])('--gitops %s writes %s, and an upgrade finds nothing to change', async (flags, file) => {
  expect((await init(`--gitops ${flags}`)).out).toContain('postern join');

  expect(read(`admission/${file}`)).toContain('ed25519:');
  expect(await init('--upgrade')).toEqual({
    code: 0,
    out: expect.stringMatching(/^\S+ is of this version.*\n$/),
    err: '',
  });
});

it.each([
  ['--store=azblob://account/bundles', 'needs the --url'],
  ['--store=s3://bundles --platform=cloud-run', 'needs --store gs://'],
  ['--store=s3://bundles --gitops --url=https://postern.postern.svc', 'give --platform node'],
])('%s is refused before anything is written', async (flags, reason) => {
  expect(await init(flags)).toMatchObject({ code: 2, err: expect.stringContaining(reason) });
  expect(fs.readdirSync(root)).toEqual(['.git']);
});

it.each([
  ['git@gitlab.com:team/github.git', ['.gitlab', '.gitlab-ci.yml']],
  ['https://gitlab:secret@github.com/gitlab/fleet', ['.github']],
])('the remote %s gets %j', async (remote, files) => {
  shell(`git remote add origin ${remote}`);
  await init('--gitops --store=s3://bundles');

  expect(fs.readdirSync(root)).toEqual(['.git', ...files, '.pre-commit-hooks.yaml', 'admission']);
});

it('a second project on GitLab needs its own store, and gets its own jobs and variables', async () => {
  await init('--gitops --ci=gitlab --store=gs://bundles');
  expect((await init('--gitops --store=gs://bundles', 'eu/staging')).err).toContain('has the store');

  expect((await init('--gitops --store=gs://other', 'eu/staging')).out).toContain(
    'add `- local: .gitlab/policies-staging.yml`',
  );
  expect(read('.gitlab/policies-staging.yml')).not.toMatch(/\$POSTERN_(?!STAGING)|^\.?postern/m);
});

it.each([
  ['', 'all'],
  [` ${PRIVATE}`, 'internal'],
])("with `%s`, Cloud Run has the ingress %s, and follows the project's image", async (url, ingress) => {
  await init(`--gitops --store=gs://bundles/fleet${url}`);
  shell('echo image: mirror/postern:2 >> admission/postern.yaml');
  await init('--upgrade');

  const { metadata, spec } = parse(read('admission/service.yaml'));
  const [{ image, env }] = spec.template.spec.containers;
  const { store, publicKeys } = await loadProject(join(root, 'admission'));
  expect([metadata.annotations['run.googleapis.com/ingress'], image]).toEqual([ingress, 'mirror/postern:2']);
  expect(env).toContainEqual({ name: 'POSTERN_STORE', value: store });
  expect(env).toContainEqual({ name: 'POSTERN_PUBLIC_KEYS', value: publicKeys[0] });
  expect(read('admission/service.yaml')).not.toContain('<');
});

it('on Google Cloud, a job signs in with its token, and only a deployment acts as a service account', async () => {
  await init('--store=gs://bundles --name=dev');
  const variables = {
    POSTERN_ID_TOKEN: 'jwt',
    POSTERN_DEV_GOOGLE_PROJECT: 'shop',
    POSTERN_DEV_GOOGLE_PROVIDER: 'projects/1',
  };
  const signIn = (role, env = variables) =>
    JSON.parse(shell(`cd admission; source postern/ci/sign-in.sh ${role}; cat $GOOGLE_APPLICATION_CREDENTIALS`, env));

  const credentials = signIn('READ');

  expect(credentials.audience).toBe('//iam.googleapis.com/projects/1');
  expect(fs.readFileSync(credentials.credential_source.file, 'utf8')).toBe('jwt');
  expect(credentials).not.toHaveProperty('service_account_impersonation_url');
  expect(signIn('DEPLOY').service_account_impersonation_url).toContain('/dev-postern-deploy@shop.iam');
  expect(() => signIn('READ', {})).toThrow('set the variable POSTERN_DEV_GOOGLE_PROJECT');
});

it('on Azure, the Pods have the label of Workload ID, and a job gets the identity of its role', async () => {
  await init(`--gitops --store=azblob://account/bundles ${PRIVATE}`);
  const variables = { POSTERN_ID_TOKEN: 'jwt', POSTERN_AZURE_TENANT: 'tenant', POSTERN_AZURE_READ_CLIENT: 'reader' };
  const print = 'echo -n $AZURE_TENANT_ID $AZURE_CLIENT_ID $(< $AZURE_FEDERATED_TOKEN_FILE)';

  expect(parse(read('admission/values.yaml')).podLabels).toEqual({ 'azure.workload.identity/use': 'true' });
  expect(shell(`cd admission; source postern/ci/sign-in.sh READ; ${print}`, variables)).toBe('tenant reader jwt');
});

it("a new project gets a newer wrangler than postern's own, which must run on Node 20", async () => {
  await init('--store=r2://abc/bundles');

  const [given, own] = [read('admission/package.json'), fs.readFileSync('package.json')].map(
    (text) => JSON.parse(text).devDependencies.wrangler,
  );
  expect(given.localeCompare(own, 'en', { numeric: true })).toBe(1);
});

/** The checks of `npm run deploy`, in dry runs with fixed replies. test/cluster/platforms/from-clone.cluster.ts runs the real tools. */
import { expect, it, vi } from 'vitest';
import { createSigningKey, readSigningKey, signedStore } from '#runtime/bundle';
import { fileStore } from '#runtime/store/fs.ts';
import { findStoreFailure, httpGet } from '../../../scripts/deploy/network.ts';
import { requireOwnBucket } from '../../../scripts/deploy/project.ts';
import { openShell } from '../../../scripts/deploy/shell.ts';
import { deploy } from '../../../scripts/deploy/steps.ts';
import { testIo } from '../../support/fake-io.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

vi.mock('../../../scripts/deploy/network.ts');

const answer = (value) => ({ isOk: true, out: typeof value === 'string' ? value : JSON.stringify(value), errors: '' });
const failure = (errors) => ({ isOk: false, out: '', errors });

/** By a part of the command. Both accounts are empty. */
const REPLIES = {
  whoami: answer({ accounts: [{ id: 'a1' }] }),
  'auth token': answer({ token: 't0ken' }),
  'status --config wrangler.toml': failure('[code: 10007]'),
  'status --config wrangler.store.toml': failure('[code: 10007]'),
  'bucket info': failure('[code: 10006]'),
  'text --profile other': answer('456\tarn:other'),
  'text --profile colleague': answer('123\tarn:colleague'),
  'get-caller-identity': answer('123\tarn:me'),
  'get-account-settings': answer('1000'),
  'get-function': failure('(ResourceNotFoundException)'),
  'head-bucket': failure('(404)'),
  'list-stack-resources': failure('does not exist'),
  'describe-stacks': failure('does not exist'),
};
const pem = await createSigningKey();
const signer = await readSigningKey(pem);
const ENV = {
  AWS_REGION: 'eu-west-1',
  POSTERN_STORE_ACCESS_KEY_ID: 'a',
  POSTERN_STORE_SECRET_ACCESS_KEY: 'b',
  POSTERN_SIGNING_KEY: pem,
};
const KEYS = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' };
const lambdaWith = (variables) => ({ isLambda: true, env: { AWS_REGION: 'eu-west-1', ...variables } });
const apiReply = (body) => ({ text: JSON.stringify(body) });
const HAS_SUBDOMAIN = apiReply({ result: { subdomain: 'acme' } });
const MFA_ROLE = { 'role_arn --profile mfa': answer('arn'), 'mfa_serial --profile mfa': answer('arn') };
const PROJECT = {
  store: 'r2://a1/postern-bundles',
  publicKeys: [signer.publicKey],
  signingKey: 'gone.pem',
  clusters: {},
};
const LAMBDA = { isLambda: true };

/** `http` is the result of each call of Cloudflare's API, and `storeFailure` that of R2. The key `other` is of the account 456. */
async function dryRun(replies, { env = ENV, http = HAS_SUBDOMAIN, storeFailure, ...request } = {}) {
  httpGet.mockResolvedValue(http);
  findStoreFailure.mockResolvedValue(storeFailure);

  const io = testIo('', env);
  const ask = (command, variables) => {
    if (variables?.AWS_ACCESS_KEY_ID === 'other') return answer('456\tarn:other');
    const rows = Object.entries({ ...replies, ...REPLIES, ...replies });
    return rows.find(([part]) => command.join(' ').includes(part))?.[1] ?? answer('');
  };
  const shell = { ...openShell(io, true), ask, read: (command) => ask(command).out };

  const refusal = await deploy({ context: 'prod', policies: [], ...request }, shell, io).catch(
    ({ message }) => message,
  );
  return { refusal, changes: io.output().match(/(?<=^would run: ).*/gm) ?? [], said: io.output() + io.errors() };
}

const worker = (config, binding) => ({
  [`status --config ${config}`]: answer({ versions: [{ version_id: 'v' }] }),
  'versions view': answer({ resources: { bindings: [binding] } }),
});

const lambdaTrusting = (POSTERN_PUBLIC_KEYS) => ({
  'get-function': answer({
    Configuration: { Environment: { Variables: { POSTERN_PUBLIC_KEYS, POSTERN_BUCKET: 'b' } } },
  }),
});

it.each([
  ['Worker', worker('wrangler.toml', { name: 'BUNDLES' }), {}, /wrangler deploy .*POSTERN_PUBLIC_KEYS:/],
  ['Lambda', lambdaTrusting(''), LAMBDA, /osls deploy/],
])('repairs a %s that has no key', { timeout: 60_000 }, async (_, replies, request, command) => {
  expect((await dryRun(replies, request)).changes).toContainEqual(expect.stringMatching(command));
});

it.each([
  [
    'all that Cloudflare needs',
    { whoami: failure(''), kubectl: failure('') },
    { env: {} },
    /login.*\n- an R2 token.*\n- kubectl/,
  ],
  ['all that AWS needs', { 'get-caller-identity': failure('') }, { ...LAMBDA, env: {} }, /login.*\n- the region/],
  [
    'all that a new account of Cloudflare lacks',
    { 'bucket info': failure('[code: 10042]') },
    { env: {}, http: apiReply({ errors: [{ code: 10_007 }] }) },
    /- a subdomain of workers.dev.*\n- R2: enable.*\n- an R2 token/,
  ],
  ['a wrong R2 token', {}, { storeFailure: 'the request to S3 failed (401 Unauthorized)' }, /R2 refuses the present/],
  [
    'no network to Cloudflare',
    { whoami: failure('') },
    { http: { failure: 'ENOTFOUND' } },
    /needs:\n- a connection to https:..api.cloudflare.com.*\(ENOTFOUND\)$/,
  ],
  [
    'no network to AWS',
    { 'get-caller-identity': failure('Could not connect to the endpoint URL') },
    LAMBDA,
    /needs:\n- a connection to AWS.*$/,
  ],
  [
    'a region without function URLs',
    { 'get-function-url-config': failure('Unable to determine service/operation name to be authorized') },
    LAMBDA,
    /function URLs, which eu-west-1 lacks/,
  ],
  ...[
    { ...KEYS, AWS_PROFILE: 'other' },
    { AWS_DEFAULT_PROFILE: 'mine', AWS_PROFILE: 'other' },
    { AWS_DEV_PROFILE: 'other' },
    { AWS_DEV_SECRET_ACCESS_KEY: 's', AWS_DEV_ACCESS_KEY_ID: 'other' },
    { POSTERN_STORE_SECRET_ACCESS_KEY: 's', POSTERN_STORE_ACCESS_KEY_ID: 'other' },
  ].map((variables) => {
    const name = Object.keys(variables).at(-1);
    return [`a second AWS account in ${name}`, {}, lambdaWith(variables), new RegExp(`123, and ${name} is for 456`)];
  }),
  [
    'an expired login that only osls would use',
    { 'text --profile old': failure('expired') },
    lambdaWith({ AWS_DEV_PROFILE: 'old' }),
    /a login for AWS_DEV_PROFILE/,
  ],
  ['a profile with MFA', MFA_ROLE, lambdaWith({ AWS_PROFILE: 'mfa' }), /export-credentials --profile mfa/],
  [
    'a profile whose source has MFA',
    { ...MFA_ROLE, 'role_arn --profile default': answer('arn'), 'source_profile --profile default': answer('mfa') },
    lambdaWith({}),
    /export-credentials --profile default/,
  ],
  ['two accounts', { whoami: answer({ accounts: [{ id: 'a1' }, { id: 'a2' }] }) }, {}, /CLOUDFLARE_ACCOUNT_ID.*a1.*a2/],
  ['a lost key', {}, { project: PROJECT, env: { ...ENV, POSTERN_SIGNING_KEY: '' } }, /restore gone.pem/],
  ['another cloud', {}, { ...LAMBDA, project: PROJECT }, /is for r2:/],
  [
    "another's Worker",
    worker('wrangler.toml', { name: 'POSTERN_PUBLIC_KEYS', text: 'a' }),
    { project: PROJECT },
    /Worker postern exists/,
  ],
  [
    "another's store Worker",
    worker('wrangler.store.toml', { name: 'BUNDLES', bucket_name: 'a' }),
    {},
    /Worker postern-store exists/,
  ],
  [
    'a Worker that it cannot read',
    { 'status --config wrangler.toml': failure('[code: 10000]') },
    {},
    /failed: .*10000/,
  ],
  [
    'a Worker whose key is a secret',
    worker('wrangler.toml', { name: 'POSTERN_PUBLIC_KEYS', type: 'secret_text' }),
    { project: PROJECT },
    /its key is a secret/,
  ],
  ['a Worker that is no postern', worker('wrangler.toml', { name: 'DATABASE' }), {}, /Worker postern exists/],
  ["a Lambda with another's key", lambdaTrusting('a'), LAMBDA, /stack postern-dev exists/],
  ["another's Lambda", { 'get-function': answer({}) }, LAMBDA, /stack postern-dev exists/],
  [
    "another's stack",
    { 'list-stack-resources': answer({ StackResourceSummaries: [{ ResourceType: 'AWS::Lambda::Function' }] }) },
    LAMBDA,
    /stack postern-dev exists/,
  ],
  ["another account's bucket", { 'head-bucket': failure('(403)') }, LAMBDA, /failed: \(403\)/],
  ['a bucket in another region', { 'head-bucket': answer({ BucketRegion: 'us-east-1' }) }, LAMBDA, /is in us-east-1/],
])('stops before any change, and names %s', { timeout: 60_000 }, async (_, replies, request, text) => {
  expect(await dryRun(replies, request)).toMatchObject({ refusal: expect.stringMatching(text), changes: [] });
});

it.each([
  ['the account of AWS', {}, LAMBDA, /deploying to the AWS account 123, in eu-west-1\n.*could not check.*would run/s],
  ['a low quota', { 'get-account-settings': answer('10') }, LAMBDA, /warning: .*only 10 instances/],
  ['a quota that it may not read', { 'get-account-settings': failure('AccessDenied') }, LAMBDA, /^- Lambda's quota/m],
  ['no URL that it may not read', { 'get-function-url-config': failure('AccessDenied') }, LAMBDA, /deploying to/],
  ['two identities of one account', {}, lambdaWith({ ...KEYS, AWS_PROFILE: 'colleague' }), /arn:me .* arn:colleague/],
  ['the profile for the SDK', {}, lambdaWith({ AWS_DEFAULT_PROFILE: 'mine' }), /export .?AWS_PROFILE=mine/],
  ['no profile that keys override', MFA_ROLE, lambdaWith({ ...KEYS, AWS_DEFAULT_PROFILE: 'mfa' }), /account 123/],
  ['the plan of Cloudflare', {}, {}, /account a1\n.*could not check:\n- the Workers Paid plan\n/],
  ['a subdomain that it may not read', {}, { http: apiReply({ errors: [{ code: 10_000 }] }) }, /^- a subdomain/m],
  ['a subdomain behind a page of a proxy', {}, { http: { text: '<html>' } }, /^- a subdomain/m],
  ['no token that is limited to a bucket', {}, { storeFailure: '(403 AccessDenied)' }, /deploying to/],
])('goes on, and names %s', async (_, replies, request, text) => {
  const { refusal, said } = await dryRun(replies, request);
  expect(refusal).toBeUndefined();
  expect(said).toMatch(text);
  expect(said).not.toMatch(/t0ken|secret/);
});

it.each([
  [{}, {}, { authorization: 'Bearer t0ken' }],
  [{}, { CLOUDFLARE_API_TOKEN: 'own' }, { authorization: 'Bearer own' }],
  [{ 'auth token': answer({ key: 'k', email: 'e' }) }, {}, { 'x-auth-key': 'k', 'x-auth-email': 'e' }],
])("asks for the subdomain with wrangler's login (%#)", async (replies, variables, headers) => {
  await dryRun(replies, { env: { ...ENV, ...variables } });
  expect(httpGet).toHaveBeenLastCalledWith(
    'https://api.cloudflare.com/client/v4/accounts/a1/workers/subdomain',
    headers,
  );
});

it('deletes a stack whose creation has failed, and deploys it again', async () => {
  const { changes } = await dryRun(
    { 'describe-stacks': answer({ Stacks: [{ StackStatus: 'ROLLBACK_COMPLETE' }] }) },
    LAMBDA,
  );
  expect(changes.map((command) => command.split(' ')[2])).toEqual([
    'delete-stack',
    'wait',
    'deploy',
    'delete-stack',
    'wait',
    'deploy',
    'sync',
  ]);
});

const { publicKey: otherKey } = await readSigningKey(await createSigningKey());

it.each([
  ['channels/stable.json', [signer.publicKey], 'own'],
  ['channels/stable.json', [otherKey], 'another project'],
  ['channels/stable.json', [], 'another project'],
  ['bundles/conditional-writes', [signer.publicKey], 'own'],
  ['photos/cat.png', [signer.publicKey], 'another project'],
])('the owner of a bucket with %s (%#)', async (key, publicKeys, owner) => {
  const folder = temporaryFolder('deploy');
  await signedStore(fileStore(folder), { trusted: [signer.publicKey], signer }).putIfAbsent(key, Buffer.from('{}'));

  expect(await requireOwnBucket(folder, publicKeys, {}).then(() => 'own', String)).toContain(owner);
});

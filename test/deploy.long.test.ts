/** The checks of `npm run deploy`, in dry runs with fixed replies. test/cluster/platforms/from-clone.cluster.ts runs the real tools. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createSigningKey, readSigningKey, signedStore } from '#runtime/bundle';
import { fileStore } from '#runtime/store/fs.ts';
import { requireOwnBucket } from '../scripts/deploy/project.ts';
import { openShell } from '../scripts/deploy/shell.ts';
import { deploy } from '../scripts/deploy/steps.ts';
import { testIo } from './support/fake-io.ts';

const answer = (value) => ({ isOk: true, out: typeof value === 'string' ? value : JSON.stringify(value), errors: '' });
const failure = (errors) => ({ isOk: false, out: '', errors });

/** By a part of the command. Both accounts are empty. */
const REPLIES = {
  whoami: answer({ accounts: [{ id: 'a1' }] }),
  'status --config wrangler.toml': failure('[code: 10007]'),
  'status --config wrangler.store.toml': failure('[code: 10007]'),
  'bucket info': failure('[code: 10006]'),
  'get-caller-identity': answer('123'),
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
const PROJECT = {
  store: 'r2://a1/postern-bundles',
  publicKeys: [signer.publicKey],
  signingKey: 'gone.pem',
  clusters: {},
};
const LAMBDA = { isLambda: true };

async function dryRun(replies, { env = ENV, ...request } = {}) {
  const io = testIo('', env);
  const ask = (command) =>
    Object.entries({ ...REPLIES, ...replies }).find(([part]) => command.join(' ').includes(part))?.[1] ?? answer('');
  const shell = { ...openShell(io, true), ask, read: (command) => ask(command).out };

  const refusal = await deploy({ context: 'prod', policies: [], ...request }, shell, io).catch(
    ({ message }) => message,
  );
  return { refusal, changes: io.output().match(/(?<=^would run: ).*/gm) ?? [] };
}

const worker = (config, binding) => ({
  [`status --config ${config}`]: answer({ versions: [{ version_id: 'v' }] }),
  'versions view': answer({ resources: { bindings: [binding] } }),
});

it.each([
  [
    'all that Cloudflare needs',
    { whoami: failure(''), kubectl: failure('') },
    { env: {} },
    /login.*\n- an R2 token.*\n- kubectl/,
  ],
  ['all that AWS needs', { 'get-caller-identity': failure('') }, { ...LAMBDA, env: {} }, /login.*\n- the region/],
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
  expect(await dryRun(replies, request)).toEqual({ refusal: expect.stringMatching(text), changes: [] });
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
  const folder = await mkdtemp(join(tmpdir(), 'postern-deploy-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await signedStore(fileStore(folder), { trusted: [signer.publicKey], signer }).putIfAbsent(key, Buffer.from('{}'));

  expect(await requireOwnBucket(folder, publicKeys, {}).then(() => 'own', String)).toContain(owner);
});

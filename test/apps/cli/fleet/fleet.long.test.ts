/** The verbs for a fleet, in the folder that `postern init` makes. */
import { mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { createSigningKey, readSigningKey } from '#runtime/bundle';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

let folder = '';
let project = '';
const at = (...names: readonly string[]): string => join(project, ...names);

const run = (...args: readonly string[]) => runPostern([...args, '--project', project]);
const init = async (name: string, ...flags: readonly string[]): Promise<number> =>
  (await runPostern(['init', join(folder, name), ...flags])).code;

const policy = (name: string): string => `apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: ${name}}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE"], resources: ["pods"]}]
  validations: [{expression: "object.metadata.name != '${name}'"}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: ${name}}
spec: {policyName: ${name}, validationActions: [Deny]}
`;
const write = (name: string): Promise<void> => writeFile(at('policies', `${name}.yaml`), policy(name));

beforeEach(async () => {
  folder = temporaryFolder('fleet');
  project = join(folder, 'fleet');
  await init('fleet');
});

it('publish stops before it publishes what was rolled back, but not for a shadow or for another change', async () => {
  const publish = (...flags) => run('publish', '--allow-any-loss', ...flags);
  const STOP = { code: 2, err: expect.stringMatching(/stable has rolled back .*Policy harmful.*--republish/) };
  await publish();
  await write('harmful');
  expect((await publish()).err).not.toContain('warning');
  await run('rollback');

  expect((await publish('--dry-run', '--shadow')).code).toBe(0);
  expect(await publish('--dry-run', '--percent=10')).toMatchObject(STOP);
  await rm(at('policies/harmful.yaml'));
  await write('other');
  expect((await publish()).code).toBe(0);

  await write('harmful');
  expect(await publish()).toMatchObject(STOP);
  expect([(await publish('--republish')).code, (await publish()).code]).toEqual([0, 0]);
});

describe('init', () => {
  it('makes a project whose secrets only the user can read, and never overwrites one', async () => {
    expect((await readdir(project)).sort()).toEqual([
      '.gitattributes',
      '.githooks',
      '.github',
      '.gitignore',
      '.postern',
      '.pre-commit-hooks.yaml',
      'policies',
      'postern',
      'postern.yaml',
    ]);
    for (const secret of await readdir(at('.postern'))) {
      expect((await stat(at('.postern', secret))).mode & 0o777).toBe(0o600);
    }
    const before = await readFile(at('postern.yaml'), 'utf8');
    expect(await init('fleet')).toBe(2);
    expect(await readFile(at('postern.yaml'), 'utf8')).toBe(before);
  });

  it.each([
    ['r2://0123456789abcdef/bundles', 'wrangler.toml', /^service = "postern-store"$/m, 'worker'],
    ['s3://bundles/prod', 'serverless.yml', /^ {4}POSTERN_PREFIX: "prod"$/m, 'lambda'],
  ])('with %s there is a %s', async (store, file, expected, built) => {
    await init('cloud', '--store', store);
    const text = await readFile(join(folder, 'cloud', file), 'utf8');
    expect(text).toMatch(expected);
    expect(text).toMatch(/POSTERN_PUBLIC_KEYS\W+ed25519:/);
    expect(text).toMatch(/POSTERN_STATUS_TOKENS\W+sha256-/);
    expect(text).not.toContain('dist/');
    expect(await readdir(join(folder, 'cloud', 'postern', built))).toEqual([
      ...(built === 'lambda' ? ['ecr.mjs'] : []),
      'index.mjs',
      ...(built === 'lambda' ? ['sdk-extras.mjs'] : []),
      'sigstore.mjs',
    ]);
  });

  it('brings a newer postern into a project, and keeps its reserve', async () => {
    await init('cloud', '--store', 's3://bundles');
    const inCloud = (name: string): string => join(folder, 'cloud', 'postern', name);
    const before = await readFile(inCloud('postern.mjs'), 'utf8');
    for (const name of ['postern.mjs', 'lambda/reserve.local.mjs']) await writeFile(inCloud(name), 'old');
    expect(await init('cloud', '--upgrade')).toBe(0);
    expect(await readFile(inCloud('postern.mjs'), 'utf8')).toBe(before);
    expect(await readFile(inCloud('lambda/reserve.local.mjs'), 'utf8')).toBe('old');
  });

  it('behind a Service of a cluster it has a certificate', async () => {
    await init('cloud', '--store', 's3://bundles', '--url', 'https://postern.postern.svc');
    expect(await readFile(join(folder, 'cloud', 'postern.yaml'), 'utf8')).toMatch(
      /^certificate: \.postern\/tls\.crt$/m,
    );
    expect(await readFile(join(folder, 'cloud', '.postern', 'tls.crt'), 'utf8')).toContain('BEGIN CERTIFICATE');
  });

  it('for Cloudflare there is also a Worker that only violations can be written through', async () => {
    await init('cloud', '--store', 'r2://0123456789abcdef/bundles');
    const text = await readFile(join(folder, 'cloud', 'wrangler.store.toml'), 'utf8');
    expect(text).toMatch(/^bucket_name = "bundles"$/m);
    const [, main = ''] = /^main = "(.*)"$/m.exec(text) ?? [];
    expect(await readFile(join(folder, 'cloud', main), 'utf8')).toContain('violations/');
  });
});

it.each([
  ['test', '12 passed, 0 failed'],
  ['lint', 'nothing to report'],
  ['compile', '1 policy'],
])('`postern %s` without a path takes the policies of the project', async (verb, text) => {
  const { code, out } = await run(verb);
  expect(out).toContain(text);
  expect(code).toBe(0);
});

describe('a channel', () => {
  it('is published, changed and rolled back; a second rollback goes one further', async () => {
    await run('publish');
    await write('one');
    expect((await run('publish')).out).toContain('+ ValidatingAdmissionPolicy one: + Deny binding one\n');
    await write('two');
    await run('publish');
    const digest = async (): Promise<string> => /^\d+ .*(sha256-\w+)/m.exec((await run('history')).out)?.[1] ?? '';
    const digests = (await run('history')).out.match(/sha256-\w+/g) ?? [];
    expect(digests).toHaveLength(3);
    expect((await run('rollback')).out).toContain('this is revision 4');
    expect(await digest()).toBe(digests[1]);
    await run('rollback', 'stable');
    expect(await digest()).toBe(digests[2]);
    expect(await run('rollback')).toMatchObject({ code: 2, err: expect.stringContaining('no earlier bundle') });
    await run('rollback', '--to', '3');
    expect(await digest()).toBe(digests[0]);
  });

  it('goes back to the bundle before a candidate that was promoted, and the candidate does not come back', async () => {
    await run('publish');
    await write('one');
    await run('publish', '--percent', '10');
    await run('promote', 'stable');
    expect((await run('rollback')).out).toContain('stable has the bundle of revision 2 again');
    expect((await run('status')).out).not.toMatch(/candidate/);
    expect((await run('inspect', '--channel', 'stable')).out).not.toContain('one  Val');
    expect(await run('rollback')).toMatchObject({ code: 2, err: expect.stringContaining('no earlier bundle') });
  });

  it('gets the signature of a new key, although its policies stay', async () => {
    await run('publish');
    const key = await createSigningKey();
    const { publicKey } = await readSigningKey(key);
    const file = await readFile(at('postern.yaml'), 'utf8');
    const [old = ''] = /ed25519:[\w-]+/.exec(file) ?? [];
    await writeFile(at('postern.yaml'), file.replace(old, `${old}\n- ${publicKey}`));
    await writeFile(at('.postern', 'signing-key.pem'), key);
    expect((await run('publish')).out).toContain('stable is at revision 2');
    expect((await run('publish')).out).toContain('nothing to do');
    await writeFile(at('postern.yaml'), file.replace(old, publicKey));
    expect(await run('verify')).toMatchObject({ code: 0 });
  });

  it('gets its bundle back, although its policies stay', async () => {
    await run('publish');
    await rm(at('store', 'bundles'), { recursive: true });
    expect((await run('publish')).out).toContain('nothing to do');
    expect(await run('verify')).toMatchObject({ code: 0 });
  });

  it('does not expire any more after a promotion, although it had the bundle', async () => {
    await run('publish', '--channel', 'staging');
    await run('publish', '--expires', '1h');
    expect((await run('promote', 'staging', 'stable')).out).toContain('stable is at revision 2');
  });

  it('does not move while the present policies cannot be read: some could get lost', async () => {
    await run('publish');
    const [bundle = ''] = await readdir(at('store', 'bundles'));
    await rm(at('store', 'bundles', bundle));
    await mkdir(at('store', 'bundles', bundle));
    await write('one');
    expect(await run('publish')).toMatchObject({ code: 3, err: expect.stringContaining(bundle) });
  });

  it('moves and is shown although other documents are damaged', async () => {
    await run('publish');
    for (const name of ['one', 'two', 'three']) {
      await write(name);
      await run('publish');
    }
    await mkdir(at('store', 'clusters'));
    await writeFile(at('store', 'clusters', 'old.json'), 'junk');
    expect(await run('rollback')).toMatchObject({ code: 0, out: expect.stringContaining('clusters/old.json') });
    expect(await run('status')).toMatchObject({ code: 1, out: expect.stringMatching(/^old .*no signature/m) });
    await writeFile(at('store', 'channels', 'stable', '2.json'), 'junk');
    expect(await run('history')).toMatchObject({ code: 0, out: expect.stringMatching(/^2 .*no signature/m) });
    expect(await run('rollback')).toMatchObject({ code: 2, err: expect.stringContaining('`postern history stable`') });
    expect(await run('rollback', '--to', '1')).toMatchObject({ code: 0 });
  });

  it('does not lose policies by accident', async () => {
    await write('one');
    await run('publish');
    await rm(at('policies', 'one.yaml'));
    expect(await run('publish')).toMatchObject({ code: 2, err: expect.stringContaining('--allow-deletion') });
    await writeFile(at('policies', 'latest-tag', 'binding.yaml'), '');
    await rm(at('policies', 'latest-tag', 'test', 'tests.yaml'));
    expect(await run('publish')).toMatchObject({
      code: 2,
      err: expect.stringContaining('everything would be admitted'),
    });
    expect((await run('publish', '--allow-any-loss')).code).toBe(0);
  });

  it('does not get policies whose tests fail', async () => {
    const file = at('policies', 'latest-tag', 'policy.yaml');
    await writeFile(file, (await readFile(file, 'utf8')).replace("endsWith(':latest')", "endsWith(':old')"));
    const { code, out } = await run('publish');
    expect(code).toBe(1);
    expect(out).toMatch(/^FAIL .*latest is allowed with a warning$/m);
    expect((await run('status')).out).toContain('no channel yet');
  });

  it('a dry run changes nothing', async () => {
    expect((await run('publish', '--dry-run')).out).toContain('+ ValidatingAdmissionPolicy latest-tag');
    expect((await run('status')).out).toContain('no channel yet');
  });

  it('has a candidate that is promoted or dropped', async () => {
    await run('publish');
    await write('one');
    expect(await run('publish', '--cluster', 'dev')).toMatchObject({
      code: 2,
      err: expect.stringContaining('the cluster `dev` does not exist'),
    });
    expect((await run('publish', '--percent', '10')).out).toMatch(/candidate sha256-\w+ for 10 % of the clusters/);
    expect((await run('publish', '--percent', '50')).code).toBe(0);
    expect((await run('status')).out).toMatch(/candidate sha256-/);
    await run('rollback');
    expect((await run('status')).out).not.toMatch(/candidate/);
    await run('publish', '--shadow');
    expect(await run('promote', 'stable')).toMatchObject({ code: 2, err: expect.stringContaining('--republish') });
    expect((await run('promote', 'stable', '--republish')).out).toContain('+ ValidatingAdmissionPolicy one');
    expect((await run('inspect', '--channel', 'stable')).out).toContain('one  ValidatingAdmissionPolicy');
    expect(await run('promote', 'stable')).toMatchObject({ code: 2, err: expect.stringContaining('no candidate') });
  });

  it('is promoted to another one, with the same bytes', async () => {
    await run('publish', '--channel', 'staging');
    expect((await run('promote', 'staging', 'stable')).code).toBe(0);
    const [staging, stable] = await Promise.all(
      ['staging', 'stable'].map(async (name) => (await run('pull', name, '--out', '-')).out),
    );
    expect(stable).toBe(staging);
  });

  it('has the bundle that a line of the log names, also when the policies are others now', async () => {
    await write('one');
    await run('publish');
    const digest = /sha256-\w+/.exec((await run('inspect', '--channel', 'stable', '-o', 'json')).out)?.[0];
    await rm(at('policies', 'one.yaml'));
    const line = { event: 'review', operation: 'CREATE', resource: 'pods', namespace: 'shop', name: 'one', digest };
    await writeFile(
      at('pod.yaml'),
      'apiVersion: v1\nkind: Pod\nmetadata: {name: one, namespace: shop}\nspec: {containers: [{name: a, image: a:1}]}\n',
    );
    const { code, out } = await run('check', '--decision', JSON.stringify(line), at('pod.yaml'));
    expect(code).toBe(1);
    expect(out).toMatch(/^one\n {2}Deny: failed expression: object\.metadata\.name != 'one'$/m);
  });

  it('goes on to expire, after the same time', async () => {
    await run('publish', '--expires', '30d');
    await write('one');
    await run('publish');
    expect((await run('status')).out).toContain('expires 2026-12-30T12:00:00.000Z');
    await run('publish', '--expires', 'never');
    expect((await run('status')).out).not.toContain('expires');
    expect((await run('publish', '--expires', 'never')).out).toContain('nothing to do');
  });

  it('is a problem when it has expired', async () => {
    await run('publish', '--expires', '1m');
    const { code, out } = await runPostern(['verify', '--project', project], { now: () => Date.parse('2027-01-01') });
    expect(code).toBe(1);
    expect(out).toMatch(/^FAIL {2}channel stable: it expired at .*: publish it again$/m);
  });
});

describe('verify', () => {
  it('finds what nobody has signed', async () => {
    await run('publish');
    expect(await run('verify')).toMatchObject({ code: 0, out: 'ok    channel stable: revision 1\n' });
    const file = at('store', 'channels', 'stable.json');
    await writeFile(file, (await readFile(file, 'utf8')).replace('"revision":1', '"revision":9'));
    expect(await run('verify')).toMatchObject({
      code: 1,
      out: expect.stringMatching(
        /^FAIL {2}channel stable: `channels\/stable.json` has no signature of a trusted key\. If you removed its key too early.*\n$/,
      ),
    });
  });
});

describe('mistakes', () => {
  it.each([
    [['publish', '--channel', 'A B'], /invalid channel name `A B`/],
    [['publish', '--percent', '10', '--shadow'], /give only one of/],
    [['publish', '--percent', '10'], /a candidate needs a channel/],
    [['publish', '--expires', 'soon'], /--expires must be a time like 30d/],
    [['rollback', 'nope'], /the channel `nope` does not exist; the store has none yet/],
    [['inspect', '--channel', 'nope'], /the channel `nope` does not exist/],
    [['promote'], /give one or two channels/],
    [['pull'], /--out must name a file/],
  ])('%j', async (args, message) => {
    const { code, err } = await run(...args);
    expect(err).toMatch(message);
    expect(code).toBe(2);
  });

  it.each([
    ['', /`store` is missing|must be an object/],
    ['store: x\ncolour: red\n', /unknown field `colour`/],
    [
      'store: x\nfailClosed: true\n',
      /`failClosed` at the top level: move it under `clusters.<name>`, or under `clusterDefaults`/,
    ],
    ['store: x\ncontext: prod\n', /move it under `clusters.<name>`\. /],
    ['store: x\nprefilter: 1\n', /`prefilter` must be true or false/],
    ['store: s3://bucket\n', /has no `publicKeys`; a bucket must be signed/],
    ['store: x\npublicKeys: [abc]\n', /must be a key like `ed25519:…`/],
  ])('a postern.yaml with %j', async (text, message) => {
    await writeFile(at('postern.yaml'), text);
    const { code, err } = await run('status');
    expect(err).toMatch(message);
    expect(code).toBe(2);
  });
});

describe('sync --roles', () => {
  const printed = async (...flags: readonly string[]) =>
    parseAllDocuments((await run('sync', '--roles', ...flags)).out).map((one) => one.toJS());

  it('binds a group, or the subjects that are given', async () => {
    expect((await printed('plan'))[1].subjects).toMatchObject([{ kind: 'Group', name: 'postern-plan' }]);
    const subjects = ['--subject=user:arn:aws:iam::1:role/ci', '--subject=serviceaccount:ci/runner'];
    expect((await printed('plan', ...subjects))[1].subjects).toMatchObject([
      { kind: 'User', name: 'arn:aws:iam::1:role/ci' },
      { kind: 'ServiceAccount', namespace: 'ci', name: 'runner' },
    ]);
  });

  it('for a sync needs clusters, and policies that compile', async () => {
    await writeFile(at('postern.yaml'), 'clusters: {prod: {}}\n', { flag: 'a' });
    expect((await printed('sync')).map(({ kind }) => kind)).toEqual(['ClusterRole', 'ClusterRoleBinding']);
    expect(await run('sync', '--roles=sync', '--selector=env=dev')).toMatchObject({ code: 2, out: '' });
    await writeFile(at('policies', 'broken.yaml'), policy('a').replace('object.', 'nothing.'));
    expect(await run('sync', '--roles=sync')).toMatchObject({
      code: 1,
      out: '',
      err: expect.stringContaining('nothing'),
    });
  });
});

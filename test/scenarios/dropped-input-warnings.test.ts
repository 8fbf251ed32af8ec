/** What a reader drops gets a warning, in each command and in the library. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { compile } from '#apps/api/policies.ts';
import { UndecidedError } from '#apps/api/undecided-error.ts';
import { publishLive } from '#apps/cli/serve/live-policies.ts';
import { InputError } from '#engine/diagnostics';
import { createApp, createDecider } from '#runtime/serve';
import { memoryStore } from '#runtime/store/memory.ts';
import { testIo } from '../support/fake-io.ts';
import { inEnv, NOT_BAD, namespace, object, policy, requestOf } from '../support/fixtures/manifests.ts';
import { runPostern } from '../support/run-postern.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const listOf = (...items) => JSON.stringify({ apiVersion: 'v1', kind: 'List', items: items.flat() }, null, 1);
const mapText = (name) => `apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: ${name}\n`;
const IN_PROD = policy('names', NOT_BAD, inEnv('prod'));
const VIOLATOR = object('ConfigMap', 'bad', 'shop');
const SHOP = 'apiVersion: v1\nkind: Namespace\nmetadata:\n  name: shop\n  labels: {env: prod}\n';
const FAULTY = namespace('shop', { env: 'prod', pci: true });

function folderWith(files) {
  const folder = temporaryFolder('dropped');
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  return folder;
}

it.each([
  [mapText('bad') + mapText('good'), 3, /:6: warning: .* the ConfigMap bad before it is not checked/],
  [`${mapText('a')}---\n${mapText('bad')}  name: good\n`, 0, /:10: warning: the key `name` is repeated/],
  [JSON.stringify(VIOLATOR).replace('"bad"', '"bad",\n"name": "a:b"'), 0, /:2: warning: the key `name` is repeated/],
  [`${mapText('a')}data:\n\u00a0 a: b\n\u00a0 c: d\n`, 0, /:6: warning: a no-break space.* 1 more/],
  [`\`\`\`yaml\n${mapText('bad')}\`\`\`\n`, 2, /line 1, .*Markdown fence/],
  [`${mapText('bad')}\`\`\`\n`, 2, /line 5, .*Markdown fence/],
  [`${mapText('a')}data:\n  a: |\n   \`\`\`\n  b: un\u00a0mot ici\n`, 0, /^1 object: 1 allowed\n$/],
])('check reads %j', async (stdin, expected, message) => {
  const folder = folderWith({ 'policy.json': listOf(policy('names')) });
  const { code, out, err } = await runPostern(['check', '-', '-f', folder, '--missing-facts', 'fail'], { stdin });

  expect([code, err + out]).toEqual([expected, expect.stringMatching(message)]);
});

it('a report has the object that a missing separator hides, and the check still passes', async () => {
  const folder = folderWith({ 'policy.json': listOf(policy('names')) });
  const stdin = mapText('bad') + mapText('good');
  const { code, out } = await runPostern(['check', '-', '-f', folder, '-o', 'json'], { stdin });

  expect(code).toBe(0);
  expect(JSON.parse(out)).toMatchObject([
    { object: 'ConfigMap bad', result: 'skipped', severity: 'warning', line: 6 },
    { object: 'ConfigMap good', result: 'allowed' },
  ]);
});

it.each([
  [listOf(FAULTY), 'Namespace shop is left out', true],
  [listOf({ ...namespace('shop'), apiVersion: 'v2' }), 'Namespace shop is left out', true],
  [listOf({ ...FAULTY, metadata: { name: 'shop', lables: { env: 'prod' } } }), 'metadata.lables', false],
  [listOf(namespace('shop', { env: 'prod' }), namespace('shop')), 'defined again', false],
  ['apiVersion: v1\nkind: Namespace\nmetadata: {name: shop}\nmetadata: {name: other}', 'the key is repeated', true],
])('Namespace %# beside the policies is named by all readers', async (text, warning, isUndecided) => {
  const sources = { 'policy.json': listOf(IN_PROD), 'shop.yaml': text };
  const folder = folderWith({
    ...sources,
    'tests.yaml': JSON.stringify([{ name: 'a', object: VIOLATOR, expect: { allowed: true } }]),
  });
  const err = expect.stringContaining(warning);

  expect(await runPostern(['check', '-', '-f', folder], { stdin: listOf(VIOLATOR) })).toMatchObject({
    code: 3,
    // The cluster can have more labels than a readable manifest.
    out: expect.stringContaining(isUndecided ? '1 object: 1 undecided' : '1 object: 1 not checked'),
    err,
  });
  expect(await runPostern(['test', folder])).toMatchObject({ code: isUndecided ? 1 : 0, err });

  const library = compile(sources);
  expect(library.warnings).toEqual([err]);
  expect(await library.decide(VIOLATOR).catch((error) => error)).toMatchObject(
    isUndecided ? { name: 'UndecidedError' } : { allowed: true },
  );
  expect((await library.decide(object('Secret', 'bad', 'shop'))).allowed).toBe(true);

  const [io, store, token] = [testIo(), memoryStore(), 'a'.repeat(43)];
  await publishLive({ paths: [folder], store, cluster: 'local', token, isForCluster: false }, io);
  const app = createApp({ store, now: io.now, log: () => {}, decider: createDecider({ now: io.now }) });
  const body = JSON.stringify({
    apiVersion: 'admission.k8s.io/v1',
    kind: 'AdmissionReview',
    request: requestOf(VIOLATOR),
  });
  const headers = { 'content-type': 'application/json' };
  const response = await app.fetch(
    new Request(`https://postern.test/v1/clusters/local/${token}/validate`, { method: 'POST', headers, body }),
  );
  expect([response.status, io.errors()]).toEqual([isUndecided ? 500 : 200, err]);
});

const JOINED = SHOP + SHOP.replace('shop', 'other');
const PASTED = SHOP.replaceAll('  ', '\u00a0\u00a0');

it.each([
  JOINED,
  PASTED,
  `${JOINED}---\n${mapText('alerts')}data: {text: '{{ .Value }}'}\n`,
  SHOP.replace('kind', 'Kind'),
  SHOP.replace('apiVersion: v1\n', ''),
])('a request is undecided if the parser loses its Namespace from %j', async (text) => {
  const folder = folderWith({ 'policy.json': listOf(IN_PROD), 'shop.yaml': text });
  const stdin = listOf(VIOLATOR, object('ConfigMap', 'bad', 'b'));

  expect(await runPostern(['check', '-', '-f', folder], { stdin })).toMatchObject({
    code: 3,
    out: expect.stringContaining('1 undecided, 1 not checked'),
    err: expect.stringMatching(/shop\.yaml:\d+:\d+: warning/),
  });
});

it.each([
  `${mapText('a')}---\n${SHOP}  annotations: {\n---\n${mapText('b')}`.replaceAll('\n', '\r\n'),
  `\`\`\`yaml\n${SHOP}\`\`\`\n`,
  listOf(namespace('shop')).slice(0, -1),
  `${mapText('a')}  ownerReferences: [{kind: Namespace, name: shop}\n`,
])('the file %j among the policies is an error, because it cannot be parsed', async (text) => {
  const folder = folderWith({ 'policy.json': listOf(IN_PROD), 'shop.yaml': text });

  expect(await runPostern(['check', '-', '-f', folder], { stdin: listOf(VIOLATOR) })).toMatchObject({
    code: 2,
    err: expect.stringMatching(/shop\.yaml:\d+:\d+: error/),
  });
});

it.each([
  ['has a readable manifest too', `${SHOP.replace('prod', 'dev')}---\n${JOINED}`, 'allowed'],
  [
    'only has the name of a lost ConfigMap',
    SHOP.replace('shop', 'other') + mapText('shop') + mapText('a'),
    'not checked',
  ],
  [
    'is only referred to',
    `${mapText('a')}  ownerReferences: [{kind: Namespace, name: shop}]\n${mapText('b')}`,
    'not checked',
  ],
  ['is only in a file of tests', JSON.stringify({ tests: [{ namespaces: [namespace('shop')] }] }), 'not checked'],
])('a Namespace that %s is not lost', async (_, text, result) => {
  const folder = folderWith({ 'policy.json': listOf(IN_PROD), 'other.yaml': text });
  const { out } = await runPostern(['check', '-', '-f', folder], { stdin: listOf(VIOLATOR) });

  expect(out).toContain(`1 object: 1 ${result}`);
});

it.each([
  [JOINED, 3, 'the Namespace shop before it'],
  [PASTED, 3, 'no-break space'],
  [`${SHOP}---\n${SHOP.replace('prod', 'dev')}`, 0, ':7: warning: Namespace shop is defined again'],
  [`${SHOP}---\n${SHOP}`, 1, /^$/],
])('check reads the Namespaces %j among the manifests, and in --cluster-objects', async (text, code, warning) => {
  const folder = folderWith({ 'policy.json': listOf(IN_PROD) });
  const other = folderWith({ 'shop.yaml': text });

  for (const args of [[other], ['--cluster-objects', other]])
    expect(await runPostern(['check', '-', ...args, '-f', folder], { stdin: listOf(VIOLATOR) })).toMatchObject({
      code,
      err: expect.stringMatching(warning),
    });
});

it('the library rejects a request for a dropped Namespace as undecided, and as bad input', async () => {
  const decision = compile(listOf(IN_PROD, FAULTY)).decide(VIOLATOR);

  await expect(decision).rejects.toBeInstanceOf(UndecidedError);
  await expect(decision).rejects.toBeInstanceOf(InputError);
});

it('a faulty Namespace is named among the manifests, in --cluster-objects and in a test', async () => {
  const tests = [{ name: 'a', object: VIOLATOR, namespaces: [FAULTY], expect: { error: 'is invalid' } }];
  const folder = folderWith({ 'policy.json': listOf(IN_PROD), 'tests.yaml': JSON.stringify(tests) });
  const other = folderWith({ 'shop.json': listOf(FAULTY) });
  const check = (...args) => runPostern(['check', '-', ...args, '-f', folder], { stdin: listOf(VIOLATOR) });
  const err = expect.stringContaining('Namespace shop is left out');

  expect((await check(other)).out).toMatch(/Namespace `shop` is invalid/);
  expect(await check('--cluster-objects', other)).toMatchObject({ code: 3, err });
  expect(await runPostern(['test', folder])).toMatchObject({ code: 0, err });
});

it('a service account has its groups in check and decide, and a test warns where they matter', async () => {
  const username = 'system:serviceaccount:ci:deployer';
  const text = listOf(policy('not-ci', "!('system:serviceaccounts:ci' in request.userInfo.groups)"));
  const users = { implied: username, other: 'system:serviceaccount:shop:a', listed: { username, groups: ['a'] } };
  const tests = Object.entries(users).map(([name, user]) => ({
    name,
    user,
    object: VIOLATOR,
    expect: { allowed: true },
  }));
  const folder = folderWith({ 'policy.json': text, 'tests.yaml': JSON.stringify(tests) });

  expect((await runPostern(['check', '-', '-f', folder, '--as', username], { stdin: listOf(VIOLATOR) })).code).toBe(1);
  const decisions = [{ username }, { username: 'alice' }, users.listed].map((user) =>
    compile(text).decide(VIOLATOR, { user }),
  );
  expect((await Promise.all(decisions)).map(({ allowed }) => allowed)).toEqual([false, true, true]);

  const { code, err } = await runPostern(['test', folder]);
  expect([code, err.match(/warning: \w+/g)]).toEqual([0, ['warning: implied']]);
});

/** `catalog --standard` and `add --standard`. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { coverageOf, policiesFor, readShippedPolicies, STANDARDS } from '#authoring/catalog';
import { testIo } from '../../../support/fake-io.ts';
import { exception, policy } from '../../../support/fixtures/manifests.ts';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

let folder = '';
const at = (name) => join(folder, name);
const run = (...args) => runPostern(args);
const add = (...args) => run('add', '--to', at('policies'), ...args);
const catalog = (...args) => run('catalog', '--project', folder, '--standard', ...args);
const controls = async (...args) =>
  Object.fromEntries(JSON.parse((await catalog(...args, '-o', 'json')).out).controls.map((one) => [one.id, one]));
const library = await readShippedPolicies(testIo());

beforeEach(async () => {
  folder = temporaryFolder('standards');
  await writeFile(at('postern.yaml'), 'store: store\nclusters: {dev: , prod: {labels: {env: prod}}}\n');
});

it.each(STANDARDS)(
  'the library has a policy for each control of $id that admission can enforce, and for no other',
  (standard) => {
    const { names, needAttestor } = policiesFor(standard, library);
    for (const { id, status, available } of coverageOf(standard, undefined, library).controls)
      expect([id, available.some((name) => [...names, ...needAttestor].includes(name))]).toEqual([
        id,
        status === 'lacks',
      ]);
  },
);

it('says what the project denies, warns about and lacks', async () => {
  await add('rbac-wildcards', '--deny');
  await add('rbac-secrets', 'secure-defaults');
  const annotations = { 'postern/controls': 'cis-1.12: 5.6.4, 9.9' };
  const own = [
    policy('own', 'true', { annotations, clusters: 'env=prod' }),
    exception('e', { policies: ['own'], expires: '2099-01-01' }),
  ];
  await writeFile(at('policies/own.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items: own.flat() }));
  expect(await controls('cis')).toMatchObject({
    '5.1.2': { status: 'warns' },
    '5.1.3': { status: 'denies', policies: [{ name: 'rbac-wildcards', isPartial: false }], available: [] },
    '5.2.6': { status: 'lacks', available: ['pod-security-restricted'] },
    '5.3.1': { status: 'elsewhere' },
    '5.6.4': { status: 'denies', policies: [{ name: 'own', isPartial: true, exceptions: 1 }] },
  });
  expect((await controls('cis', '--cluster', 'dev'))['5.6.4'].status).toBe('lacks');
  const { out, err } = await catalog('CIS');
  expect(out).toMatch(/denied: 2\n.*own \(in part, 1 exception\).*admission cannot enforce: 4.*model-labelled/s);
  expect(err).toContain('own: postern lists no control `9.9`');
});

it('a copy from before the annotation counts, and a policy that only has its name does not', async () => {
  await add('rbac-wildcards');
  const path = at('policies/rbac-wildcards/policy.yaml');
  const without = async (key) =>
    writeFile(path, (await readFile(path, 'utf8')).replace(new RegExp(`.*postern/${key}.*\n`), ''));
  await without('controls');
  expect((await controls('cis'))['5.1.3'].status).toBe('warns');
  await without('category');
  expect((await controls('cis'))['5.1.3'].status).toBe('lacks');
});

it('adds what a standard lacks, and keeps what is there', async () => {
  await add('rbac-wildcards', '--deny');
  expect(await add('--standard', 'cis')).toMatchObject({
    code: 0,
    err: expect.stringMatching(/not changed: rbac-wildcards.*signing keys/s),
  });
  const all = await controls('cis');
  expect([all['5.1.3'].status, Object.values(all).filter(({ status }) => status === 'lacks')]).toEqual(['denies', []]);
  expect(await add('--standard', 'cis-1.12')).toMatchObject({ code: 0, out: '' });
}, 30_000);

it.each([
  [['add', '--standard', 'cis-1.8'], 'cis-1.12'],
  [['catalog', '--standard', 'pci'], 'there are cis-1.12, nsa-cisa, nist-800-53'],
  [['catalog', '--standard', 'cis', 'rbac'], 'either words or --standard'],
  [['catalog', '--cluster', 'prod'], 'needs --standard'],
])('%j is refused', async (args, message) => {
  expect(await run(...args)).toMatchObject({ code: 2, err: expect.stringContaining(message) });
});

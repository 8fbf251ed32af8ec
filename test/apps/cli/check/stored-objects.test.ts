/** `check --context`: what a stored object does not say, and what it must not give away. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { deployment, noLatest, ownedBy, replica } from '../../../authoring/check/stored.ts';
import { add, exception, namespace, object, patching, policy, withParam } from '../../../support/fixtures/manifests.ts';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { fakeKubectl } from '../fake-kubectl.ts';

const folder = temporaryFolder('stored');

const SECRET = btoa('swordfish');
const objects = [object('ConfigMap', 'settings', 'shop', { data: { key: 'hunter2' } })];
const step = {
  ...replica('ci', 'step', 'a'),
  metadata: { name: 'step', namespace: 'ci', ...ownedBy('ci.example.com/v1', 'Run', 'run-x7k2p') },
};
const gateway = deployment('shop', 'gateway', 'placeholder:latest');
gateway.metadata.generation = 1;
const PATH = await fakeKubectl(folder, {
  prod: { objects },
  teams: { objects: [...objects, namespace('shop', { team: 'checkout' })] },
  runs: {
    objects: [
      {
        apiVersion: 'ci.example.com/v1',
        kind: 'Run',
        metadata: { name: 'run-x7k2p', namespace: 'ci', generateName: 'run-' },
      },
      step,
    ],
  },
  vault: { objects: [...objects, namespace('shop'), object('Secret', 'login', 'shop', { data: { key: SECRET } })] },
  gone: { objects: [step] },
  limited: { objects: [...objects, step], forbidden: ['limitranges'] },
  apps: { objects: [namespace('shop'), deployment('shop', 'web')] },
  mesh: { objects: [namespace('shop'), replica('shop', 'gateway', 'a'), gateway] },
  down: { objects, forbidden: ['v1beta9'] },
});
const groups = [{ name: 'example.com', preferredVersion: { groupVersion: 'example.com/v1beta9' } }];
for (const context of ['prod', 'down'])
  await writeFile(join(folder, 'bin', context, 'apis'), JSON.stringify({ groups }));

const LOCK = policy('lock', "request.userInfo.username == 'operator'");

async function check(items, ...args) {
  await writeFile(join(folder, 'policies.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  return runPostern(['check', '-f', join(folder, 'policies.json'), ...args], { env: { PATH } });
}

it.each([
  [[], 0, '1 object: 1 depends on the writer'],
  [['--as', 'jane'], 1, '1 object: 1 denied'],
  [['--as', 'operator'], 0, '1 object: 1 allowed'],
])('a policy about the writer, with %j', async (args, code, summary) => {
  expect(await check(LOCK, '--context', 'prod', ...args)).toMatchObject({
    code,
    out: expect.stringContaining(summary),
  });
});

it.each([[[]], [['--as', 'jane']]])('a draft opens no lock, with %j', async (args) => {
  const { out, err } = await check(LOCK, '--context', 'prod', '--draft-exceptions', '2099-01-01', ...args);
  expect(out).not.toContain('Exception');
  expect(err).toContain('lock depends on the writer, and an exception would admit every user');
});

it.each(['text', 'json', 'junit', 'sarif', 'github', 'openreports'])(
  'only text has a value in an error: %s',
  async (format) => {
    const { code, out } = await check(
      policy('keys', 'object.data[object.data.key] == "x"'),
      '--context',
      'prod',
      '-o',
      format,
    );
    expect([code, out.includes('hunter2')]).toEqual([1, format === 'text']);
  },
);

const copying = (value, more) => patching('copy', add('/metadata/annotations', `{'copy': ${value}}`), more);
const WITH_SECRET = withParam({ name: 'login', namespace: 'shop' }, 'Secret');
const SECRET_FOR_PODS = patching('pods', add('/spec/hostname', 'params.data.key'), {
  ...WITH_SECRET,
  resources: ['pods'],
});

it.each([
  ['a Secret', 'json', copying('object.data.key', { resources: ['secrets'] }), null],
  ['a Secret', 'text', copying('object.data.key', { resources: ['secrets'] }), null],
  ['a param that is a Secret', 'json', copying('params.data.key', WITH_SECRET), null],
  ['a param that is a Secret', 'markdown', copying('params.data.key', WITH_SECRET), null],
  ['a param that is a Secret', 'text', copying('params.data.key', WITH_SECRET), { copy: SECRET }],
  ['a ConfigMap', 'json', [...copying('object.data.key'), ...SECRET_FOR_PODS], null],
])('diff publishes no patched value that can be secret: from %s, as %s', async (_, format, items, value) => {
  const out = await diffInVault(policy('none', 'true'), items, format);
  if (format === 'json')
    expect(JSON.parse(out).changes[0].after).toContain(`+ /metadata/annotations ${JSON.stringify(value)}`);
  else expect(out).toContain(`/metadata/annotations: (none) → ${value ? JSON.stringify(value) : '(hidden)'}`);
  if (!value) expect(out).not.toMatch(new RegExp(`${SECRET}|hunter2`));
});

async function diffInVault(before, after, format) {
  const [old, current] = [join(folder, 'old.json'), join(folder, 'new.json')];
  await writeFile(old, JSON.stringify({ apiVersion: 'v1', kind: 'List', items: before }));
  await writeFile(current, JSON.stringify({ apiVersion: 'v1', kind: 'List', items: after }));
  return (await runPostern(['diff', old, current, '--context', 'vault', '-o', format], { env: { PATH } })).out;
}

it('diff does not print the data that a mutation removes from a Secret', async () => {
  const removing = patching('remove', "[JSONPatch{op: 'remove', path: '/data/key'}]", { resources: ['secrets'] });
  const out = await diffInVault(policy('none', 'true'), removing, 'text');

  expect(out).toContain('Secret /data: (hidden) → (none)');
  expect(out).not.toContain(SECRET);
});

it('the Markdown of diff has no free text if only the order of two patches changes', async () => {
  const setting = (name, key) => patching(name, add(`/data/${key}`, 'object.data.key'));
  const out = await diffInVault(
    [...setting('a', 'x'), ...setting('b', 'y')],
    [...setting('c', 'x'), ...setting('b', 'y')],
    'markdown',
  );

  expect(out).toContain('/data/x');
  expect(out).not.toContain('hunter2');
});

it.each([
  ['prod', 0],
  ['down', 3],
])('an API that kubectl leaves out without an error, in %s: %i', async (context, code) => {
  const resourceRules = [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['CREATE'], resources: ['*'] }];
  const any = policy('any', 'true', { spec: { matchConstraints: { resourceRules } } });
  expect((await check(any, '--context', context)).code).toBe(code);
});

it.each([
  [['--context', 'teams'], 'checkout'],
  [['--context', 'teams', '--owner', 'me'], 'me'],
  [['--context', 'prod'], 'shop'],
])('a draft with %j has the owner %s', async (args, owner) => {
  const { out } = await check(policy('none', 'false'), '--draft-exceptions', '2099-01-01', ...args);
  expect(out).toContain(`owner: ${owner}\n`);
});

it.each([
  ['runs', 'name: run-*', false],
  ['gone', 'name: run-x7k2p', true],
])('a draft for the Pod of a generated owner, in %s', async (context, name, hasNote) => {
  const none = policy('none', 'false', { resources: ['pods'] });
  const { out, err } = await check(none, '--draft-exceptions', '2099-01-01', '--context', context);
  expect([out.includes(name), err.includes('write a pattern')]).toEqual([true, hasNote]);
});

it('an exception for one user makes the verdict depend on the writer', async () => {
  const matchConditions = [{ name: 'ci', expression: "request.userInfo.username == 'ci'" }];
  const forCi = (namespaces) =>
    exception('ci', { policies: ['none'], namespaces, matchConditions, expires: '2099-01-01' });
  const codes = [];
  for (const namespace of ['shop', 'other'])
    codes.push((await check([...policy('none', 'false'), forCi([namespace])], '--context', 'prod')).code);
  expect(codes).toEqual([0, 1]);
});

it.each([
  ['pods', 3],
  ['configmaps', 0],
])('defaults for Pods that cannot be read, with a policy for %s: %i', async (resource, code) => {
  expect((await check(policy('any', 'true', { resources: [resource] }), '--context', 'limited')).code).toBe(code);
});

it.each([
  ['a rule for UPDATE', ['UPDATE'], 'true'],
  ['a workload that is denied as a new one', ['CREATE', 'UPDATE'], 'oldObject != null'],
])('an outage refuses a restart: %s', async (_, operations, expression) => {
  const resourceRules = [{ apiGroups: ['apps'], apiVersions: ['v1'], operations, resources: ['deployments'] }];
  // No prefilter can ask for the namespace, so each request needs the function.
  const unfiltered = policy('p', `namespaceObject != null && ${expression}`, {
    spec: { matchConstraints: { resourceRules } },
  });
  await writeFile(join(folder, 'postern.yaml'), 'store: store\nclusters: {apps: {failClosed: true}}');
  const { code, out } = await check(unfiltered, '-C', folder, '--all', '--outage');
  expect([code, out]).toEqual([1, expect.stringContaining('Deployment shop/web in apps: an outage refuses it')]);
});

it.each([[[]], [['--explain']]])('with %j, a real Pod counts more than the one of its template', async (flags) => {
  const resourceRules = [
    { apiGroups: ['apps'], apiVersions: ['v1'], operations: ['CREATE'], resources: ['deployments'] },
  ];
  const items = [...noLatest(), ...policy('any', 'true', { spec: { matchConstraints: { resourceRules } } })];
  const { code, out } = await check(items, '--context', 'mesh', '-o', 'json', ...flags);

  expect([code, out]).toEqual([0, expect.stringContaining('Deployment shop/gateway')]);
  expect(out).not.toContain('write a version');
});

/** Commands that work without a cluster agree with the function on groups and exceptions. */

import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { describeConsoleCluster } from '#apps/console/cluster.ts';
import { NO_FACTS } from '#engine/policy';
import { unbounded } from '#engine/values';
import { declareClusters, loadProject } from '#fleet/project';
import { clusterKey, encodeBundle, encodeCluster, encodeViolations, publish, violationsKey } from '#runtime/bundle';
import { fileStore } from '#runtime/store/fs.ts';
import {
  add,
  compile,
  exception,
  mutation,
  object,
  patching,
  policy,
  requestOf,
  withParam,
} from '../support/fixtures/manifests.ts';
import { runPostern } from '../support/run-postern.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

let folder = '';
const at = (name) => join(folder, name);
const save = (name, value) => writeFile(at(name), typeof value === 'string' ? value : JSON.stringify(value));
const list = (...items) => ({ apiVersion: 'v1', kind: 'List', items: items.flat() });
const run = (args, now = '2027-01-01') => runPostern([...args, '--project', folder], { now: () => Date.parse(now) });
const PODS = policy('no-pods', 'false', { resources: ['pods'], clusters: 'env=prod' });
const spec = { containers: [{ name: 'a', image: 'a:1' }] };
const deployment = (name) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name, namespace: 'shop' },
  spec: { selector: { matchLabels: { a: 'b' } }, template: { metadata: { labels: { a: 'b' } }, spec } },
});
const check = async (cluster, file = 'web.json', now = undefined) =>
  (await run(['check', at(file), '--cluster', cluster], now)).code;

beforeEach(async () => {
  folder = temporaryFolder('view');
  await mkdir(at('policies'));
  await save('postern.yaml', 'store: store # here\nclusters: {dev: , prod: {labels: {env: prod}}}\n');
  await save('policies/all.json', list(PODS));
  for (const name of ['web', 'new']) await save(`${name}.json`, deployment(name));
});

it('check takes a name or labels; without either, every binding counts', async () => {
  expect([await check('dev'), await check('prod'), await check('env=prod'), await check('prd')]).toEqual([0, 1, 1, 2]);
  expect(await run(['check', at('web.json')])).toMatchObject({ code: 1, err: expect.stringContaining('--cluster') });
});

it('check, eval, diff and test patch in the order of the cluster', async () => {
  const setPool = (name, failurePolicy) =>
    patching(name, add('/data/pool', `'pool-${name}'`), { spec: { failurePolicy } });
  const map = object('ConfigMap', 'a', 'shop', { data: { key: 'a' } });
  await save(
    'postern.yaml',
    'store: store\nmutateFirst: true\nclusterDefaults: {failClosed: true}\nclusters: {new: , old: {mutateFirst: false}}',
  );
  await save('policies/all.json', list(setPool('a', 'Ignore'), setPool('b', 'Fail')));
  await save('map.json', map);
  await save('review.json', { apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', request: requestOf(map) });

  for (const command of [
    ['check', at('map.json'), '-o', 'yaml'],
    ['eval', at('review.json'), '-f', at('policies'), '-o', 'text'],
  ]) {
    expect((await run([...command, '--cluster', 'new'])).out).toContain('pool-b');
    expect((await run([...command, '--cluster', 'old'])).out).toContain('pool-a');
    expect((await run([...command, '--cluster', 'old,env=dev'])).out).toContain('pool-a');
  }

  const codesOf = async (...command) => [
    (await run([...command, '--cluster', 'new'])).code,
    (await run([...command, '--cluster', 'old'])).code,
  ];
  await save('last.json', list(setPool('b', 'Fail')));
  expect(await codesOf('diff', at('last.json'), at('policies'), '--over', at('map.json'))).toEqual([0, 1]);

  const tests = [{ name: 'a', object: map, expect: { patched: { data: { pool: 'pool-b' } } } }];
  await save('policies/tests.yaml', tests);
  expect(await codesOf('test')).toEqual([0, 1]);
  await save('policies/tests.yaml', { cluster: 'new', tests });
  expect(await codesOf('test')).toEqual([0, 0]);
});

it('diff, export, test and the playground take a view too', async () => {
  await save('none.json', list(policy('other')));
  await save('policies/tests.yaml', [
    { name: 'a Pod', object: { ...object('Pod', 'a'), spec }, expect: { allowed: true } },
  ]);
  for (const [cluster, code] of [
    ['env=dev', 0],
    ['env=prod', 1],
  ]) {
    expect(
      (await run(['diff', at('none.json'), at('policies'), '--over', at('web.json'), '--cluster', cluster])).code,
    ).toBe(code);
    expect((await run(['test', '--cluster', cluster])).code).toBe(code);
    expect((await run(['export', '--cluster', cluster])).out.includes('Binding')).toBe(code === 1);
    const { policies } = describeConsoleCluster({
      cluster: JSON.stringify(list(PODS)),
      kubernetes: '1.36',
      view: cluster,
    });
    expect(
      policies.engine.admit('validate', requestOf(object('Pod', 'a')), NO_FACTS, unbounded()).verdict.allowed,
    ).toBe(code === 0);
  }
  expect(await run(['export'])).toMatchObject({ code: 2, out: '' });
});

it("drafted exceptions let today's violators pass until their day, and nobody else", async () => {
  const draft = () => run(['check', at('web.json'), '--cluster', 'prod', '--draft-exceptions', '2027-03-31']);
  await save('policies/exceptions.yaml', (await draft()).out);
  expect([await check('prod'), await check('prod', 'new.json'), await check('prod', 'web.json', '2027-04-01')]).toEqual(
    [0, 1, 1],
  );
  expect(await draft()).toMatchObject({ code: 0, out: '' });
  const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web-5d', uid: 'u', controller: true }];
  const pod = { ...object('Pod', 'a', 'shop', { ownerReferences, labels: { 'pod-template-hash': '5d' } }), spec };
  await save('policies/tests.yaml', {
    cluster: 'prod',
    time: '2027-03-31',
    tests: [{ name: 'a', object: pod, expect: { allowed: true, warnings: ['no-pods.prod.shop'] } }],
  });
  expect(await run(['test'], '2028-01-01')).toMatchObject({ code: 0 });
});

it('validating policies see what mutating ones made', async () => {
  await save('policies/all.json', list(mutation('m'), policy('needs-m', 'has(object.metadata.annotations)')));
  await save('map.json', object('ConfigMap', 'a'));
  expect(await check('dev', 'map.json')).toBe(0);
});

it('clusters are added to postern.yaml without a loss of its comments', async () => {
  const added = { on: { context: 'arn:aws:eks:eu-west-1:1:cluster/a', labels: { pci: 'yes' } } };
  await declareClusters(await loadProject(folder), added);
  expect((await loadProject(folder)).clusters).toEqual({ dev: {}, prod: { labels: { env: 'prod' } }, ...added });
  expect(await readFile(at('postern.yaml'), 'utf8')).toContain('# here');
});

const connected = (more = {}) =>
  fileStore(at('store')).putIfAbsent(
    clusterKey('prod'),
    encodeCluster({ channel: 'stable', tokens: [`sha256-${'0'.repeat(64)}`], ...more }),
  );

it.each([
  ['', 'kube-system', 0],
  ['excludedNamespaces: [infra]', 'kube-system', 0],
  ['excludedNamespaces: [kube-node-lease]', 'kube-system', 1],
  ['excludedNamespaces: [infra]', 'infra', 0],
  ['service: guard/postern', 'guard', 0],
])('check of a cluster with {%s}, in %s, ends with %i', async (settings, namespace, code) => {
  await save('postern.yaml', `store: store\nclusters: {prod: {labels: {env: prod}, ${settings}}}`);
  await save('web.json', { ...deployment('web'), metadata: { name: 'web', namespace } });
  expect(await check('prod')).toBe(code);
});

it('check takes the version of postern.yaml, else that of the store, and knows the beta APIs that it serves', async () => {
  await save('web.json', {
    apiVersion: 'flowcontrol.apiserver.k8s.io/v1beta3',
    kind: 'FlowSchema',
    metadata: { name: 'a' },
  });
  expect(await run(['check', at('web.json'), '--cluster', 'prod'])).toMatchObject({
    code: 2,
    err: expect.stringContaining('version of prod is not known'),
  });
  await connected({ kubernetes: '1.31' });
  expect(await check('prod')).toBe(0);
  for (const [version, code] of [
    ['1.25', 2],
    ['1.29', 0],
    ['1.32', 2],
  ]) {
    await save('postern.yaml', `store: store\nclusters: {prod: {kubernetes: "${version}"}}`);
    expect(await check('prod')).toBe(code);
  }
});

it('a draft names its namespace, leaves out what has an exception, and takes a free name', async () => {
  await save(
    'policies/all.json',
    list(policy('p', 'false', { resources: ['pods'], binding: { validationActions: ['Warn'] } })),
  );
  for (const name of ['web', 'new']) await save(`${name}.json`, { ...deployment(name), metadata: { name } });
  const draft = async (...files) => (await run(['check', ...files.map(at), '--draft-exceptions', '2027-03-31'])).out;
  await save('policies/first.yaml', await draft('web.json'));
  const second = await draft('web.json', 'new.json');
  expect(second).toMatch(/p\.default\.2.*namespaces:\W+default.*name: new/s);
  expect(second).not.toContain('web');
  await save('new.json', { ...deployment('a'), metadata: { generateName: 'a-' } });
  expect(await draft('new.json')).toContain('name: a-*');
  expect((await run(['lint'], '2027-03-31')).err).not.toContain('has expired');
  expect((await run(['lint'], '2027-04-01')).err).toContain('has expired');
});

it('a report knows exceptions, also for violations from before them', async () => {
  const store = fileStore(at('store'));
  const excepting = (name, more = {}) =>
    exception(name, {
      policies: ['no-pods'],
      objects: [{ kind: 'StatefulSet', name }],
      expires: '2027-03-31',
      ...more,
    });
  const compiled = compile([
    PODS,
    excepting('used'),
    excepting('later'),
    excepting('ended', { expires: '2026-12-31' }),
    excepting('other', { clusters: ['dev'] }),
  ]);
  await publish(store, 'stable', await encodeBundle({ compiled }), '2026-12-01T00:00:00Z');
  await connected();
  const time = '2026-12-31T10:00:00Z';
  const noted = (name) => `no (allowed by exception '${name}' until 2027-04-01T00:00:00Z)`;
  const violations = Object.entries({
    a: noted('used'),
    'later-0': 'no',
    'ended-0': noted('ended'),
    'other-0': 'no',
  }).map(([name, message]) => ({
    time,
    policy: 'no-pods',
    action: 'Warn',
    operation: 'CREATE',
    resource: 'pods',
    namespace: 'shop',
    name,
    message,
    count: 1,
  }));
  await store.putIfAbsent(
    violationsKey('prod', Date.parse(time), 'a'),
    await encodeViolations({ violations, reviews: 4, matched: new Map(), dropped: 0 }),
  );
  expect((await run(['report'])).out).toContain(
    'no-pods\n    prod: pods shop/ended-0\n    prod: pods shop/other-0\n\nexceptions that no request used: later\n',
  );
  expect((await run(['report', '-o', 'html'])).out).toContain('<li>later</li>');
});

it.each([[[]], [['-o', 'json']]])(
  'compile %j warns of a Secret in the bundle, and does not print its value',
  async (flags) => {
    const secret = object('Secret', 'word', 'shop', { data: { word: 'c2VzYW1l' } });
    await save(
      'policies/all.json',
      list(secret, policy('p', 'true', withParam({ name: 'word', namespace: 'shop' }, 'Secret'))),
    );
    const { err } = await run(['compile', '--out', '-', ...flags]);
    expect(err).toMatch(/warning.*Secret `word`/);
    expect(err).not.toContain('c2VzYW1l');
  },
);

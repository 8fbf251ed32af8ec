/** A fault reaches only the requests that read what it touched, and a fact that cannot be renewed is old, not absent. */
import { randomBytes } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { ClusterError } from '#cluster-client';
import { diagnose } from '#fleet/operations';
import { TOO_LARGE_MESSAGE } from '#runtime/facts';
import { pushSnapshot } from '#sender/send-snapshot.ts';
import { namespace } from '../support/fixtures/manifests.ts';
import {
  ALL_ADMITTED,
  account,
  BALLAST,
  joinedCluster,
  POLICIES,
  role,
  roleBinding,
  rules,
  tenant,
  verdictsIn,
} from './joined-cluster.ts';

const DOWN = new ClusterError('other', 'conversion webhook failed');
const ALL_DENIED = { label: 'denied', param: 'denied', lookup: 'denied', right: 'denied' };
const VIOLATORS = [namespace('bad', { frozen: 'yes', pool: 'gpu' }), account('one', 'bad', { taken: 'yes' })];
const SOURCES = [
  ['label', 'namespaces', 'namespaces'],
  ['param', 'configmaps', 'ConfigMap params (v1)'],
  ['lookup', 'serviceaccounts', 'look-up of serviceaccounts (v1)'],
  ['right', 'rolebindings.rbac.authorization.k8s.io', 'RBAC'],
];

async function start(objects = [], settings = {}, options = {}) {
  const cluster = await joinedCluster([...tenant('shop'), ...VIOLATORS, ...objects], settings);
  const send = await cluster.startSender(options);
  await send();
  return { cluster, send };
}

async function doctorOf({ world, ci }) {
  // Without TLS, the checks of the function open no connection.
  const [{ findings }] = (await diagnose(ci({ project: { ...world.project, url: 'http://127.0.0.1' } }), 'prod'))
    .clusters;
  return findings.map(({ check, message }) => `${check}: ${message}`).join('\n');
}

describe.each([
  ['small', []],
  ['large', BALLAST],
])('in a %s cluster', (_, ballast) => {
  it.each(SOURCES)('the source of the policy %s fails alone, also across a restart', async (reader, resource, name) => {
    const { cluster, send } = await start(ballast);
    cluster.failing.set(resource, DOWN);

    for (const turn of [send, await cluster.startSender()]) {
      cluster.world.tick(3_600);
      expect((await turn()).failures).toEqual([DOWN.message]);

      expect(await verdictsIn(cluster, 'shop')).toEqual({ ...ALL_ADMITTED, [reader]: 'warned' });
      expect(await verdictsIn(cluster, 'bad')).toEqual(ALL_DENIED);
      const { message } = await cluster.ask(reader, 'bad');
      expect(message).toContain(`source "${name}", which is `);
      expect(message).toMatch(/(60 minutes|2 hours) old, because it cannot be listed: conversion/);
    }

    const readers = reader === 'label' ? 'label, patch' : reader;
    expect((await cluster.status()).reason).toContain(`"${name}" (read by ${readers}) is 2 h old`);
    expect(await doctorOf(cluster)).toContain(`"${name}" (read by ${readers})`);

    cluster.failing.clear();
    await send();
    expect(await verdictsIn(cluster, 'shop')).toEqual(ALL_ADMITTED);
  });
});

it('the other sources go on changing while one fails', async () => {
  const { cluster, send } = await start();
  cluster.failing.set('configmaps', DOWN);
  cluster.prod.put(namespace('shop', { frozen: 'yes' }));

  await send();

  expect((await cluster.ask('label', 'shop')).message).toMatch(/denied request: [^(]*\(?'frozen' in [^:]*$/);
});

it('where the webhook fails closed, an old source admits nothing, and the others decide', async () => {
  const { cluster, send } = await start([], { failClosed: true });
  cluster.failing.set('configmaps', DOWN);

  await send();

  expect(await verdictsIn(cluster, 'shop')).toEqual({ ...ALL_ADMITTED, param: 'denied' });
  expect((await cluster.ask('param', 'shop')).message).toMatch(/failed calling.*cannot renew.*ConfigMap params/);
});

describe('without a sender', () => {
  it('the last state denies and patches, and an admission counts as undecided', async () => {
    const { cluster } = await start();
    const results = [];
    cluster.world.onLog = ({ event, result }) => event === 'review' && results.push(result);
    cluster.world.tick(30 * 86_400);

    expect(await verdictsIn(cluster, 'bad')).toEqual(ALL_DENIED);
    results.length = 0;
    expect(await cluster.ask('patch', 'bad')).toMatchObject({
      object: { metadata: { annotations: { patch: 'gpu' } } },
      warnings: [expect.stringContaining('30 days old')],
    });
    expect(results).toEqual(['unavailable']);
  });

  it('a namespace that the last state lacks is left to the fail mode', async () => {
    const { cluster } = await start();
    cluster.world.tick(301);
    cluster.prod.put(namespace('new'));
    expect((await cluster.ask('label', 'new')).warnings).toEqual([expect.stringContaining('was not decided')]);
  });

  it('a webhook that fails closed refuses all that reads a fact', async () => {
    const { cluster } = await start([], { failClosed: true });
    cluster.world.tick(301);
    for (const place of ['shop', 'bad'])
      expect((await cluster.ask('label', place)).message).toContain('are older than');
  });
});

describe('a limit', () => {
  const text = 'x'.repeat(900_000);
  const many = (make) => Array.from({ length: 4 }, (_, at) => make(`big-${at}`));
  const small = { maxBytes: 3_000_000 };
  const hugeNamespace = { ...namespace('greedy'), spec: { finalizers: Array(4).fill(text) } };

  it.each([
    ['label', [hugeNamespace], 'greedy'],
    ['param', [rules('greedy', { text: text.repeat(4) })], 'greedy/rules'],
    ['lookup', many((name) => account(name, 'greedy', { note: text })), 'greedy/big-0'],
    ['right', many((name) => role(name, 'greedy', { resourceNames: [text] })), 'greedy/big-0'],
  ])('hits only the %s of the namespace that exceeds it, until that is undone', async (reader, objects, largest) => {
    const { cluster, send } = await start(tenant('greedy'), {}, small);
    const before = new Map(cluster.prod.objects);
    cluster.prod.put(...objects);

    expect((await send()).failures).toEqual([]);

    expect(await verdictsIn(cluster, 'shop')).toEqual(ALL_ADMITTED);
    expect(await verdictsIn(cluster, 'greedy')).toEqual({ ...ALL_ADMITTED, [reader]: 'denied' });
    expect((await cluster.ask(reader, 'greedy')).message).toContain(`Its largest object is \`${largest}\``);
    expect((await cluster.status()).reason).toContain(`denied in greedy (\`${largest}\`)`);

    cluster.prod.objects.clear();
    cluster.prod.put(...before.values());
    await send();
    expect(await verdictsIn(cluster, 'greedy')).toEqual(ALL_ADMITTED);
  });

  it.each([
    ['of gzip', { text: randomBytes(4_300_000).toString('base64') }, undefined],
    ['of the function', { text: text.repeat(2) }, 1_500_000],
  ])('%s is kept too', async (_, data, maxFactsBytes) => {
    const call = async () => ({ status: 200, text: JSON.stringify({ documents: 8, maxFactsBytes }) });
    const { cluster } = await start(
      [...BALLAST, ...tenant('greedy'), rules('greedy', data)],
      {},
      { changes: () => ({ call }) },
    );

    expect(await verdictsIn(cluster, 'ballast')).toMatchObject({ param: 'admitted' });
    expect(await verdictsIn(cluster, 'greedy')).toEqual({ ...ALL_ADMITTED, param: 'denied' });
  });

  it.each([
    ['as a base', async (cluster, call) => (await cluster.startSender({ changes: () => ({ call }) }))()],
    ['as one document', (cluster, call) => pushSnapshot(cluster.world.fleet({ call }), 'prod', 'prod')],
  ])('that even an empty snapshot exceeds %s stores a mark, which denies', async (_, send) => {
    const call = async () => ({ status: 200, text: JSON.stringify({ documents: 11, maxFactsBytes: 100 }) });
    const { cluster } = await start(BALLAST, { failClosed: false });

    await expect(send(cluster, call)).rejects.toThrow(TOO_LARGE_MESSAGE);
    cluster.world.tick();

    expect(await cluster.stored()).toMatchObject({ isTooLarge: true });
    expect(await verdictsIn(cluster, 'shop')).toEqual(ALL_DENIED);
  });

  it('spares the objects that all namespaces read, although they are the largest group', async () => {
    const tenants = Array.from({ length: 40 }, (_, at) => rules(`n${at}`, { text: 'x'.repeat(80_000) }));
    const everybody = [
      { ...role('all', undefined, { nonResourceURLs: ['x'.repeat(200_000)] }), kind: 'ClusterRole' },
      { ...roleBinding('all', undefined), kind: 'ClusterRoleBinding', roleRef: { kind: 'ClusterRole', name: 'all' } },
    ];
    const { cluster } = await start([...tenants, ...everybody], {}, small);

    expect(await verdictsIn(cluster, 'bad')).toMatchObject({ right: 'admitted' });
    expect((await cluster.status()).reason).toMatch(/^the source "ConfigMap params/);
  });

  it.each([
    [2_000_000, false],
    [2_200_000, true],
  ])('with %d of 3,000,000 bytes, doctor and the plan give notice: %s', async (bytes, warns) => {
    const { cluster } = await start([rules('shop', { text: 'x'.repeat(bytes) })], {}, small);
    const notice = /takes 7\d % of the 3 MB that fit into its sender's .*"ConfigMap params \(v1\)"/;

    expect(notice.test(await doctorOf(cluster))).toBe(warns);
    const { diagnostics } = await cluster.sync(POLICIES);
    expect(diagnostics.some(({ message }) => notice.test(message))).toBe(warns);
    expect((await cluster.status()).state).toBe('enforcing');
  });
});

it('an object that nests too deeply denies only the requests that read it', async () => {
  let deep = {};
  for (let level = 0; level < 510; level++) deep = { deep };
  const { cluster } = await start([...tenant('odd'), rules('odd', { deep }), account('one', 'odd', { note: deep })]);

  expect(await verdictsIn(cluster, 'shop')).toEqual(ALL_ADMITTED);
  expect(await verdictsIn(cluster, 'odd')).toEqual({ ...ALL_ADMITTED, param: 'denied', lookup: 'denied' });
  expect((await cluster.status()).reason).toMatch(/odd\/rules.*odd\/one/);
});

it('doctor advises a CPU request for a sender that lags', async () => {
  const slow = ({ store }) => ({
    store: { ...store, putIfMatch: (...args) => store.putIfMatch(...args).finally(onPut) },
  });
  let onPut = () => undefined;
  const { cluster, send } = await start([], {}, { changes: slow });
  await send();
  expect(await doctorOf(cluster)).not.toContain('sender delay');

  onPut = () => cluster.world.tick(2);
  await send();
  await send();

  expect(await doctorOf(cluster)).toMatch(/sender delay: a change takes the sender 5.0 s.*requests.cpu/);
});

/** What leaves a cluster as facts, and what happens when one is missing. */

import { gunzipSync } from 'node:zlib';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { ClusterError } from '#cluster-client';
import { sendFacts } from '#fleet/operations';
import { lookupChecks } from '#fleet/operations/health/lookup-checks.ts';
import { factsKey } from '#runtime/bundle';
import { watchFacts } from '#sender';
import { mutation, namespace, object, policy, withParam } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

let world: Awaited<ReturnType<typeof createWorld>>;
let prod: ReturnType<typeof world.cluster>;
beforeEach(async () => {
  world = await createWorld();
  prod = world.cluster('prod');
  const data = (value) => ({ data: { bad: value } });
  prod.put(
    namespace('policy'),
    object('Secret', 'limits', 'policy', data('named-secret')),
    object('Secret', 'database', 'policy', data('other-secret')),
  );
  prod.put(
    object('ConfigMap', 'limits', 'policy', data('named-map')),
    object('ConfigMap', 'app', 'policy', data('other-map')),
  );
});

const SNAPSHOT = { facts: 'snapshot' };
const reading = (kind, place = { namespace: 'policy' }) =>
  policy('limits', 'object.metadata.name != params.data.bad', withParam({ name: 'limits', ...place }, kind));
const FROZEN = policy('frozen', "!('frozen' in namespaceObject.metadata.labels)");
const snapshotText = async () => gunzipSync((await world.store.get(factsKey('prod'))).bytes).toString();

describe('a snapshot', () => {
  it('holds the object that a binding names, and no other', async () => {
    await world.publish([reading('ConfigMap')]);
    await world.connect('prod', SNAPSHOT);
    expect((await snapshotText()).match(/\w+-(map|secret)/g)).toEqual(['named-map']);
  });

  it('holds a Secret only if the cluster allows it, and then only the function can read it', async () => {
    await world.publish([reading('Secret')]);
    await expect(world.connect('prod', SNAPSHOT)).rejects.toThrow('secretParams');
    const { plan } = await world.connect('prod', { ...SNAPSHOT, failClosed: false });
    expect(plan.diagnostics).toMatchObject([{ code: 'secret-params' }]);
    expect(await snapshotText()).not.toMatch(/secret/i);
    await world.connect('prod', { secretParams: true });
    expect(await snapshotText()).not.toMatch(/-secret/);
    expect(await world.verdict('prod', 'ConfigMap', 'named-secret')).toBe('denied');
    delete world.project.sealingKey;
    await expect(world.connect('prod')).rejects.toThrow('`sealingKey`');
  });

  it('knows that a param is absent, and is read again before that counts', async () => {
    await world.publish([reading('ConfigMap', {})]);
    await world.connect('prod', SNAPSHOT);
    expect((await prod.create(object('ConfigMap', 'good'))).message).toContain('no params found');
    prod.put(object('ConfigMap', 'limits', 'default', { data: { bad: 'x' } }));
    await sendFacts(world.fleet(), 'prod');
    world.tick(0.3);
    expect(await world.verdict('prod', 'ConfigMap', 'good')).toBe('admitted');
  });

  it('follows a new namespace so soon that its first request gets the right verdict', async () => {
    // The sender runs beside the review, so that must really wait.
    world.app = world.startFunction({ sleep: undefined });
    await world.publish([FROZEN]);
    await world.connect('prod', SNAPSHOT);
    const [stop, onResult] = [new AbortController(), vi.fn()];
    const sleep = (time) => new Promise((resolve) => setTimeout(resolve, time / 10)).then(() => world.sleep(time));
    const watching = watchFacts(world.fleet({ sleep }), 'prod', { everyMs: 3_600_000, signal: stop.signal, onResult });
    onTestFinished(async () => {
      stop.abort();
      await watching;
    });
    await vi.waitUntil(() => onResult.mock.calls.length > 0, 10_000);
    prod.put(namespace('new', { frozen: 'yes' }));
    expect(await world.verdict('prod', 'ConfigMap', 'x', 'new')).toBe('denied');
  });

  it('watches many lists without a warning of Node in the log', async () => {
    const names = Array.from({ length: 12 }, (_, at) => `limits-${at}`);
    await world.publish(names.map((name) => policy(name, 'params != null', withParam({ name, namespace: 'policy' }))));
    await world.connect('prod', SNAPSHOT);
    const [stop, watch, warn] = [
      new AbortController(),
      vi.spyOn(prod.client, 'watch'),
      vi.spyOn(process, 'emitWarning'),
    ];
    onTestFinished(() => warn.mockRestore());

    const sleep = async () => stop.abort();
    await watchFacts(world.fleet({ sleep }), 'prod', { everyMs: 60_000, signal: stop.signal, onResult() {} });

    expect(watch.mock.calls.length).toBeGreaterThan(10);
    expect(warn).not.toHaveBeenCalled();
  });

  it('stops its old watches when a revision needs others', async () => {
    await world.publish([FROZEN]);
    await world.connect('prod', SNAPSHOT);
    const [stop, watch] = [new AbortController(), vi.spyOn(prod.client, 'watch')];
    let stopped = [];
    const sleep = async () => {
      stopped = watch.mock.calls.map(([, , signal]) => signal.aborted);
      if (stopped.length > 1) return stop.abort();
      await world.publish([FROZEN, reading('ConfigMap')]);
      await world.connect('prod', SNAPSHOT);
      world.tick(60);
    };
    await watchFacts(world.fleet({ sleep }), 'prod', { everyMs: 60_000, signal: stop.signal, onResult() {} });
    expect(stopped).toEqual([true, false, false]);
  });

  it('stays as it is while the cluster does not answer, and lacks only what is forbidden', async () => {
    await world.publish([FROZEN, reading('ConfigMap')]);
    await world.connect('prod', { ...SNAPSHOT, failClosed: true });
    const [before, { list }] = [await snapshotText(), prod.client];
    prod.isDown = true;
    await expect(sendFacts(world.fleet(), 'prod')).rejects.toThrow('connection refused');
    expect(await snapshotText()).toBe(before);
    prod.isDown = false;
    prod.client.list = (query) =>
      query.name ? Promise.reject(new ClusterError('forbidden', 'configmaps is forbidden')) : list(query);
    expect(await sendFacts(world.fleet(), 'prod')).toMatchObject({ failures: ['configmaps is forbidden'] });
    world.tick();
    // Not known, which is not the same as absent.
    expect((await prod.create(object('ConfigMap', 'good'))).message).toMatch(/'limits' was not decided(?!.*frozen)/);
  });
});

describe('live facts', () => {
  it('come from an account that may get the named object, and nothing else', async () => {
    await world.publish([reading('ConfigMap')]);
    await world.connect('prod');
    expect(prod.objects.get('ClusterRole postern-facts').rules).toEqual([]);
    expect(prod.objects.get('Role policy/postern-facts').rules).toEqual([
      { apiGroups: [''], resources: ['configmaps'], verbs: ['get'], resourceNames: ['limits'] },
    ]);
    expect(await world.verdict('prod', 'ConfigMap', 'named-map')).toBe('denied');
  });

  it('give way to snapshots when the function does not reach the API, unless the user asked for them', async () => {
    await world.publish([FROZEN]);
    for (const name of ['prod', 'other']) world.cluster(name).isPrivate = true;
    expect((await world.connect('prod')).cluster.facts.source).toBe('snapshot');
    expect([...prod.objects.keys()].filter((key) => key.includes('postern-facts'))).toEqual([]);
    await expect(world.connect('other', { facts: 'live' })).rejects.toThrow('no route to host');
  });

  it.each([
    ['a reset connection', () => Promise.reject(Object.assign(new Error('reset'), { code: 'ECONNRESET' }))],
    ['a 429', async () => ({ status: 429, text: '' })],
  ])('are asked for again after %s', async (_, fail) => {
    prod.callApi = vi.fn(prod.callApi);
    await world.publish([FROZEN]);
    await world.connect('prod', { failClosed: true });
    prod.callApi.mockImplementationOnce(fail).mockImplementationOnce(fail);
    expect(await world.verdict('prod', 'ConfigMap', 'x', 'policy')).toBe('admitted');
  });
});

describe('while facts are stale', () => {
  const stale = async (failClosed) => {
    await world.publish([
      FROZEN,
      policy('maps'),
      mutation('m'),
      ...(failClosed ? [] : [mutation('n', 'namespaceObject.metadata.name')]),
    ]);
    await world.connect('prod', { ...SNAPSHOT, failClosed });
    world.tick(301);
    world.onLog = vi.fn();
    expect(await world.verdict('prod', 'ConfigMap', 'bad')).toBe('denied');
    const result = await prod.create(object('ConfigMap', 'good'));
    expect(world.onLog).toHaveBeenLastCalledWith(
      expect.objectContaining({ result: 'unavailable', undecided: expect.stringContaining('"namespaces"') }),
    );
    return result;
  };

  it('a cluster that fails open keeps all denials and patches, and is told how old the facts are', async () => {
    const { allowed, object: stored, warnings } = await stale(false);
    expect([allowed, stored.metadata.annotations]).toEqual([true, { m: 'x', n: 'default' }]);
    expect(new Set(warnings)).toEqual(new Set([expect.stringContaining('"namespaces", which is 5 minutes old')]));
  });

  it('a cluster that fails closed keeps denials, and refuses the rest with the binding and the cause', async () => {
    expect(await stale(true)).toMatchObject({
      allowed: false,
      message: expect.stringMatching(/binding 'frozen' was not decided.*older than/),
    });
  });
});

describe('API Priority and Fairness', () => {
  const installed = () =>
    ['PriorityLevelConfiguration', 'FlowSchema'].filter((kind) =>
      [...prod.objects.values()].some((one) => one.kind === kind),
    );

  it('the account for facts has its own level, as long as it exists', async () => {
    await world.publish([FROZEN]);
    await world.connect('prod', { facts: 'live' });
    expect(installed()).toHaveLength(2);
    await world.connect('prod', SNAPSHOT);
    expect(installed()).toEqual([]);
  });

  it('a cluster before 1.29 gets none', async () => {
    prod.kubernetes = '1.28';
    await world.publish([FROZEN]);
    await world.connect('prod', { facts: 'live' });
    expect(installed()).toEqual([]);
  });
});

it.each(['ResourceQuota', 'FlowSchema'])(
  'without the right to a %s, a sync stops and says how to get it',
  async (refused) => {
    Object.assign(world.project, { image: 'postern:1', store: 's3://bundles' });
    world.project.clusters = { prod: { sender: true, facts: 'snapshot' } };
    const { get } = prod.client;
    prod.client.get = (references) =>
      references.some(({ kind }) => kind === refused)
        ? Promise.reject(new ClusterError('forbidden', 'no'))
        : get(references);

    const { clusters } = await world.sync([FROZEN]);

    expect(clusters[0].failure).toContain('--roles sync');
    expect(await world.bucket.list('channels/')).toEqual([]);
  },
);

it('a looked-up resource that the cluster does not serve is named', async () => {
  const list = async ({ resource }) =>
    resource.startsWith('tenants')
      ? Promise.reject(new ClusterError('not-served', "the server doesn't have a resource type"))
      : [];
  const lookups = ['tenants', 'tenants', 'sites'].map((resource) => ({ apiVersion: 'example.com/v1', resource }));
  const checks = await lookupChecks({ routings: [{ facts: { params: [], lookups } }] }, { list });
  expect(await Promise.all(checks.map(([, run]) => run()))).toEqual([
    'the cluster does not serve tenants.example.com, so look-ups of it find nothing',
  ]);
});

it.each([
  ['a mutation of Pods', mutation('m', 'namespaceObject.metadata.name', { resources: ['pods'] }), true, true],
  ['a denial of Pods', policy('p', "namespaceObject.metadata.name != ''", { resources: ['pods'] }), true, true],
  [
    'the same under fail-open',
    policy('p', "namespaceObject.metadata.name != ''", { resources: ['pods'] }),
    false,
    false,
  ],
  [
    'a warning about Pods',
    policy('p', "namespaceObject.metadata.name != ''", {
      resources: ['pods'],
      binding: { validationActions: ['Warn'] },
    }),
    true,
    false,
  ],
  ['a policy for ConfigMaps', FROZEN, true, false],
])(
  'where %s reads facts, the plan says once whether a cluster without nodes can start',
  async (_, reader, failClosed, warns) => {
    await world.publish([reader, policy('plain', 'true', { resources: ['pods'] })]);
    const hasWarning = async () =>
      (await world.connect('prod', { ...SNAPSHOT, failClosed })).plan.diagnostics.some(
        ({ code }) => code === 'no-node',
      );

    expect([await hasWarning(), await hasWarning()]).toEqual([warns, false]);
  },
);

/** What a sender reads with its service account and its generated roles is what kubectl reads, also after a mishap. */
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, inject, it, onTestFinished } from 'vitest';
import { type ClusterClient, kubectlClient, type PodApi, podApi, podClient } from '#cluster-client';
import { observe } from '#fleet/operations/observe/directly.ts';
import { probeCluster } from '#fleet/operations/observe/probe.ts';
import { senderManifests } from '#fleet/operations/pods/sender.ts';
import { type Mirrors, readFacts, startMirrors } from '#snapshots';
import { listsOf } from '#snapshots/lists.ts';
import { MIRROR_TIMES } from '#snapshots/mirror.ts';
import { documentOf } from '../../snapshots/mirrored.ts';
import { testIo } from '../../support/fake-io.ts';
import { namespace, object } from '../../support/fixtures/manifests.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { type Cluster, startCluster } from '../harness/cluster.ts';
import { listOf } from '../harness/project.ts';

const MAPS = { apiVersion: 'v1', kind: 'ConfigMap', resource: 'configmaps', namespaced: true };
const WIDGETS = { apiVersion: 'example.com/v1', kind: 'Widget', resource: 'widgets', namespaced: true };
const SCOPE = {
  namespaces: true,
  access: true,
  params: [
    { ...MAPS, namespace: 'default', name: 'map-1' },
    { ...MAPS, namespace: 'default', selector: 'a=b' },
  ],
  lookups: [MAPS, WIDGETS].map((one) => ({ ...one, verb: 'list', fields: [['data', 'kept']] })),
};
const DEFINITION = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'widgets.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { kind: 'Widget', plural: 'widgets' },
    versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
  },
};
const map = (name) => object('ConfigMap', name, 'default', { data: { kept: name, dropped: name } });
const soon = (check) => expect.poll(check, { timeout: 60_000, interval: 200 });

/** Passes connections on to a port. After `stall`, those that are open stay so and carry nothing, as behind a firewall that has forgotten them. */
async function startRelay(target) {
  const sockets = new Set();
  const server = createServer((client) => {
    const upstream = connect(target, '127.0.0.1');
    for (const [from, to] of [
      [client, upstream],
      [upstream, client],
    ]) {
      sockets.add(from);
      from.on('error', () => to.destroy()).on('close', () => sockets.delete(from));
      from.pipe(to);
    }
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    port: server.address().port,
    stall: () => [...sockets].map((one) => one.unpipe()),
    close: () => [server.close(), ...[...sockets].map((one) => one.destroy())],
  };
}

let cluster: Cluster;
let folder: string;
let relay: Awaited<ReturnType<typeof startRelay>>;
let api: PodApi;
let kubectl: ClusterClient;
beforeAll(async () => {
  cluster = await startCluster(inject('programs'));
  const sender = senderManifests({
    project: { url: 'https://postern.test', publicKeys: [], image: 'postern:1' },
    cluster: 'prod',
    credentials: { kind: 'own' },
    account: 'postern-sender',
    pod: { tolerations: [{ operator: 'Exists' }], imagePullSecrets: [{ name: 'registry' }] },
    scope: SCOPE,
    probes: true,
  });
  const maps = Array.from({ length: 30 }, (_, at) => map(`map-${at}`));
  await cluster.kubectl(['create', '--validate=strict', '-f', '-'], listOf([namespace('postern'), sender, maps]));
  await cluster.kubectl(['label', 'configmap', 'map-2', 'a=b']);
  folder = temporaryFolder('account');
  await writeFile(join(folder, 'token'), await cluster.kubectl(['create', 'token', '-n', 'postern', 'postern-sender']));
  await writeFile(join(folder, 'ca.crt'), cluster.certificate);
  relay = await startRelay(Number(new URL(cluster.url).port));
  api = podApi({
    KUBERNETES_SERVICE_HOST: '127.0.0.1',
    KUBERNETES_SERVICE_PORT: String(relay.port),
    POSTERN_SERVICE_ACCOUNT_DIR: folder,
  });
  const PATH = `${inject('programs')}:${process.env.PATH}`;
  kubectl = kubectlClient(testIo('', { PATH, HOME: folder, KUBECONFIG: cluster.kubeconfig }), 'admin');
});
afterAll(async () => {
  relay?.close();
  await cluster?.stop();
});

it('discovery, the version and the probe', async () => {
  const client = podClient(api);
  const resourcesOf = async (one) => new Set((await one.resources()).served);
  expect(await resourcesOf(client)).toEqual(await resourcesOf(kubectl));
  expect(await observe(client, 'prod')).toEqual({ ...(await observe(kubectl, 'prod')), server: '' });
  expect(await probeCluster(client, 'installed')).toMatchObject({ kind: 'uncalled' });
  await expect(client.list({ resource: 'secrets' })).rejects.toMatchObject({ code: 'forbidden' });
});

it('an apply refuses a field that the API server does not know, and does not drop it', async () => {
  const webhook = {
    name: 'a.postern.test',
    clientConfig: { url: 'https://127.0.0.1:1' },
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
    futureConditions: [],
  };
  const configuration = {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingWebhookConfiguration',
    metadata: { name: 'future' },
    webhooks: [webhook],
  };
  await expect(kubectl.apply([configuration])).rejects.toThrow('futureConditions: field not declared in schema');
});

it('a watch reports what exists, and then a change', async () => {
  const stop = new AbortController();
  let count = 0;
  const watching = podClient(api).watch({ resource: 'namespaces' }, () => (count += 1), stop.signal);
  const ended = watching.catch(({ message }) => message);
  await expect.poll(() => count, { timeout: 30_000 }).toBe(1);
  await kubectl.apply([{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'watched' } }]);
  await expect.poll(() => count, { timeout: 30_000 }).toBe(2);
  stop.abort();
  await ended;
});

describe('a confirmation', () => {
  const LOOKUP = { namespaces: false, access: false, params: [], lookups: SCOPE.lookups.slice(0, 1) };

  /** `through` can replace the calls of the API. `listings` counts the first pages. */
  async function startMirrored(scope, times, through = api) {
    const stop = new AbortController();
    onTestFinished(() => stop.abort());
    const mirrored = { listings: 0, read: (since = 0) => mirrors.read(listsOf(scope), since) };

    const counting = (path, options) => {
      if (/limit=25$/.test(path)) mirrored.listings++;
      return through(path, options);
    };
    const options = { signal: stop.signal, now: Date.now, maxBytes: 2 ** 25, times: { ...MIRROR_TIMES, ...times } };
    const mirrors = startMirrors(counting, podClient(api), options);
    await mirrored.read();
    return Object.assign(mirrored, { listings: 0 });
  }

  const confirmedAt = async ({ read }, since = 0) => Math.min(...(await read(since)).map((list) => list.confirmedAt));
  const createAll = (objects) => cluster.kubectl(['create', '--validate=false', '-f', '-'], listOf(objects));

  it('comes for lists that never change, with the generated rights and without a listing', async () => {
    const mirrored = await startMirrored({ ...SCOPE, lookups: LOOKUP.lookups }, { watchSeconds: 5, quickListingMs: 0 });
    // The version of etcd moves on.
    await createAll([object('ServiceAccount', 'other', 'default')]);

    const regularlySince = Date.now();
    await soon(() => confirmedAt(mirrored)).toBeGreaterThan(regularlySince);
    const askedSince = Date.now();
    await soon(() => confirmedAt(mirrored, askedSince)).toBeGreaterThanOrEqual(askedSince);
    expect(mirrored.listings).toBe(0);
  });

  it('comes for a list that always changes, without a listing', async () => {
    const mirrored = await startMirrored(LOOKUP, { watchSeconds: 5, quickListingMs: 0 });
    let isChanging = true;
    const changeAlways = async () => {
      for (let round = 0; isChanging; round++)
        await createAll(Array.from({ length: 50 }, (_, at) => map(`busy-${round}-${at}`)));
    };
    const changing = changeAlways();
    onTestFinished(async () => {
      isChanging = false;
      await changing;
    });

    const regularlySince = Date.now();
    await soon(() => confirmedAt(mirrored)).toBeGreaterThan(regularlySince);
    const askedSince = Date.now();
    await soon(() => confirmedAt(mirrored, askedSince)).toBeGreaterThanOrEqual(askedSince);
    expect(mirrored.listings).toBe(0);
  });

  it.each([
    ['regular', false],
    ['asked for', true],
  ])('that is %s does not come while watches end on time with a backlog', async (_, asks) => {
    const LARGE = Array.from({ length: 30 }, (_, at) =>
      object('ConfigMap', `large-${at}`, 'default', { labels: { large: 'yes' }, data: { text: 'x'.repeat(500_000) } }),
    );
    onTestFinished(() =>
      cluster.kubectl(['delete', '--raw', '/api/v1/namespaces/default/configmaps?labelSelector=large']),
    );

    // The first watch begins after the changes. Each is read only when its time is nearly over.
    let since = Number.POSITIVE_INFINITY;
    const lagging = async (path, options) => {
      const seconds = Number(/timeoutSeconds=(\d+)/.exec(path)?.[1]);
      if (seconds && since === Number.POSITIVE_INFINITY) {
        await createAll(LARGE);
        await sleep(1_000);
        since = Date.now();
      }
      const response = await api(path, { ...options, timeoutMs: 60_000 });
      if (seconds) await sleep(1_000 * seconds + 200);
      return response.on('error', () => undefined);
    };
    const mirrored = await startMirrored(
      LOOKUP,
      { watchSeconds: 1, quickListingMs: 0, confirmMs: 0, firstListingMs: 600_000 },
      lagging,
    );

    let countOnceConfirmed: number | undefined;
    await soon(async () => {
      const [{ tables, confirmedAt: time }] = await mirrored.read(asks ? since : 0);
      const count = [...tables[0].entries()].filter(([key]) => key.includes('large-')).length;
      if (time >= since) countOnceConfirmed ??= count;
      return countOnceConfirmed;
    }).toBeDefined();
    expect(countOnceConfirmed).toBe(LARGE.length);
  });
});

describe('snapshots', { shuffle: false }, () => {
  const stop = new AbortController();
  let mirrors: Mirrors;

  /**
   * After a stall, a request can go out on a dead connection. By default it would wait for a minute, which is all the
   * time that `soon` allows, also in the tests that follow.
   */
  const apiWithShortTimeout = (path, options) => api(path, { timeoutMs: 10_000, ...options });

  beforeAll(() => {
    const times = { watchSeconds: 4, retryMs: 500, graceMs: 0, tooLargeRetryMs: 500, firstListingMs: 60_000 };
    const options = { signal: stop.signal, now: Date.now, maxBytes: 2 ** 25, times };
    mirrors = startMirrors(apiWithShortTimeout, podClient(api), options);
  });
  afterAll(() => stop.abort());

  /** The document, or why it is old or absent. With a client it is listed directly. */
  const snapshot = async (client = undefined) => {
    if (client) return (await readFacts(client, SCOPE, 'self-managed')).document;
    const { document, contents } = await documentOf(mirrors, SCOPE);
    return contents.find(({ error }) => error)?.error.message ?? document;
  };
  const create = (...objects) => cluster.kubectl(['create', '-f', '-'], listOf(objects));
  /** The names in the lists of the look-ups. */
  const names = async () => (await snapshot()).objects?.flat().map(({ metadata }) => metadata.name) ?? [];
  const newToken = async () =>
    writeFile(join(folder, 'token'), await cluster.kubectl(['create', 'token', '-n', 'postern', 'postern-sender']));

  it('have only the fields that policies read', async () => {
    const expected = await snapshot(kubectl);
    expect([expected.params['v1/ConfigMap'].length, expected.objects[1]]).toEqual([2, []]);
    expect(expected.objects[0]).toContainEqual({
      metadata: { name: 'map-9', namespace: 'default' },
      data: { kept: 'map-9' },
    });
    await soon(snapshot).toEqual(expected);
  });

  it('etcd is restored while the sender runs', async () => {
    const restore = await cluster.backUp();
    // More changes than the restored server makes by itself, so that it stays behind the version of the watches.
    await create(Array.from({ length: 60 }, (_, at) => map(`lost-${at}`)));
    await soon(names).toContain('lost-59');
    await restore();
    await create(map('late'), namespace('late'));
    await cluster.kubectl(['delete', 'configmap', 'map-1']);
    await soon(names).toContain('late');
    await soon(snapshot).toEqual(await snapshot(kubectl));
  });

  it('a watch stalls in silence', async () => {
    relay.stall();
    await create(map('unseen'));
    await soon(snapshot).toMatch(/has stalled|no answer within/);
    await soon(names).toContain('unseen');
  });

  it('a right is withdrawn', async () => {
    const bindSender = (name) =>
      cluster.kubectl([
        'patch',
        'clusterrolebinding',
        'postern-facts',
        '--type=json',
        `--patch=${JSON.stringify([{ op: 'replace', path: '/subjects/0/name', value: name }])}`,
      ]);
    await bindSender('nobody');
    await soon(snapshot).toMatch('403');
    await create(map('meanwhile'));
    await bindSender('postern-sender');
    await soon(names).toContain('meanwhile');
  });

  it('a definition is removed and installed again', async () => {
    for (const name of ['first', 'second']) {
      await create(DEFINITION);
      await soon(() => create({ ...object('Widget', name), apiVersion: 'example.com/v1' }).catch(String)).toContain(
        'created',
      );
      await soon(names).toContain(name);
      await cluster.kubectl(['delete', 'crd', DEFINITION.metadata.name]);
      await soon(async () => (await snapshot()).objects?.[1]).toEqual([]);
    }
  });

  it('the token of the service account is rotated', async () => {
    await cluster.kubectl(['delete', 'serviceaccount', '-n', 'postern', 'postern-sender']);
    await cluster.kubectl(['create', 'serviceaccount', '-n', 'postern', 'postern-sender']);
    await soon(snapshot).toMatch('401');
    await create(map('rotated'));
    await newToken();
    await soon(names).toContain('rotated');
  });
});

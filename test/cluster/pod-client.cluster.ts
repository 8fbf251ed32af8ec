/** What a sender reads with its service account and its generated roles is what kubectl reads, also across a restart of the API server. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, inject, it, onTestFinished } from 'vitest';
import { type ClusterClient, kubectlClient, type PodApi, podApi, podClient } from '#authoring/cluster';
import { readFacts } from '#fleet/operations';
import { observe } from '#fleet/operations/observe/directly.ts';
import { probeCluster } from '#fleet/operations/observe/probe.ts';
import { senderManifests } from '#fleet/operations/pods/sender.ts';
import { mirroredClient } from '#sender/mirrored-client.ts';
import { testIo } from '../apps/cli/fake-io.ts';
import { namespace, object } from '../fleet/operations/manifests.ts';
import { type Cluster, startCluster } from './cluster.ts';
import { listOf } from './project.ts';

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
const map = (name) => object('ConfigMap', name, 'default', { data: { kept: name, dropped: name } });
const soon = (check) => expect.poll(check, { timeout: 60_000, interval: 200 });

let cluster: Cluster;
let folder: string;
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
  folder = await mkdtemp(join(tmpdir(), 'postern-account-'));
  await writeFile(join(folder, 'token'), await cluster.kubectl(['create', 'token', '-n', 'postern', 'postern-sender']));
  await writeFile(join(folder, 'ca.crt'), cluster.certificate);
  const { hostname, port } = new URL(cluster.url);
  api = podApi({
    KUBERNETES_SERVICE_HOST: hostname,
    KUBERNETES_SERVICE_PORT: port,
    POSTERN_SERVICE_ACCOUNT_DIR: folder,
  });
  const PATH = `${inject('programs')}:${process.env.PATH}`;
  kubectl = kubectlClient(testIo('', { PATH, HOME: folder, KUBECONFIG: cluster.kubeconfig }), 'admin');
});
afterAll(async () => {
  await cluster?.stop();
  await rm(folder, { recursive: true, force: true });
});

it('discovery, the version and the probe', async () => {
  const client = podClient(api);
  const resourcesOf = async (one) => new Set((await one.resources()).served);
  expect(await resourcesOf(client)).toEqual(await resourcesOf(kubectl));
  expect(await observe(client, 'prod')).toEqual({ ...(await observe(kubectl, 'prod')), server: '' });
  expect(await probeCluster(client, 'installed')).toMatchObject({ kind: 'uncalled' });
  await expect(client.list({ resource: 'secrets' })).rejects.toMatchObject({ code: 'forbidden' });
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

it('snapshots', async () => {
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const { client } = mirroredClient(api, stop.signal);
  const snapshot = async (reader = client) => {
    const { document, failures } = await readFacts(reader, SCOPE, 'self-managed');
    return failures.length > 0 ? 'none' : document;
  };
  const expected = await snapshot(kubectl);
  expect([expected.params['v1/ConfigMap'].length, expected.objects[1]]).toEqual([2, []]);
  expect(expected.objects[0]).toContainEqual({
    metadata: { name: 'map-9', namespace: 'default' },
    data: { kept: 'map-9' },
  });
  await soon(snapshot).toEqual(expected);

  const restarted = cluster.restart();
  await soon(snapshot).toBe('none');
  await restarted;
  await cluster.kubectl(['create', '-f', '-'], listOf([map('new'), namespace('new')]));
  await cluster.kubectl(['delete', 'configmap', 'map-1']);
  await soon(snapshot).toEqual(await snapshot(kubectl));
});

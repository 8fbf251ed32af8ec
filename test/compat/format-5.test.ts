/** Format 5: a cluster's own keys. The frozen cluster is in the middle of a rotation, and still uses its first token and key. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { fleetStatus, readCluster } from '#fleet/operations';
import { createArchive } from '#fleet/operations/archive/archive.ts';
import { clusterFormatOf, factsKey, signedStore } from '#runtime/bundle';
import { fileStore } from '#runtime/store/fs.ts';
import { NO_ACCESS } from '../fleet/operations/fake-cluster.ts';
import { namespace } from '../fleet/operations/manifests.ts';
import { createWorld } from '../fleet/operations/world.ts';

const FIXTURE = 'test/compat/fixtures/format-5';
const { time, project, webhooks } = JSON.parse(readFileSync(`${FIXTURE}/recorded.json`, 'utf8'));

async function open(frozen = fileStore(`${FIXTURE}/store`)) {
  const world = await createWorld({}, time);
  Object.assign(world.project, project);
  const store = signedStore(frozen, { trusted: project.publicKeys });
  world.app = world.startFunction({ store });
  world.cluster('prod').put(...webhooks, namespace('openshift-etcd'));
  return { world, store };
}

it('a frozen store serves the cluster by the snapshot and the report that its own key has signed', async () => {
  const { world, store } = await open();
  const sent = [['good'], ['bad'], ['bad', 'openshift-etcd']];
  expect(await Promise.all(sent.map((one) => world.verdict('prod', 'ConfigMap', ...one)))).toEqual([
    'admitted',
    'denied',
    'admitted',
  ]);
  const cluster = await readCluster(store, 'prod');
  expect([clusterFormatOf(cluster), cluster.keys]).toEqual([
    5,
    project.clusters.prod.credentials.map(({ key }) => key),
  ]);
  const { clusters } = await fleetStatus(
    world.fleet({ store, archive: createArchive(store), cluster: () => NO_ACCESS }),
    true,
  );
  expect(clusters).toMatchObject([
    { state: 'enforcing', tokens: 2, connection: { excludedNamespaces: ['kube-system', 'openshift-*'] } },
  ]);
});

it('the frozen mark of a snapshot that was too large denies', async () => {
  const frozen = fileStore(`${FIXTURE}/store`);
  const mark = { kind: 'object', etag: 'mark', bytes: new Uint8Array(readFileSync(`${FIXTURE}/too-large.json.gz`)) };
  const { world } = await open({
    ...frozen,
    get: async (key, options) => (key === factsKey('prod') ? mark : frozen.get(key, options)),
  });
  expect(await world.verdict('prod', 'ConfigMap', 'good')).toBe('denied');
});

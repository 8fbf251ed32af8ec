/** Format 5: a cluster's own keys, its inventory, and exceptions for values. The frozen cluster is in the middle of a rotation, and still uses its first token and key. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { loadPolicies, viewOf } from '#engine/policy';
import { fleetStatus, inventoryReader, readCluster, readInventory } from '#fleet/operations';
import { createArchive } from '#fleet/operations/bundles/archive.ts';
import { decodeBundle, factsKey, readChannel, signedStore } from '#runtime/bundle';
import { fileStore } from '#runtime/store/fs.ts';
import { NO_ACCESS } from '../fleet/operations/fake-cluster.ts';
import { createWorld } from '../fleet/operations/world.ts';
import { exception, namespace, object, policy, requestOf } from '../support/fixtures/manifests.ts';
import { decide } from '../support/fixtures/policies.ts';

const FIXTURE = 'test/compat/fixtures/format-5';
const { time, project, webhooks } = JSON.parse(readFileSync(`${FIXTURE}/recorded.json`, 'utf8'));

async function open(frozen = fileStore(`${FIXTURE}/store`)) {
  const world = await createWorld({}, time);
  Object.assign(world.project, project);
  // The frozen cluster is from before these were on by default.
  Object.assign(world.project.clusters.prod, { failClosed: false, prefilter: false, mutateFirst: false });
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
  expect(cluster.keys).toEqual(project.clusters.prod.credentials.map(({ key }) => key));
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

it('an exception with a condition raises the bundle format of a channel from 4 to 5', async () => {
  const world = await createWorld();
  const excepted = (spec) => [policy('maps'), exception('e', { policies: ['maps'], expires: '2099-01-01', ...spec })];
  const [patterned, conditional] = [
    { namespaces: ['team-*'] },
    { matchConditions: [{ name: 'a', expression: 'false' }] },
  ];
  const formatAfter = async (spec) => {
    await world.publish(excepted(spec));
    return (await readChannel(world.fleet().store, 'stable')).channel.bundleFormat;
  };
  expect(await formatAfter(patterned)).toBe(4);
  expect([await formatAfter(conditional), await formatAfter(patterned)]).toEqual([5, 4]);
});

it('a frozen inventory is read as a cluster', async () => {
  const bytes = new Uint8Array(readFileSync(`${FIXTURE}/inventory.json.gz`));
  const store = { get: async () => ({ kind: 'object', etag: 'a', bytes }) };
  const { time: listedAt } = JSON.parse(String(gunzipSync(bytes)));
  const reader = inventoryReader(await readInventory(store, 'prod', {}, Date.parse(listedAt)));
  const [found] = await reader.list({ resource: 'deployments.apps', namespace: 'shop', name: 'db' });
  expect(found.spec.template.spec.containers[0].args).toEqual(['postern-left-out']);
  expect(await reader.list({ resource: 'namespaces' })).toContainEqual(expect.objectContaining({ kind: 'Namespace' }));
});

it('a frozen bundle has an exception for an image and a condition', async () => {
  const { compiled } = await decodeBundle(new Uint8Array(readFileSync(`${FIXTURE}/bundle.json.gz`)), undefined);
  const set = loadPolicies(viewOf(compiled, { now: 0 }));
  const isAdmitted = (name, image) =>
    decide(set, 'validate', requestOf({ ...object('Pod', name, 'shop'), spec: { containers: [{ name: 'a', image }] } }))
      .verdict.allowed;
  expect([
    isAdmitted('agent', 'agent:latest'),
    isAdmitted('agent', 'web:latest'),
    isAdmitted('web', 'agent:latest'),
  ]).toEqual([true, false, false]);
});

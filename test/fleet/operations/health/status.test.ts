/** Green means enforced: each way in which a cluster can stop enforcing shows in `status`. */
import { expect, it } from 'vitest';
import { connectCluster, fleetStatus } from '#fleet/operations';
import { channelKey, clusterKey, factsKey, toBytes } from '#runtime/bundle';
import { exception, mutation, NATIVE, NOT_BAD, policy } from '../../../support/fixtures/manifests.ts';
import { putDocument } from '../../../support/fixtures/served.ts';
import { createWorld, fileOf } from '../world.ts';

const LEGACY = exception('legacy', { policies: ['maps'], namespaces: ['a'], expires: '2027-01-01T00:02:00Z' });
const POLICIES = [policy('maps', NOT_BAD, NATIVE), mutation('m'), policy('frozen', 'namespaceObject != null'), LEGACY];
const WIDER = [...POLICIES, policy('secrets', 'true', { resources: ['secrets'] })];
const VALIDATING = 'ValidatingWebhookConfiguration postern';
const set = (changes) => (_, cluster) => Object.assign(cluster, changes);
const damage = (key) => (world) => putDocument(world.bucket, key, toBytes('{}'));
const stop = (world) => Object.assign(world, { app: undefined });

it.each([
  ['nothing is wrong', [], 'enforcing', undefined],
  ['this machine cannot reach the cluster', [set({ isDown: true })], 'not verified', /connection refused/],
  ['the API server cannot reach the function', [set({ isCutOff: true })], 'failing', /no route to host/],
  ['the function is down, and the cluster out of reach', [stop, set({ isDown: true })], 'failing', /does not answer/],
  ['the channel is gone', [(world) => world.lost.add(channelKey('stable'))], 'failing', /does not exist/],
  ['the channel is damaged', [damage(channelKey('stable'))], 'failing', /sign/],
  ['the document of the cluster is damaged', [damage(clusterKey('prod'))], 'failing', /sign/],
  ['the cluster is only declared', [(world) => world.lost.add(clusterKey('prod'))], 'pending', /not connected yet/],
  [
    'the channel has expired',
    [(world) => world.publish(POLICIES, { expires: '2027-01-01T00:01:00Z' }), (world) => world.tick(60)],
    'failing',
    /expired: publish/,
  ],
  [
    'the function has not read the new revision yet',
    [
      (world) => Object.assign(world, { app: world.startFunction({ now: () => Date.parse('2027-01-01') }) }),
      (world) => world.verdict('prod', 'ConfigMap', 'good'),
      (world) => world.publish([...POLICIES, policy('more')]),
    ],
    'pending',
    /switches to revision 2/,
  ],
  ['facts are stale', [(world) => world.tick(301)], 'failing', /stale/],
  ['facts are gone', [(world) => world.lost.add(factsKey('prod'))], 'failing', /facts are missing/],
  [
    'the store has lost what the webhooks send',
    [async (world) => (await world.bucket.list('routings/')).map((key) => world.lost.add(key))],
    'failing',
    /^the stored description of a cluster's webhooks, `routings\/\w+\.json\.gz`, is missing/,
  ],
  ['the webhooks are deleted', [(_, { objects }) => objects.delete(VALIDATING)], 'failing', /no validating webhook/],
  [
    'the mutating webhook is deleted',
    [(_, { objects }) => objects.delete('MutatingWebhookConfiguration 0-postern')],
    'failing',
    /Mutating.*deleted/,
  ],
  [
    'an entry got a condition',
    [
      (_, { objects }) =>
        Object.assign(objects.get(VALIDATING).webhooks[0], { matchConditions: [{ name: 'a', expression: 'false' }] }),
    ],
    'failing',
    /was changed/,
  ],
  [
    'the probe is refused, and an entry got a selector',
    [
      (_, { client }) => Object.assign(client, { dryRun: async () => ({ isAdmitted: false, text: 'forbidden' }) }),
      (_, { objects }) =>
        Object.assign(objects.get(VALIDATING).webhooks[0], { objectSelector: { matchLabels: { a: 'b' } } }),
    ],
    'failing',
    /objectSelector\): run `postern sync`/,
  ],
  ['a revision needs new webhooks', [(world) => world.publish(WIDER)], 'pending', /revision 2 needs new webhooks/],
  ['the same, out of reach', [(world) => world.publish(WIDER), set({ isDown: true })], 'pending', /needs new webhooks/],
  [
    'half of a file is applied',
    [
      (world) => world.publish(WIDER),
      async (world, { put }) => put(fileOf(await connectCluster(world.fleet(), 'prod', {}))[1]),
    ],
    'pending',
    /different revisions/,
  ],
  [
    'postern.yaml has another fail mode',
    [({ project }) => Object.assign(project.clusters.prod, { failClosed: false })],
    'pending',
    /still fails closed/,
  ],
  [
    'postern.yaml has other labels',
    [({ project }) => Object.assign(project.clusters.prod, { labels: { a: 'b' } })],
    'pending',
    /other labels than postern.yaml/,
  ],
  [
    'the context is that of another cluster',
    [
      (world) => world.connect('staging'),
      ({ project }) => Object.assign(project.clusters.prod, { context: 'staging' }),
    ],
    'failing',
    /points to the cluster `staging`/,
  ],
  ['an exception of a native policy has ended', [(world) => world.tick(120)], 'pending', /Policy maps is out of date/],
  ['the same, out of reach', [(world) => world.tick(120), set({ isDown: true })], 'pending', /native policies/],
])('%s', async (_, steps, state, reason) => {
  const world = await createWorld({ prod: { facts: 'snapshot' } });
  await world.sync(POLICIES);
  for (const step of steps) await step(world, world.cluster('prod'));
  const { clusters, healthy, undecided, exceptions } = await fleetStatus(world.fleet({ signer: undefined }), true);
  expect(clusters[0]).toMatchObject(reason ? { state, reason: expect.stringMatching(reason) } : { state, revision: 1 });
  expect(healthy).toBe(state === 'enforcing');
  expect(undecided).toBe(state === 'not verified' || undefined);
  if (!reason) expect(exceptions).toMatchObject([{ name: 'legacy', owner: 'team-shop' }]);
});

it('live facts that the function may no longer read are a failure', async () => {
  const world = await createWorld({ prod: {} });
  await world.sync(POLICIES);
  world.cluster('prod').objects.delete('ClusterRole postern-facts');
  world.tick(6);
  expect((await fleetStatus(world.fleet(), true)).clusters).toMatchObject([
    { state: 'failing', reason: expect.stringContaining('403') },
  ]);
});

it('an empty store is not healthy', async () => {
  expect(await fleetStatus((await createWorld()).fleet(), true)).toMatchObject({ healthy: false });
});

it('a cluster with a sender need not answer this machine', async () => {
  const world = await createWorld({ prod: { sender: true } });
  await world.sync(POLICIES);
  world.cluster('prod').isDown = true;
  const [prod] = (await fleetStatus(world.fleet(), true)).clusters;
  expect([prod.state, prod.sender, prod.unanswered]).toEqual(['not verified', { isSilent: true }, undefined]);
});

it('a cluster that refuses the probe is undecided, and its context is not blamed', async () => {
  const world = await createWorld({ prod: {} });
  await world.sync(POLICIES);
  const dryRun = async () => ({ isAdmitted: false, text: 'ingressclasses is forbidden' });
  const client = { ...world.fleet().cluster('prod'), dryRun };
  expect(await fleetStatus(world.fleet({ cluster: () => client }), true)).toMatchObject({
    undecided: true,
    clusters: [{ unanswered: true, reason: 'ingressclasses is forbidden' }],
  });
});

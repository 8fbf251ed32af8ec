/** What `postern sync` warns of, where it stops, and in which order it changes a cluster. */
import { beforeEach, expect, it } from 'vitest';
import { ClusterError } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { fleetStatus, nativePolicies, policyMatrix, readCluster, suspendCluster } from '#fleet/operations';
import { mutation, NATIVE, NOT_BAD, object, policy, withParam } from '../../../support/fixtures/manifests.ts';
import { createWorld, fileOf } from '../world.ts';

let world: Awaited<ReturnType<typeof createWorld>>;
let prod: ReturnType<typeof world.cluster>;
beforeEach(async () => {
  world = await createWorld({ prod: {} });
  prod = world.cluster('prod');
});

const MAPS = policy('maps');
const VALIDATING = 'ValidatingWebhookConfiguration postern';
const sync = async (manifests, more) => (await world.sync(manifests, more)).clusters[0];

it.each([
  ['stabel', '; did you mean `stable`?'],
  ['canery', '; did you mean `canary`?'],
  ['slow', ''],
])('warns that the channel %s is new, and does not move it later', async (channel, hint) => {
  await world.publish([MAPS], { channel: 'canary' });
  world.project.clusters.prod = { channel };
  for (const isDryRun of [true, false])
    expect((await world.sync([MAPS], { isDryRun })).warnings).toEqual([
      `prod: the channel \`${channel}\` is new, and gets later policies only by \`postern promote\`${hint}`,
    ]);
  expect((await world.sync([policy('maps', 'true')])).warnings).toEqual([]);
  expect(await world.verdict('prod', 'ConfigMap', 'bad')).toBe('denied');
});

it('refuses a kubeconfig without a CA when live facts need it: in a dry run too, and before it creates an account', async () => {
  const frozen = [policy('frozen', 'namespaceObject != null')];
  const { endpoint } = prod.client;
  const refuse = () => Promise.reject(new InputError('no CA'));
  prod.client.endpoint = refuse;
  for (const isDryRun of [true, false]) expect((await sync(frozen, { isDryRun })).failure).toBe('no CA');
  expect(world.writes.filter((one) => one.startsWith('prod:'))).toEqual([]);
  prod.client.endpoint = endpoint;
  await sync(frozen);
  prod.client.endpoint = refuse;
  expect(await sync(frozen)).toMatchObject({ enforcing: 1 });
});

it('keeps a native policy while the API server still uses the old webhooks', async () => {
  await sync([policy('maps', NOT_BAD, NATIVE)]);
  const { apply } = prod.client;
  prod.client.apply = (some) => apply(some.filter(({ metadata }) => metadata.name !== 'postern'));
  expect((await sync([MAPS, mutation('m')])).failure).toContain('still uses other webhooks');
  expect([...prod.objects.keys()]).toContain('ValidatingAdmissionPolicy maps');
});

it('keeps the old token while a copy of the webhooks has it', async () => {
  await sync([MAPS]);
  const original = prod.objects.get(VALIDATING);
  prod.put({ ...original, metadata: { ...original.metadata, name: 'copy' } });
  expect((await sync([MAPS], { rotates: true })).failure).toContain('still has the old token');
  expect((await readCluster(world.store, 'prod')).tokens).toHaveLength(2);
});

it('repairs changed webhooks when the cluster refuses a preview', async () => {
  await sync([MAPS]);
  prod.objects.get(VALIDATING).webhooks[0].rules = [];
  prod.client.preview = () => Promise.reject(new InputError('forbidden'));
  expect((await sync([MAPS])).actions).toEqual([`apply ${VALIDATING}`]);
  expect(await world.verdict('prod', 'ConfigMap', 'bad')).toBe('denied');
});

it('gives the API server time to watch params before a native binding needs them', async () => {
  const times = new Map();
  world.beforeWrite = (what) => void times.set(what, world.now());
  const reading = { ...NATIVE, ...withParam({ name: 'p', namespace: 'default' }) };
  await sync([policy('maps', 'params != null', reading)]);
  const [, param] = [...times].find(([what]) => what.includes('postern-param-watch'));
  expect(times.get('apply ValidatingAdmissionPolicyBinding maps') - param).toBe(5_000);
});

it('removes a mutation after the validation that may rely on it', async () => {
  await sync([MAPS, mutation('a'), mutation('b')]);
  await world.publish([policy('secrets', 'true', { resources: ['secrets'] }), mutation('a')]);
  expect(fileOf(await world.connect('prod'))[0].kind).toBe('ValidatingWebhookConfiguration');
});

it('does not call a function behind a Service from this machine', async () => {
  await world.publish([MAPS]);
  world.app = undefined;
  const [webhook] = fileOf(await world.connect('prod', { service: 'system/postern:8443' })).flatMap(
    (one) => one.webhooks,
  );
  expect(webhook.clientConfig.service).toMatchObject({ namespace: 'system', name: 'postern', port: 8443 });
});

it('warns once of what the version of several clusters gets wrong', async () => {
  world.project.clusters.dev = {};
  for (const name of ['dev', 'prod']) world.cluster(name).kubernetes = '1.32';
  await sync([MAPS]);
  const { diagnostics } = await world.publish([policy('maps', 'cidr("::/0").containsCIDR(object.data.range)')]);
  expect(diagnostics).toMatchObject([{ message: expect.stringContaining('1.32') }]);
});

it('shows a policy as pending while the cluster lacks its new param', async () => {
  const limited = (most) => [
    policy('maps', 'params != null', withParam({ name: 'p', namespace: 'default' })),
    object('ConfigMap', 'p', 'default', { data: { most } }),
  ];
  await sync([...limited('1'), policy('same')]);
  await world.publish([...limited('2'), policy('same'), mutation('m')]);
  const [{ cells }] = (await policyMatrix(world.fleet(), await fleetStatus(world.fleet(), true))).clusters;
  expect(Object.fromEntries(cells.map((one) => [one.policy, [one.action, one.pending]]))).toEqual({
    maps: ['deny', 'deny'],
    same: ['deny', undefined],
    m: ['none', 'mutate'],
  });
});

it('refuses a native copy that is too large, before it publishes', async () => {
  const reading = policy('maps', 'params != null', { ...NATIVE, ...withParam({ name: 'p', namespace: 'a' }) });
  const param = object('ConfigMap', 'p', 'a', { data: { a: 'x'.repeat(100_000) } });
  await expect(sync([reading, param])).rejects.toThrow('characters in an expression');
  expect(world.writes).toEqual([]);
});

it('names a policy that denies the probe, and removes a native copy without one', async () => {
  await sync([MAPS, policy('old', NOT_BAD, NATIVE)]);
  expect([
    (await nativePolicies(world.store, [])).validate,
    (await nativePolicies(world.store, ['dev'])).validate,
  ]).toEqual([['old'], []]);
  const text = "ValidatingAdmissionPolicy 'owner' with binding 'b' denied request: no";
  prod.client.dryRun = async () => ({ isAdmitted: false, text });
  expect((await sync([MAPS])).failure).toMatch(/'owner' denies the probe.*match condition/);
  expect(prod.objects.has('ValidatingAdmissionPolicyBinding old')).toBe(false);
});

it('applies a sender that the old webhooks deny after the new ones', async () => {
  await sync([MAPS]);
  Object.assign(world.project, { store: 's3://bundles', image: 'postern:1' });
  prod.isPrivate = true;
  const old = prod.objects.get(VALIDATING);
  world.beforeWrite = (what) =>
    what.includes('Deployment') && prod.objects.get(VALIDATING) === old && Promise.reject(new InputError('denied'));
  expect(await sync([policy('frozen', 'namespaceObject != null')])).toMatchObject({ enforcing: 2 });
  expect(prod.objects.has('Deployment postern/postern-facts')).toBe(true);
});

it('suspend retries while a deleted binding denies, and fails for another cluster or when it is undone', async () => {
  await sync([MAPS]);
  const [old, denials] = [prod.objects.get(VALIDATING), [new ClusterError('denied', 'binding b denied request')]];
  await expect(suspendCluster(prod.client, 'dev', world.sleep)).rejects.toThrow('connected as `prod`');
  world.beforeWrite = () => denials.length > 0 && Promise.reject(denials.pop());
  await expect(suspendCluster(prod.client, 'prod', async () => prod.put(old))).rejects.toThrow('applied again');
  const { list } = prod.client;
  prod.client.list = (query) =>
    query.resource.includes('policies') ? Promise.reject(new ClusterError('forbidden', 'forbidden')) : list(query);
  await expect(suspendCluster(prod.client, 'prod', world.sleep)).rejects.toThrow('forbidden');
  expect(await world.verdict('prod', 'ConfigMap', 'bad')).toBe('admitted');
  expect(await sync([MAPS])).toMatchObject({ enforcing: 1 });
});

it('gives all entries the timeout of the project or the cluster, and shows a change as pending', async () => {
  const timeouts = () => [...new Set(prod.objects.get(VALIDATING).webhooks.map((one) => one.timeoutSeconds))];
  world.project.timeoutSeconds = 12;
  await sync([MAPS]);
  expect(timeouts()).toEqual([12]);
  world.project.clusters.prod.timeoutSeconds = 2;
  expect((await fleetStatus(world.fleet(), true)).clusters[0].reason).toContain('its timeout is still 12 s');
  expect((await sync([MAPS])).actions).toContain('timeout: 12 s to 2 s');
  expect(timeouts()).toEqual([2]);
  expect((await fleetStatus(world.fleet(), true)).clusters[0].state).toBe('enforcing');
});

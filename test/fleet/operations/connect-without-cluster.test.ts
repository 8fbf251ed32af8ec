/** `connect` and `rotate` for a cluster that this machine cannot reach, by what the function accepts afterwards. */
import { beforeEach, expect, it } from 'vitest';
import { readArguments } from '#apps/cli/arguments.ts';
import { readNewUrl, URL_FLAG } from '#apps/cli/connect/url-flag.ts';
import { webhookUrls } from '#apps/cli/connect/webhook-urls.ts';
import { writeConnectionFiles } from '#apps/cli/connect/write-files.ts';
import { ClusterError } from '#cluster-client';
import {
  changeCluster,
  connectCluster,
  disconnectCluster,
  endOldToken,
  fleetStatus,
  readCluster,
  reminders,
  rotateWithoutCluster,
} from '#fleet/operations';
import { sendFactsOnce } from '#fleet/operations/facts/send.ts';
import { testIo } from '../../support/fake-io.ts';
import { namespace, policy } from '../../support/fixtures/manifests.ts';
import { createWorld, fileOf } from './world.ts';

let world: Awaited<ReturnType<typeof createWorld>>;
beforeEach(async () => {
  world = await createWorld();
  await world.publish([policy('maps')]);
});

/** It has no method, so any use of the cluster throws. */
const NO_CLIENT = {};
const farFleet = () => world.fleet({ cluster: () => NO_CLIENT });
const connect = (settings = {}) => connectCluster(farFleet(), 'prod', settings, { withoutCluster: true });
const PODS = policy('pods', 'true', { resources: ['pods'] });

async function verdictWith(connected) {
  world.cluster('prod').put(...fileOf(connected));
  world.tick();
  return world.verdict('prod', 'ConfigMap', 'bad');
}

it('the URLs outlast new policies, and a run with access', async () => {
  const first = await connect();
  expect(await verdictWith(first)).toBe('denied');

  await world.publish([policy('maps'), PODS]);
  expect((await fleetStatus(world.fleet(), false)).clusters[0].reason).toContain('connect prod --without-cluster');
  expect(webhookUrls(await connect())).toEqual(webhookUrls(first));
  expect(webhookUrls(await world.connect('prod'))).toEqual(webhookUrls(first));
});

it('the routing that the cluster may have is not retired, however old it is', async () => {
  const { plan } = await connect();
  world.tick(40 * 86_400);
  await world.publish([policy('maps'), PODS]);

  expect((await connect()).cluster.routings.map(({ routing }) => routing)).toContain(plan.served.routing);
});

it('policies that need facts get no webhooks until a snapshot is stored', async () => {
  await world.publish([policy('maps', "namespaceObject.metadata.name != 'default'")]);
  expect((await connect()).failure).toMatchObject({ isAboutFacts: true });

  world.cluster('prod').put(namespace('default'));
  await sendFactsOnce(world.fleet(), 'prod', 'prod');
  const connected = await connect();
  expect([connected.failure, await verdictWith(connected)]).toEqual([undefined, 'denied']);
});

it('only the command that status prints ends the old token', async () => {
  const old = await connect({ failClosed: true });
  const rotated = await rotateWithoutCluster(farFleet(), 'prod');
  expect(fileOf(await rotateWithoutCluster(farFleet(), 'prod'))).toEqual(fileOf(rotated));
  expect(fileOf(await connect())).toEqual(fileOf(rotated));
  expect([await verdictWith(old), await verdictWith(rotated)]).toEqual(['denied', 'denied']);

  const status = await fleetStatus(world.fleet(), false);
  expect(reminders(status, world.project, world.now()).join()).toContain('`postern rotate prod --end-old-token`');

  expect([await endOldToken(farFleet(), 'prod'), await endOldToken(farFleet(), 'prod')]).toEqual([true, false]);
  expect([await verdictWith(old), await verdictWith(rotated)]).toEqual(['refused', 'denied']);
});

it('a rotation that fails says that the old token must stay', async () => {
  await connect();
  world.app = undefined;
  const [connectIo, rotateIo] = [testIo(), testIo()];

  expect(await writeConnectionFiles(await connect(), world.project, '-', connectIo)).toBe(3);
  expect(await writeConnectionFiles(await rotateWithoutCluster(farFleet(), 'prod'), world.project, '-', rotateIo)).toBe(
    3,
  );

  expect(connectIo.errors()).not.toContain('two tokens');
  expect(rotateIo.errors()).toContain('do not end the old one');
  expect((await readCluster(world.store, 'prod')).tokens).toHaveLength(2);
});

it('disconnect says how to end the token without access', async () => {
  const connected = await connect({ failClosed: true });
  const fail = () => Promise.reject(new ClusterError('other', 'no such context'));
  const fleet = world.fleet({ cluster: () => ({ info: fail, get: fail, list: fail }) });

  await expect(disconnectCluster(fleet, 'prod', undefined, false)).rejects.toThrow('add --force');
  expect(await verdictWith(connected)).toBe('denied');

  await disconnectCluster(fleet, 'prod', undefined, true);
  expect(await verdictWith(connected)).toBe('refused');
});

it.each(['postern.yaml', 'the store'])('a cluster that has joined by %s is refused', async (where) => {
  const { cluster } = await connect();
  const [token] = cluster.tokens;
  if (where === 'postern.yaml') world.project.clusters.prod = { credentials: [{ token, key: 'key' }] };
  else
    await changeCluster(world.store, 'prod', cluster, { ...cluster, connection: { record: { callerDigest: token } } });
  const before = await readCluster(world.store, 'prod');

  await expect(connect()).rejects.toThrow('prod has joined');
  await expect(rotateWithoutCluster(farFleet(), 'prod')).rejects.toThrow('join prod --rotate');
  await expect(endOldToken(farFleet(), 'prod')).rejects.toThrow('join prod --rotate');
  expect(await readCluster(world.store, 'prod')).toEqual(before);
});

const newUrl = (given, url) => readNewUrl(readArguments(['--url', given], { url: URL_FLAG }), { url });

it('--url fills in a missing address, and replaces none', () => {
  expect(newUrl('https://a.test/prod/')).toBe('https://a.test/prod');
  expect(newUrl('https://a.test/', 'https://a.test')).toBeUndefined();
  expect(() => newUrl('https://b.test', 'https://a.test')).toThrow('would redirect all clusters');
});

it.each([
  '',
  'a.test',
  'http://a.test',
  'https://a.test?b',
  'https://me:secret@a.test',
  'https://a.test/v1/clusters/a/b',
])('no API server would call the --url %j', (url) => expect(() => newUrl(url)).toThrow('--url'));

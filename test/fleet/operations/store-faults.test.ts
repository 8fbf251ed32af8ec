/** Operations on a store that has lost something, does not answer, or has another writer. */
import { beforeEach, expect, it } from 'vitest';
import {
  changeCluster,
  disconnectCluster,
  fleetStatus,
  policiesOf,
  policyMatrix,
  readCluster,
  readExemptions,
  readReserve,
  signStore,
  verifyStore,
} from '#fleet/operations';
import { bundleKey, channelKey, clusterKey, gzip, readChannel, routingKey, toBytes } from '#runtime/bundle';
import { revisionKey } from '#runtime/bundle/keys.ts';
import { NOT_BAD, policy } from '../../support/fixtures/manifests.ts';
import { putDocument } from '../../support/fixtures/served.ts';
import { createWorld } from './world.ts';

const MAPS = policy('maps');
const SECRETS = policy('secrets', NOT_BAD, { resources: ['secrets'] });

let world: Awaited<ReturnType<typeof createWorld>>;
let bundle = '';
beforeEach(async () => {
  world = await createWorld({ prod: {} });
  bundle = bundleKey((await world.sync([MAPS])).moves[0].channel.digest);
  world.writes.length = 0;
});
const prod = () => readCluster(world.store, 'prod');

it('webhooks keep covering a rollback when the history cannot be read for a moment', async () => {
  await world.sync([SECRETS]);
  world.unavailable.add(revisionKey('stable', 1));
  const { clusters } = await world.sync([SECRETS]);
  world.unavailable.clear();
  await world.move({ kind: 'rollback' });
  expect(await world.verdict('prod', 'ConfigMap', 'bad')).toBe('denied');
  expect(clusters[0].failure).toBe('the store does not answer');
});

it('a rollback passes a gap in the history, but does not take an outage for one', async () => {
  await world.publish([policy('maps', 'true')], { candidate: { clusters: ['prod'] } });
  await world.publish([policy('maps', 'true')]);
  world.unavailable.add(revisionKey('stable', 1));
  await expect(world.move({ kind: 'rollback', to: 2 })).rejects.toThrow('does not answer');
  world.unavailable.clear();
  world.lost.add(revisionKey('stable', 1));
  await expect(world.move({ kind: 'rollback', to: 1 })).rejects.toThrow('has no revision 1');
  await world.move({ kind: 'rollback', to: 2 });
  expect(await world.verdict('prod', 'ConfigMap', 'bad')).toBe('denied');
});

it('nothing is published while the document of a cluster cannot be read', async () => {
  world.unavailable.add(clusterKey('prod'));
  await expect(world.publish([SECRETS])).rejects.toThrow('does not answer');
  expect(world.writes).toEqual([]);
});

it('a lost bundle has no policies and can be replaced; an outage is an error', async () => {
  const found = await readChannel(world.store, 'stable');
  world.unavailable.add(bundle);
  await expect(policiesOf(world.store, found)).rejects.toThrow('does not answer');
  world.unavailable.clear();
  world.lost.add(bundle);
  for (const channel of [found, undefined]) expect(await policiesOf(world.store, channel)).toBeUndefined();
  expect((await world.sync([SECRETS])).clusters).toMatchObject([{ enforcing: 2 }]);
});

it('of two changes of a cluster, the later one is refused', async () => {
  const before = await prod();
  await disconnectCluster(world.fleet(), 'prod', undefined, true);
  await expect(changeCluster(world.store, 'prod', before, before)).rejects.toThrow('somebody else');
  expect(await prod()).toBeUndefined();
});

it('a connection that cannot be read is not replaced by defaults', async () => {
  const before = await prod();
  await changeCluster(world.store, 'prod', before, { ...before, connection: { failClosed: 'yes' } });
  await expect(world.connect('prod')).rejects.toThrow('in the connection of `prod`');
});

it.each([
  ['a lost bundle', () => world.lost.add(bundle), 'failed', 'missing or cannot be used'],
  [
    'a changed routing',
    async () => putDocument(world.bucket, routingKey((await prod()).routings[0].routing), gzip(toBytes('{}'))),
    'failed',
    'was changed',
  ],
  ['a disconnected cluster', () => disconnectCluster(world.fleet(), 'prod', undefined, true), 'ok', 'removed'],
])('verify finds %s', async (_, change, result, message) => {
  await change();
  expect(await verifyStore(world.fleet())).toContainEqual({
    check: 'cluster prod',
    result,
    message: expect.stringContaining(message),
  });
});

const FIX = 'run `postern sync` to restore it';
const routing = async () => routingKey((await prod()).routings[0].routing);
const exemptions = () => readExemptions(world.store, [], world.fleet().now(), []);

/** The store lacks the object until somebody writes it. */
function lose(key) {
  world.lost.add(key);
  world.beforeWrite = (write) => write === `put ${key}` && world.lost.delete(key);
}

it.each([
  ['a missing bundle', () => lose(bundle), 'the store has no bundle'],
  ['a damaged bundle', () => putDocument(world.bucket, bundle, toBytes('{}')), 'is damaged'],
  ['a missing routing', async () => lose(await routing()), 'is missing'],
  ['a changed routing', async () => putDocument(world.bucket, await routing(), gzip(toBytes('{}'))), 'was changed'],
  ['a routing that is not gzip', async () => putDocument(world.bucket, await routing(), toBytes('{}')), 'is damaged'],
])('verify and the list of exemptions name a fix for %s, and it works', async (_, damage, what) => {
  const problem = expect.stringMatching(`${what}.*: ${FIX}$`);
  await damage();

  expect(await verifyStore(world.fleet())).toContainEqual(expect.objectContaining({ message: problem }));
  expect(await exemptions()).toEqual([
    { cluster: 'prod', problem: expect.stringMatching(`${what}.*\`postern doctor\` says how to restore it$`) },
  ]);

  await world.sync([MAPS]);
  expect(await verifyStore(world.fleet())).toMatchObject([{ result: 'ok' }, { result: 'ok' }]);
  expect(await exemptions()).toMatchObject([{ exemptions: expect.any(Array) }]);
});

it('a sync without changes does not try to write a routing that is whole', async () => {
  const tried = [];
  world.beforeWrite = (write) => tried.push(write);
  await world.sync([MAPS]);

  expect(tried).not.toContain(`put ${await routing()}`);
});

it('verify does not advise a sync for a store that does not answer', async () => {
  world.unavailable.add(bundle);
  expect((await verifyStore(world.fleet()))[0]).toMatchObject({
    result: 'failed',
    message: 'the store does not answer',
  });
});

it('verify fails for an empty store', async () => {
  expect(await verifyStore((await createWorld()).fleet())).toMatchObject([{ result: 'failed' }]);
});

it('the matrix shows no policy for a cluster whose bundle or channel is lost', async () => {
  for (const key of [bundle, channelKey('stable')]) {
    world.lost.add(key);
    const { clusters } = await policyMatrix(world.fleet(), await fleetStatus(world.fleet(), false));
    expect(clusters).toMatchObject([{ state: 'failing', cells: [] }]);
  }
});

it('a fallback has the bundle of older webhooks, and is refused when a cluster could not run', async () => {
  const read = () => readReserve(world.bucket, world.project.publicKeys, '2027-01-01T00:00:00Z');
  await world.publish([SECRETS]);
  await world.connect('prod');
  expect(Object.keys((await read()).reserve.objects)).toContain(bundle);
  await putDocument(world.bucket, channelKey('stable'), toBytes('{}'));
  await expect(read()).rejects.toThrow('no bundle that can run: prod');
});

it('signing a store needs keys, and does not overwrite a change by somebody else', async () => {
  const key = clusterKey('old');
  await putDocument(world.bucket, key, toBytes('{}'));
  await expect(signStore(world.fleet({ project: { ...world.project, publicKeys: [] } }))).rejects.toThrow(
    '`publicKeys`',
  );
  world.beforeWrite = () => putDocument(world.bucket, key, toBytes('{"new":1}'));
  await expect(signStore(world.fleet())).rejects.toThrow('somebody else');
  expect((await world.bucket.get(key)).bytes).toEqual(toBytes('{"new":1}'));
});

/** One read of the head keeps a quiet fleet fresh, and no change is missed for it. */

import { expect, it } from 'vitest';
import { rotateToken } from '#fleet/operations';
import { probeCluster } from '#fleet/operations/observe/probe.ts';
import { HEAD_KEY, publish, StoreError, toBytes, withHead } from '#runtime/bundle';
import { memoryStore } from '#runtime/store/memory.ts';
import { createWorld, fileOf } from '../fleet/operations/world.ts';
import { inEnv, namespace, policy } from '../support/fixtures/manifests.ts';
import { bundleOf, review, testApp, VALIDATE } from '../support/fixtures/served.ts';

const NAMES = ['one', 'two', 'three'];
const ALLOW = [policy('a', 'true')];

/** A fleet in which nothing has changed for two minutes. `pin` hides later changes of the head from the function. */
async function quietFleet(policies = [policy('a')], settings = {}) {
  const world = await createWorld();
  await world.publish(policies);
  for (const name of NAMES) {
    world.cluster(name).put(namespace('default', { env: 'prod' }));
    await world.connect(name, settings);
  }
  const reads = [];
  let readHead = () => world.store.get(HEAD_KEY);
  const get = (key, options) => reads.push(key) && (key === HEAD_KEY ? readHead() : world.store.get(key, options));
  world.app = world.startFunction({ store: { ...world.store, get }, refreshSeconds: 15, maxStaleSeconds: 20 });
  const round = async (seconds = 15.001) => {
    world.tick(seconds);
    reads.length = 0;
    const verdicts = new Set();
    for (const name of NAMES) verdicts.add(await world.verdict(name, 'ConfigMap', 'bad'));
    return [...verdicts].join();
  };
  for (let count = 0; count < 8; count++) await round();
  const pin = async (read) => {
    const head = await readHead();
    readHead = read ?? (async () => head);
  };
  return { world, reads, round, pin };
}

it('a quiet fleet costs one read, before and after a change that counts in time', async () => {
  const { world, reads, round } = await quietFleet();
  expect([await round(), reads]).toEqual(['denied', [HEAD_KEY]]);
  await world.publish(ALLOW);
  expect(await round(14)).toBe('admitted');
  for (let count = 0; count < 5; count++) await round();
  expect([await round(), reads]).toEqual(['admitted', [HEAD_KEY]]);
});

it('a document that is written 45 seconds after the head is seen in time', async () => {
  const { world, round, pin } = await quietFleet();
  await world.store.putIfAbsent('channels/other.json', toBytes(''));
  await pin();
  for (let count = 0; count < 3; count++) await round();
  await world.publish(ALLOW);
  expect(await round()).toBe('admitted');
});

it('a change without the head is seen within an hour', async () => {
  const { world, round, pin } = await quietFleet();
  await pin();
  await world.publish(ALLOW);
  expect([await round(), await round(3_600)]).toEqual(['denied', 'admitted']);
});

it.each([
  ['is missing', async () => ({ kind: 'missing' })],
  ['cannot be read', () => Promise.reject(new StoreError('denied', 'no'))],
])('when the head %s, the documents are read', async (_, read) => {
  const { world, round, pin } = await quietFleet();
  await pin(read);
  await world.publish(ALLOW);
  expect(await round()).toBe('admitted');
});

it('new tokens and new routings do not rely on the head', async () => {
  const { world, round, pin } = await quietFleet();
  await pin();
  world.cluster('one').put(...fileOf(await rotateToken(world.fleet(), 'one', {})));
  expect(await round()).toBe('denied');
  await world.publish([policy('a', undefined, { resources: ['configmaps', 'secrets'] })]);
  await world.connect('two');
  expect(await world.verdict('two', 'Secret', 'bad')).toBe('denied');
});

it('the head does not vouch for a cluster whose last check failed', async () => {
  const { world, reads, round } = await quietFleet();
  world.unavailable.add('clusters/one.json');
  await probeCluster(world.cluster('one').client, 'installed');
  world.unavailable.clear();
  await round();
  expect(reads).toContain('clusters/one.json');
});

it('snapshots are still read', async () => {
  const { reads, round } = await quietFleet(
    [policy('a', "namespaceObject.metadata.labels.env != 'prod'", inEnv('prod'))],
    { facts: 'snapshot' },
  );
  expect([await round(), reads.sort()]).toEqual([
    'denied',
    [HEAD_KEY, ...NAMES.map((name) => `facts/${name}.json.gz`)].sort(),
  ]);
});

it('documents of format 1 do not rely on it', async () => {
  const { store, post, tick, logs } = await testApp({ runsAfter: false });
  await store.putIfAbsent(HEAD_KEY, toBytes('{}'));
  for (let count = 0; count < 9; count++) {
    if (count === 8) await publish(store, 'stable', await bundleOf('two'), '2026-01-01T00:00:01Z');
    tick(16);
    await post(VALIDATE, review());
  }
  expect(logs.at(-1)).toMatchObject({ revision: 2 });
});

function writer(before = (_key, _clock) => undefined) {
  const [bucket, written, clock] = [memoryStore(), [], { time: 0 }];
  const watched =
    (put) =>
    async (key, ...rest) => {
      before(key, clock);
      written.push(key);
      return put(key, ...rest);
    };
  const store = withHead(
    { ...bucket, putIfAbsent: watched(bucket.putIfAbsent), putIfMatch: watched(bucket.putIfMatch) },
    () => clock.time,
  );
  return { written, clock, put: (key) => store.putIfAbsent(key, toBytes('')) };
}

it('the head is written first, once for many documents, and not for facts', async () => {
  const { written, clock, put } = writer();
  await put('facts/a');
  await Promise.all([put('clusters/a'), put('clusters/b')]);
  clock.time += 11_000;
  await put('channels/a');
  expect(written).toEqual(['facts/a', HEAD_KEY, 'clusters/a', 'clusters/b', HEAD_KEY, 'channels/a']);
});

it('a slow write changes the head again', async () => {
  const { written, put } = writer((key, clock) => {
    if (key !== HEAD_KEY) clock.time += 70_000;
  });
  await put('clusters/a');
  expect(written).toEqual([HEAD_KEY, 'clusters/a', HEAD_KEY]);
});

it('no document is written without the head, and a throttled head is retried', async () => {
  const faults = ['denied', 'unavailable'];
  const { written, put } = writer(() => {
    if (faults.length > 0) throw new StoreError(faults.shift(), 'no');
  });
  await expect(put('clusters/a')).rejects.toThrow('no');
  await put('clusters/b');
  expect(written).toEqual([HEAD_KEY, 'clusters/b']);
});

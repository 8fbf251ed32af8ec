import { beforeAll, describe, expect, it } from 'vitest';
import { channelKey, clusterKey, encodeRetired, retiredKey, toBytes } from '#runtime/bundle';
import { isFailing } from '#runtime/serve/clusters/state.ts';
import { controlThreads } from '../../../scenarios/fleet-simulation/scheduler.ts';
import { putDocument } from '../../../support/fixtures/served.ts';
import { BUDGET_MS, BUNDLES, FAILS, labelOf, NEWEST, startInstance, UNLISTED } from './instance.ts';

beforeAll(controlThreads);

/** An instance that has checked `prod` once. `check` does so again, two seconds later. */
async function warmInstance(options = {}) {
  const world = await startInstance(options);
  const check = () => {
    world.skip(2_000);
    return world.current('prod', 1);
  };
  return Object.assign(world, { check, first: (await world.current()).result });
}

const failureOf = (state) => (isFailing(state) ? state.failure.message : undefined);
const TRIPS = { '': { delayMs: 100 } };

it.each([
  { check: 'the first check', isWarm: false, act: () => undefined, trips: 2 },
  { check: 'a check of unchanged documents', isWarm: true, act: () => undefined, trips: 1 },
  { check: 'a check after a publish', isWarm: true, act: (world) => world.publish('two'), trips: 2 },
  { check: 'a check of a new document', isWarm: true, act: (world) => world.connect(), trips: 2 },
])('$check takes $trips round trips, and has the newest snapshot', async ({ isWarm, act, trips }) => {
  const world = await (isWarm ? warmInstance() : startInstance());
  world.skip(2_000);
  await act(world);
  const time = await world.send();
  world.faults = TRIPS;

  expect(await world.current('prod', 1)).toMatchObject({ tookMs: trips * 100, result: { facts: { time } } });
});

it.each([
  { store: 'has a broken bundle', act: (world) => world.publish('broken'), failure: 'it cannot run' },
  { store: 'has a bundle with a broken part', act: (world) => world.publish('broken part'), failure: 'it cannot run' },
  {
    store: 'has an older channel',
    act: (world) => world.publish('two', { revision: 1 }),
    failure: 'the channel `stable` went back to revision 1',
  },
  {
    store: 'has an older document',
    act: (world) => world.connect({ revision: 1 }),
    failure: 'the cluster went back to revision 1',
  },
  {
    store: 'has a document without a revision',
    act: (world) => world.connect(),
    failure: 'the cluster went back to revision 0',
  },
  {
    store: 'lacks the channel',
    act: (world) => world.connect({ revision: 3, channel: 'next' }),
    failure: '`next` does not exist',
  },
])('the last good revision stays if the store $store', async ({ act, failure }) => {
  const world = await warmInstance();
  await Promise.all([world.publish('one'), world.connect({ revision: 2 })]);
  await world.check();

  await act(world);
  const { result } = await world.check();
  expect([labelOf(result), failureOf(result)]).toEqual(['one', expect.stringContaining(failure)]);
});

it('the last good revision stays if the store has lost the document', async () => {
  let isLost = false;
  const get = (key) => world.bucket.get(isLost && key === clusterKey('prod') ? clusterKey('lost') : key);
  const world = await startInstance({ storeOptions: { get } });
  await world.current();
  isLost = true;
  world.skip(11_000);

  const { result } = await world.current();
  expect([labelOf(result), failureOf(result)]).toEqual(['one', expect.stringContaining('is missing')]);
});

it('a new document and new facts count although the bundle cannot be loaded', async () => {
  const world = await warmInstance();
  await Promise.all([world.publish('broken'), world.connect({ revision: 7, routings: undefined, cluster: 1 })]);
  world.skip(1);
  const time = await world.send();

  expect((await world.check()).result).toMatchObject({ document: { value: { revision: 7 } }, facts: { time } });
});

it.each([
  { revision: 'has never run', pins: {}, isAccepted: true },
  { revision: 'runs for another routing', pins: { [NEWEST]: 'two' }, isAccepted: false },
])('restoring the channel before a broken revision that $revision works: $isAccepted', async ({ pins, isAccepted }) => {
  const world = await warmInstance();
  await world.run(world.clusters.withRouting('prod', undefined, BUDGET_MS));
  const { bytes } = await world.bucket.get(channelKey('stable'));
  await world.publish('broken', { pins });
  await world.check();

  await putDocument(world.bucket, channelKey('stable'), bytes);
  expect(isFailing((await world.check()).result)).toBe(!isAccepted);
});

it('a cluster moves to another channel, whose revisions can be lower', async () => {
  const world = await warmInstance();
  await world.publish('one');
  await world.check();
  await Promise.all([world.publish('two', { name: 'next', revision: 1 }), world.connect({ channel: 'next' })]);

  expect(labelOf((await world.check()).result)).toBe('two');
  expect((await world.check()).keys).toContain(channelKey('next'));
});

it('a removed cluster keeps nothing, and a cluster that no longer has facts drops them', async () => {
  const world = await warmInstance();
  await world.connect({ facts: undefined });
  expect((await world.check()).result).not.toHaveProperty('facts');

  await putDocument(world.bucket, clusterKey('prod'), toBytes('{"cluster":1,"removed":true}'));
  expect(Object.keys((await world.check()).result)).toEqual(['document', 'checkedAt', 'documentReadAt']);
});

it('a failure stays on record after a success, so that a probe can tell of it', async () => {
  const world = Object.assign(await warmInstance(), { faults: { '': FAILS } });
  await world.check();
  world.faults = {};

  const { result } = await world.check();
  expect([result.failure.message, isFailing(result)]).toEqual(['down', false]);
});

it('unchanged documents are not decoded again', async () => {
  const { first, check } = await warmInstance();
  const { document, channel } = (await check()).result;

  expect([document === first.document, channel.value === first.channel.value]).toEqual([true, true]);
});

it.each([
  { caller: 'a review', ask: (clusters) => clusters.current('prod', BUDGET_MS), label: 'broken part' },
  { caller: 'the start of an instance', ask: (clusters) => clusters.check('prod'), label: undefined },
])('a first bundle is used before all of it is checked only for a review: $caller', async ({ ask, label }) => {
  const world = await startInstance();
  await world.publish('broken part');
  await world.run(ask(world.clusters));

  expect(labelOf(world.clusters.peek('prod'))).toBe(label);
});

it('a bundle counts as loaded when it first answered', async () => {
  const world = await warmInstance();
  const loadedAt = async () => (await world.check()).result.serving.get(NEWEST).loadedAt;
  const startedAt = world.now();
  expect(await loadedAt()).toBe(startedAt);

  await world.publish('two');
  expect(await loadedAt()).toBe(startedAt + 4_000);
});

it('a retired routing keeps its revision while its document cannot be read', async () => {
  const world = await warmInstance();
  const pin = { routing: UNLISTED, revision: 1, digest: BUNDLES.two.digest };
  await world.bucket.putIfAbsent(retiredKey('prod', UNLISTED), encodeRetired({ pin }));
  await world.run(world.clusters.withRouting('prod', UNLISTED, BUDGET_MS));

  world.faults = { retired: FAILS };
  const { result } = await world.check();
  expect([labelOf(result, UNLISTED), failureOf(result)]).toEqual(['two', 'down']);
});

it.each([
  { shadow: undefined, isCompared: false, failure: undefined },
  { shadow: 'two', isCompared: true, failure: undefined },
  { shadow: 'broken part', isCompared: true, failure: undefined },
  { shadow: 'broken', isCompared: false, failure: 'the shadow is not compared: it cannot run' },
])('with the shadow $shadow, a new revision counts', async ({ shadow, isCompared, failure }) => {
  const world = await warmInstance();
  await world.publish('three', { pin: { shadow: BUNDLES[shadow]?.digest } });

  const { result } = await world.check();
  expect([labelOf(result), result.checkedAt, failureOf(result)]).toEqual(['three', world.now(), failure]);
  expect('shadow' in result.serving.get(NEWEST)).toBe(isCompared);
});

describe('the earlier bundle answers during a switch', () => {
  const labels = { env: 'prod' };

  it.each([
    { switch: 'to another bundle', label: 'two', isKept: true },
    { switch: 'to other labels', label: 'one', pin: { labels }, isKept: true },
    { switch: 'to a bundle that the instance has already', label: 'one', isKept: false },
    { switch: 'that is over', label: 'two', agoMs: 9_000, isKept: false },
    { switch: 'from a bundle that cannot be loaded', label: 'two', from: 'broken', isKept: false },
    { switch: 'from a bundle that was never fully checked', label: 'two', from: 'broken part', isKept: true },
  ])('$switch: $isKept', async ({ label, pin = {}, agoMs = 0, from = 'three', isKept }) => {
    const world = await warmInstance();
    const before = { revision: 1, digest: BUNDLES[from].digest, movedAt: new Date(world.now() - agoMs).toISOString() };
    await world.publish(label, { pin: { ...pin, before }, channel: 3 });

    for (const _ of ['when it begins', 'at the next check']) {
      const serving = (await world.check()).result.serving.get(NEWEST);
      expect([serving.before, serving.labels]).toEqual([isKept ? { ...pin, ...before } : undefined, pin.labels]);
    }
  });
});

describe('the reserve', () => {
  it('answers a new instance, counts as a failure, and is as old as it is', async () => {
    const world = Object.assign(await startInstance({ hasReserve: true }), { faults: { '': FAILS } });
    const madeAt = world.now();
    world.skip(60_000);

    const { result } = await world.current();
    expect(result).toMatchObject({ checkedAt: madeAt, reserveRevision: 1 });
    expect([labelOf(result), failureOf(result)]).toEqual(['one', 'down; the reserve is in use']);
  });

  it('does not answer an instance that has read the store', async () => {
    const world = await warmInstance({ hasReserve: true });
    await world.publish('two');
    await world.check();

    world.faults = { '': FAILS };
    const { result } = await world.check();
    expect([labelOf(result), result.reserveRevision, failureOf(result)]).toEqual(['two', undefined, 'down']);
  });
});

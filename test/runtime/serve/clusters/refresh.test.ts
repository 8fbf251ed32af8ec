import { beforeAll, describe, expect, it } from 'vitest';
import { clusterKey, toBytes } from '#runtime/bundle';
import { controlThreads } from '../../../scenarios/fleet-simulation/scheduler.ts';
import { putDocument } from '../../../support/fixtures/served.ts';
import { FAILS, HANGS, startInstance } from './instance.ts';

beforeAll(controlThreads);

/** An instance that relies on the head. The store has a snapshot of `sentAt`, which the instance has not seen. */
async function settledInstance(options = {}) {
  const world = await startInstance(options);
  await world.settle();
  const sentAt = await world.send();

  const ask = (more = {}) =>
    world.clusters.recentFacts('prod', {
      maxAgeMs: 1_000,
      arrivedAt: world.now(),
      budgetMs: 500,
      isEvicted: false,
      ...more,
    });
  return Object.assign(world, { sentAt, ask, facts: (more = {}) => world.measure(() => ask(more)) });
}

describe('a review that depends on the snapshot', () => {
  it.each([
    { laterMs: 999, isEvicted: false, isNew: false },
    { laterMs: 1_000, isEvicted: false, isNew: true },
    { laterMs: 0, isEvicted: true, isNew: true },
  ])('gets a new one after $laterMs ms (evicted: $isEvicted): $isNew', async ({ laterMs, isEvicted, isNew }) => {
    const world = await settledInstance();
    world.skip(laterMs);
    expect((await world.facts({ isEvicted })).result.time === world.sentAt).toBe(isNew);
  });

  it.each([
    { isEvicted: true, isUsed: true },
    { isEvicted: false, isUsed: false },
  ])('downloads an earlier one and uses it only if its own was evicted: $isEvicted', async ({ isEvicted, isUsed }) => {
    const world = await settledInstance();
    await world.send('prod', { time: '2020-01-01T00:00:00Z' });
    world.skip(1_000);
    await world.facts();

    world.skip(1_000);
    expect((await world.facts({ isEvicted })).result.time === Date.parse('2020-01-01T00:00:00Z')).toBe(isUsed);
  });

  it.each([
    { first: 'is under way', fault: { delayMs: 150 }, afterMs: 10, reads: 1, isNew: true },
    { first: 'began too long before it', fault: { delayMs: 150 }, afterMs: 100, reads: 2, isNew: true },
    { first: 'fails while it waits', fault: { delayMs: 50, fails: true }, afterMs: 10, reads: 2, isNew: true },
    { first: 'has just failed', fault: { delayMs: 50, fails: true }, afterMs: 60, reads: 1, isNew: false },
    { first: 'began earlier and hangs', fault: HANGS, afterMs: 10, reads: 2, isNew: true },
  ])('makes it $reads reads with one that $first', async ({ fault, afterMs, reads, isNew }) => {
    const world = Object.assign(await settledInstance(), { faults: { facts: { ...fault, times: 1 } } });
    world.skip(1_000);

    const second = () => world.sleep(afterMs).then(() => world.ask({ maxAgeMs: 100 }));
    const { result, keys } = await world.measure(() => Promise.all([world.ask(), second()]));
    expect([keys.length, result[1].time === world.sentAt]).toEqual([reads, isNew]);
  });

  it.each([
    { later: 'has failed', faults: { facts: FAILS }, winner: 'earlier' },
    { later: 'has found a snapshot that is too large', faults: {}, isTooLarge: true, winner: 'later' },
    { later: 'has succeeded', faults: {}, winner: 'later' },
  ])('keeps the $winner of two overlapping reads if the later one $later', async ({ faults, isTooLarge, winner }) => {
    const world = Object.assign(await settledInstance(), { faults: { facts: { delayMs: 400 } } });
    world.skip(1_000);
    const earlier = world.ask();

    await world.pass(200);
    const times = { earlier: world.sentAt, later: isTooLarge ? undefined : await world.send() };
    if (isTooLarge) await putDocument(world.bucket, 'facts/prod.json.gz', new Uint8Array(40_000_000));
    await Object.assign(world, { faults }).facts();
    expect((await world.run(earlier)).time).toBe(times[winner]);
  });

  it('keeps the later of two overlapping reads also if it ends last', async () => {
    const world = Object.assign(await settledInstance(), { faults: { facts: { delayMs: 400 } } });
    world.skip(1_000);
    void world.ask();

    await world.pass(200);
    const sentAt = await world.send();
    expect((await world.facts({ maxAgeMs: 100 })).result.time).toBe(sentAt);
  });

  it('does not keep one that was verified by a document which has been replaced since', async () => {
    const world = Object.assign(await settledInstance(), { faults: { facts: { delayMs: 400 } } });
    world.skip(1_000);
    const reading = world.ask();

    await world.pass(1);
    await world.connect({ channel: 'missing' });
    world.faults = { facts: FAILS };
    await world.current('prod', 1);
    expect((await world.run(reading)).time).not.toBe(world.sentAt);
  });

  it('reads none for a cluster that was removed, or is unknown', async () => {
    const world = await startInstance();
    const read = () => world.clusters.recentFacts('prod', { maxAgeMs: 0, arrivedAt: 0, budgetMs: 1, isEvicted: true });
    expect(await world.measure(read)).toMatchObject({ result: undefined, keys: [] });

    await putDocument(world.bucket, clusterKey('prod'), toBytes('{"cluster":1,"removed":true}'));
    await world.current();
    expect(await world.measure(read)).toMatchObject({ result: undefined, keys: [] });
  });
});

describe('while the snapshot hangs', () => {
  const PATIENT = { patientMs: 3_000 };

  it('only the first review that would pass waits long, until the store has answered again', async () => {
    const world = await settledInstance();
    const waits = [];
    for (const [fault, limits] of [
      [HANGS, {}],
      [HANGS, PATIENT],
      [HANGS, PATIENT],
      [{}, PATIENT],
      [HANGS, PATIENT],
    ]) {
      Object.assign(world, { faults: { facts: fault } }).skip(1_000);
      waits.push((await world.facts(limits)).tookMs);
    }
    expect(waits).toEqual([500, 3_000, 500, 0, 3_000]);
  });

  it('a read that failed at once does not end the patience', async () => {
    const world = Object.assign(await settledInstance(), { faults: { facts: FAILS } });
    world.skip(1_000);
    await world.facts(PATIENT);

    Object.assign(world, { faults: { facts: HANGS } }).skip(1_000);
    expect((await world.facts(PATIENT)).tookMs).toBe(3_000);
  });

  it('no review waits long after a failed check', async () => {
    const world = Object.assign(await settledInstance(), { faults: { '': FAILS } });
    world.skip(11_000);
    await world.current();

    Object.assign(world, { faults: { facts: HANGS } }).skip(1_000);
    expect((await world.facts(PATIENT)).tookMs).toBe(500);
  });

  it('an unchanged head does not make the state fresh', async () => {
    const world = Object.assign(await settledInstance({ shareReads: true }), { faults: { facts: HANGS } });
    world.skip(11_000);

    expect((await world.current()).folders).toContain('clusters');
  });
});

describe('a confirmation by the head', () => {
  it.each([
    { readAgoMs: 10_000, folders: ['head'] },
    { readAgoMs: 10_001, folders: ['facts', 'head'] },
  ])('reads $folders if the snapshot was read $readAgoMs ms ago, and is reported', async ({ readAgoMs, folders }) => {
    const world = await settledInstance();
    world.skip(1_000);
    await world.facts();
    world.skip(readAgoMs);
    world.events.length = 0;

    expect((await world.current()).folders).toEqual(folders);
    expect(world.events).toEqual([{ cluster: 'prod', result: 'unchanged' }]);
  });

  it("takes the snapshot of a review's read that is under way", async () => {
    const world = Object.assign(await settledInstance(), { faults: { facts: { delayMs: 50 } } });
    world.skip(11_000);

    const { folders } = await world.measure(() => Promise.all([world.ask(), world.clusters.check('prod')]));
    expect(folders).toEqual(['facts', 'head']);
  });
});

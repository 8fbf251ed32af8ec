import { beforeAll, describe, expect, it } from 'vitest';
import { encodeRetired, retiredKey } from '#runtime/bundle';
import { isFailing } from '#runtime/serve/clusters/state.ts';
import { DeadlineError } from '#runtime/serve/deadline.ts';
import { controlThreads } from '../../../scenarios/fleet-simulation/scheduler.ts';
import { BUDGET_MS, BUNDLES, EARLIER, FAILS, HANGS, labelOf, NEWEST, startInstance, UNLISTED } from './instance.ts';

beforeAll(controlThreads);

const CHECK = ['channels', 'clusters', 'facts', 'head'];

/** An instance that relies on the head, and has then been idle for `idleMs`. */
async function settledInstance(idleMs, options = {}) {
  const world = await startInstance(options);
  await world.settle();
  world.skip(idleMs);
  return world;
}

/** Asks for the state once after each of these delays. Resolves to the labels that answer, and the reads. */
async function burst(world, delaysMs, ageSeconds = undefined) {
  const ask = async (delayMs) => {
    await world.sleep(delayMs);
    return labelOf(await world.clusters.current('prod', BUDGET_MS, ageSeconds));
  };
  return world.measure(() => Promise.all(delaysMs.map(ask)));
}

describe('the current state', () => {
  it.each([
    { caller: 'a review', idleMs: 10_000, folders: [] },
    { caller: 'a review', idleMs: 10_001, folders: ['facts', 'head'] },
    { caller: 'a probe', idleMs: 10_001, ageSeconds: 1, folders: CHECK },
  ])('for $caller after $idleMs ms costs the reads $folders', async ({ idleMs, ageSeconds, folders }) => {
    const world = await settledInstance(idleMs);
    expect((await world.current('prod', ageSeconds)).folders).toEqual(folders);
  });

  it.each([
    { laterMs: 2_000, label: 'one' },
    { laterMs: 2_001, label: 'two' },
  ])('with an age limit of two seconds is $label after $laterMs ms', async ({ laterMs, label }) => {
    const world = await startInstance();
    await world.current();
    await world.publish('two');
    world.skip(laterMs);

    expect(labelOf((await world.current('prod', 2)).result)).toBe(label);
  });

  it('has a new revision when the head has changed', async () => {
    const world = await settledInstance(11_000);
    await world.publish('two');
    expect(labelOf((await world.current()).result)).toBe('two');
  });

  it.each([
    { slow: 'the head', faults: { head: HANGS }, tookMs: 100, folders: CHECK.toSpliced(2, 0, 'facts') },
    { slow: 'the snapshot', faults: { facts: { delayMs: 300 } }, tookMs: 300, folders: ['facts', 'head'] },
    { slow: 'all but the documents', faults: { head: { delayMs: 300 }, clusters: HANGS }, tookMs: 300, folders: CHECK },
    {
      slow: 'the head, which then fails',
      faults: { head: { delayMs: 300, fails: true }, clusters: { delayMs: 400 } },
      tookMs: 500,
      folders: CHECK.toSpliced(2, 0, 'facts'),
    },
  ])('is renewed in $tookMs ms if $slow is slow', async ({ faults, tookMs, folders }) => {
    const world = Object.assign(await settledInstance(11_000), { faults });
    expect(await world.current()).toMatchObject({ tookMs, folders });

    // A read that has lost the race is no failure.
    await world.pass(BUDGET_MS);
    expect(isFailing(world.clusters.peek('prod'))).toBe(false);
  });

  it.each([
    { channel: 'is unchanged', snapshotReads: 1 },
    { channel: 'was edited by hand', isEdited: true, snapshotReads: 2 },
  ])('reads the snapshot $snapshotReads times if the head wins that race, and the channel $channel', async (row) => {
    const world = await settledInstance(11_000);
    const { bytes, etag } = await world.bucket.get('channels/stable.json');
    if (row.isEdited) await world.bucket.putIfMatch('channels/stable.json', bytes, etag);
    world.faults = { head: { delayMs: 300 }, clusters: { delayMs: 400 } };

    const { folders } = await world.measure(() =>
      Promise.all([world.clusters.current('prod', BUDGET_MS), world.sleep(1_000)]),
    );
    expect(folders.filter((folder) => folder === 'facts')).toHaveLength(row.snapshotReads);
  });

  it("is the store's in a new instance with a reserve, if the store is slow but answers", async () => {
    const world = Object.assign(await startInstance({ hasReserve: true }), { faults: { '': { delayMs: 1_000 } } });
    await world.publish('two');
    expect(labelOf((await world.current()).result)).toBe('two');
  });

  it('takes a change that the loser of that race finds', async () => {
    const world = await settledInstance(11_000);
    const { bytes, etag } = await world.bucket.get('clusters/prod.json');
    await world.bucket.putIfMatch('clusters/prod.json', bytes, etag);
    world.faults = { head: { delayMs: 300 }, clusters: { delayMs: 400 } };
    await world.current();

    await world.pass(1_000);
    expect(world.events.at(-1).result).toBe('changed');
  });

  it.each([
    { instance: 'a busy one', idleMs: 11_000, faults: { head: FAILS, clusters: HANGS }, tookMs: 2_250 },
    { instance: 'an idle one', idleMs: 60_000, faults: { '': HANGS }, tookMs: 4_000 },
    {
      instance: 'one that waits for a bundle',
      idleMs: 11_000,
      faults: { head: { delayMs: 50 }, bundles: HANGS },
      tookMs: 4_500,
    },
  ])(
    'is the last good one after $tookMs ms in $instance, while the store hangs',
    async ({ idleMs, faults, tookMs }) => {
      const world = Object.assign(await settledInstance(idleMs), { faults });
      await world.publish('two');

      const { result, ...measured } = await world.current();
      expect([labelOf(result), isFailing(result), measured.tookMs]).toEqual(['one', true, tookMs]);
    },
  );

  it('is the last good one also if a read ignores its time limit', async () => {
    let isStuck = false;
    const get = (key) => (isStuck ? new Promise(() => undefined) : world.bucket.get(key));
    const world = await startInstance({ storeOptions: { get } });
    await world.settle();
    world.skip(11_000);
    isStuck = true;

    const { result, tookMs } = await world.current();
    expect([labelOf(result), tookMs]).toEqual(['one', 4_520]);
  });

  it('cannot be had without a last good one, while the store hangs', async () => {
    const world = Object.assign(await startInstance(), { faults: { '': HANGS } });
    expect(await world.current()).toMatchObject({ error: expect.any(DeadlineError), tookMs: BUDGET_MS });
  });

  it('of a known or expected cluster is read although made-up names have used up their limit', async () => {
    const world = await settledInstance(11_000, { expected: ['dev'] });
    const ask = (name) => world.clusters.current(name, BUDGET_MS);
    await world.run(Promise.allSettled(Array.from({ length: 51 }, (_, index) => ask(`n${index}`))));
    await world.connect({}, 'dev');

    const results = await world.run(Promise.allSettled(['nobody', 'dev'].map(ask)));
    expect(results.map(({ status }) => status)).toEqual(['rejected', 'fulfilled']);
  });
});

describe('while the store fails', () => {
  it('it is spared for a second, and then only one review waits for the retry', async () => {
    const world = Object.assign(await settledInstance(11_000), { faults: { '': FAILS } });
    await world.current();
    await world.publish('two');

    world.faults = { clusters: { delayMs: 100 } };
    expect((await burst(world, [999, 1_000, 1_001])).result).toEqual(['one', 'two', 'one']);
  });

  it('all reviews wait for the retry if there is no last good state', async () => {
    const world = Object.assign(await startInstance(), { faults: { '': FAILS } });
    await world.current();

    world.faults = { clusters: { delayMs: 100 } };
    expect((await burst(world, [1_000, 1_001])).result).toEqual(['one', 'one']);
  });
});

describe('a burst', () => {
  it.each([
    { callers: 'reviews', ageSeconds: undefined, refreshSeconds: 0.1 },
    { callers: 'probes', ageSeconds: 0.1, refreshSeconds: 10 },
  ])('of $callers shares a check that takes longer than a state may be old', async ({ ageSeconds, refreshSeconds }) => {
    const world = Object.assign(await startInstance({ refreshSeconds }), { faults: { clusters: { delayMs: 150 } } });
    const { result, folders } = await burst(world, [0, 10, 20], ageSeconds);

    expect([result, folders]).toEqual([
      ['one', 'one', 'one'],
      ['bundles', 'channels', 'clusters', 'facts'],
    ]);
  });

  it('does not share a check that began too long before it', async () => {
    const world = Object.assign(await startInstance(), { faults: { clusters: { delayMs: 150 } } });
    const { folders } = await burst(world, [0, 110], 0.1);

    expect(folders.filter((folder) => folder === 'clusters')).toHaveLength(2);
  });

  it.each([
    { first: 'has failed', hasReserve: false, labels: [undefined, 'two'] },
    { first: 'has used the reserve', hasReserve: true, labels: ['one', 'two'] },
  ])("gets the store's revision although its first check $first", async ({ hasReserve, labels }) => {
    const world = await startInstance({ hasReserve, shareReads: true });
    await world.publish('two');
    world.faults = { '': { delayMs: 50, fails: true, times: 2 } };

    expect((await burst(world, [0, 10])).result).toEqual(labels);
    expect(isFailing(world.clusters.peek('prod'))).toBe(false);
  });

  it("gets the reserve's revision a second before the deadline while the store hangs", async () => {
    const world = await startInstance({ hasReserve: true });
    world.faults = { '': HANGS };

    const { result, tookMs } = await burst(world, Array(30).fill(0));
    expect([new Set(result), tookMs < 3_500]).toEqual([new Set(['one']), true]);
  });

  it('reads the snapshot again if its first check could not', async () => {
    const world = Object.assign(await startInstance(), { faults: { facts: { delayMs: 50, fails: true, times: 1 } } });
    await burst(world, [0, 10]);

    expect(world.clusters.peek('prod').facts.id).toBeDefined();
  });
});

describe('a check in the background', () => {
  it.each([
    { idleMs: 5_000, due: [false, false] },
    { idleMs: 5_001, due: [true, false] },
    { idleMs: 10_001, due: [true, true] },
  ])('is worth it, and is needed, after $idleMs ms: $due', async ({ idleMs, due }) => {
    const { clusters } = await settledInstance(idleMs);
    expect([clusters.isDueSoon('prod'), clusters.isDue('prod')]).toEqual(due);
    expect([clusters.isDueSoon('nobody'), clusters.isDue('nobody')]).toEqual([false, false]);
  });

  it('is not begun beside another one, or soon after a failure', async () => {
    const world = Object.assign(await settledInstance(11_000), { faults: { '': FAILS } });
    const checking = world.clusters.check('prod');
    expect(world.clusters.isDueSoon('prod')).toBe(false);

    await world.run(checking);
    expect(world.clusters.isDueSoon('prod')).toBe(false);
  });

  it.each([
    { store: 'is unchanged', label: 'one', folders: ['facts', 'head'] },
    {
      store: 'has a new revision',
      label: 'two',
      folders: ['bundles', 'channels', 'clusters', 'facts', 'facts', 'head'],
    },
  ])('reads $folders for two callers if the store $store', async ({ label, folders }) => {
    const world = await settledInstance(6_000);
    if (label !== 'one') await world.publish(label);
    world.faults = { head: { delayMs: 50 } };

    const measured = await world.measure(() => Promise.all(['prod', 'prod'].map(world.clusters.check)));
    expect([measured.folders, labelOf(world.clusters.known()[0][1])]).toEqual([folders, label]);
  });
});

describe("a routing's first call", () => {
  async function warmInstance(options) {
    const world = await startInstance(options);
    await world.publish('two', { pins: { [EARLIER]: 'three', [NEWEST]: 'one' } });
    await world.current();

    const ask = (routing) =>
      world.clusters.withRouting('prod', routing === 'hand-written' ? undefined : routing, BUDGET_MS);
    const label = async (routing) => labelOf(await ask(routing), routing);
    return Object.assign(world, { label, call: (routing) => world.measure(() => label(routing)) });
  }

  it.each([
    { url: 'the newest', routing: NEWEST, result: 'one', folders: [] },
    { url: 'an earlier', routing: EARLIER, result: 'three', folders: ['bundles'] },
    { url: 'a hand-written', routing: 'hand-written', result: 'two', folders: ['bundles'] },
  ])('at $url URL reads only $folders', async ({ routing, result, folders }) => {
    const world = await warmInstance();
    expect(await world.call(routing)).toMatchObject({ result, folders });
    expect(labelOf(world.clusters.peek('prod'))).toBe('one');
  });

  it("gets the reserve's bundle while the store is down, and never the reserve's documents", async () => {
    const world = Object.assign(await warmInstance({ hasReserve: true }), { faults: { '': FAILS } });
    world.skip(11_000);
    await world.current();

    expect((await world.measure(() => Promise.all([EARLIER, EARLIER].map(world.label)))).result).toEqual([
      'three',
      'three',
    ]);
  });

  it('asks for a bundle that cannot be had only once in each backoff', async () => {
    const world = Object.assign(await warmInstance(), { faults: { bundles: FAILS } });
    expect((await world.call(EARLIER)).result).toBeUndefined();

    world.faults = {};
    expect(await world.call(EARLIER)).toMatchObject({ result: undefined, folders: [] });
    expect((await world.call('hand-written')).result).toBe('two');

    world.skip(1_000);
    expect(await world.call(EARLIER)).toMatchObject({ result: 'three', folders: ['bundles'] });
  });

  it.each([
    { change: 'channel', act: (world) => world.publish('one'), result: 'one' },
    { change: 'document', act: (world) => world.connect({ pinnedFor: { revision: 9 } }), result: 'one' },
  ])('follows a new $change that comes while its bundle is loaded', async ({ act, result }) => {
    const world = Object.assign(await warmInstance(), { faults: { bundles: { delayMs: 2_000, times: 1 } } });
    await act(world);
    world.faults.clusters = { delayMs: 100 };
    const checking = world.clusters.check('prod');
    await world.pass(1);

    expect((await world.call(EARLIER)).result).toBe(result);
    await checking;
  });

  it('finds a routing that is newer than the state, or retired', async () => {
    const world = await warmInstance();
    const [retired, pin] = ['d'.repeat(24), { revision: 1, digest: BUNDLES.two.digest }];
    await world.connect({ routings: [{ routing: UNLISTED, ...pin }] });
    await world.bucket.putIfAbsent(retiredKey('prod', retired), encodeRetired({ pin: { routing: retired, ...pin } }));
    world.faults = { clusters: { delayMs: 50 } };

    const { result, folders } = await world.measure(() => Promise.all([UNLISTED, UNLISTED, retired].map(world.label)));
    expect([result, folders.filter((folder) => folder === 'clusters').length]).toEqual([['two', 'two', 'two'], 1]);
  });

  it('does not rely on a check that began before it', async () => {
    const world = Object.assign(await warmInstance(), { faults: { clusters: { delayMs: 50 } } });
    void world.clusters.check('prod');
    await world.pass(1);
    await world.connect({ routings: [{ routing: UNLISTED, revision: 1, digest: BUNDLES.two.digest }] });

    expect((await world.call(UNLISTED)).result).toBe('two');
  });

  it('costs a check for each of four made-up routings, and then one a second', async () => {
    const world = await warmInstance();
    const isChecked = async (digit) => (await world.call(`${digit}`.repeat(24))).folders.includes('clusters');

    const checks = [];
    for (const digit of [1, 1, 2, 3, 4, 5]) checks.push(await isChecked(digit));
    for (const pauseMs of [1_000, 1]) {
      world.skip(pauseMs);
      checks.push(await isChecked(1));
    }
    expect(checks).toEqual([true, false, true, true, true, false, false, true]);
  });

  it('shares one further check with other calls of a made-up routing', async () => {
    const world = Object.assign(await warmInstance(), { faults: { clusters: { delayMs: 50 } } });
    const { folders } = await world.measure(() => {
      const later = world.sleep(10).then(() => Promise.all([UNLISTED, UNLISTED, UNLISTED].map(world.label)));
      return Promise.all([world.label(UNLISTED), later]);
    });

    expect(folders.filter((folder) => folder === 'clusters')).toHaveLength(2);
  });

  it('does not let its check replace a working bundle by one with a broken part', async () => {
    const world = await warmInstance();
    await world.publish('broken part');
    await world.call(UNLISTED);

    expect(labelOf(world.clusters.peek('prod'))).toBe('one');
  });

  it('does not wait for the full check of a bundle that replaces none', async () => {
    const world = await startInstance();
    await world.publish('one', { pins: { [EARLIER]: 'broken part' } });
    await world.current();

    expect(labelOf(await world.run(world.clusters.withRouting('prod', EARLIER, BUDGET_MS)), EARLIER)).toBe(
      'broken part',
    );
  });

  it('gets no bundle while the channel has never been read', async () => {
    const world = Object.assign(await startInstance(), { faults: { channels: FAILS } });
    await world.current();

    expect(
      labelOf(await world.run(world.clusters.withRouting('prod', undefined, BUDGET_MS)), 'hand-written'),
    ).toBeUndefined();
  });

  it('waits for its check for half of its time', async () => {
    const world = Object.assign(await warmInstance(), { faults: { '': HANGS } });
    expect(await world.call(UNLISTED)).toMatchObject({ error: expect.any(DeadlineError), tookMs: BUDGET_MS / 2 });
  });
});

/** A slow store or a wrong clock admits no violator that a new instance denies, and none without a warning. */
import { beforeAll, describe, expect, it } from 'vitest';
import { StoreError } from '#runtime/bundle';
import { controlThreads } from '../../scenarios/fleet-simulation/scheduler.ts';
import { namespace } from '../../support/fixtures/manifests.ts';
import { putCluster, putFacts, TOKEN } from '../../support/fixtures/served.ts';
import { random } from '../../support/random.ts';
import { PLATFORMS, slowStore } from './slow-store.ts';

beforeAll(controlThreads);

const HOUR_MS = 3_600_000;
const DEADLINE_MS = 4_500;
const HANGS = () => HOUR_MS;
const FROZEN = { frozen: 'yes' };
const BY_STORE = expect.stringMatching(/^postern: the facts may be out of date.* could not read .* from the store/);

/** Past the recheck of the snapshot, the refresh, the time after which an instance counts as idle, and the age of old facts. */
const IDLE_MS = [2_000, 16_000, 200_000, 400_000, 2 * HOUR_MS];
const SLOW_KEYS = { all: /./, snapshot: /^facts/ };

describe.each(Object.entries(PLATFORMS))('on %s', (_, platform) => {
  it('an idle instance denies at each delay at which a new one does, and else warns', async () => {
    const { int, pick, chance } = random(Number(process.env.POSTERN_TEST_SEED ?? 1));
    let denials = 0;

    for (let step = 0; step < DEADLINE_MS; step += 100) {
      for (const [slow, keys] of Object.entries(SLOW_KEYS)) {
        const [delayMs, idleMs, hasHead] = [step + int(100), pick(IDLE_MS), chance(0.8)];
        // A new revision counts within the refresh period.
        const change = idleMs > 15_000 && slow === 'all' && chance(0.5) ? 'revision' : 'label';
        const story = JSON.stringify({ delayMs, slow, idleMs, hasHead, change });

        const world = await slowStore(platform, hasHead);
        const idle = await world.warmInstance();
        await world.pass(idleMs);
        await world.send(change === 'label' ? FROZEN : {});
        if (change === 'revision') await world.publish('strict');
        world.delayOf = (key) => (keys.test(key) ? delayMs : 0);

        const [byIdle, byNew] = await world.run(Promise.all([idle(), world.startInstance()()]));

        // The new instance starts in no time here. A real one needs longer than the idle one waits for the head.
        const isDeniedByNew = byNew.allowed === false && (change === 'label' || 2 * delayMs < DEADLINE_MS - 100);
        if (isDeniedByNew) denials++;
        if (isDeniedByNew) expect(byIdle.allowed, story).toBe(false);
        else if (byIdle.allowed && change === 'label') expect(byIdle.warnings, story).toContainEqual(BY_STORE);
        expect(byIdle.tookMs, story).toBeLessThan(DEADLINE_MS + 50);
      }
    }
    expect(denials).toBeGreaterThan(60);
  }, 300_000);

  it.each([
    [16_000, true],
    [16_000, false],
    [200_000, true],
    [200_000, false],
  ])('after %i ms (head: %s), a whole burst gets a revision that two trips bring in time', async (idleMs, hasHead) => {
    for (const delayMs of [400, 900, 1_300, 1_700, 2_100]) {
      const world = await slowStore(platform, hasHead);
      const ask = await world.warmInstance();
      await world.pass(idleMs);
      await world.send({});
      await world.publish('strict');
      world.delayOf = () => delayMs;

      const burst = [0, 0, 50, 600, 1_200, 2_400].map((ms) => world.sleep(ms).then(() => ask()));
      for (const { allowed } of await world.run(Promise.all(burst))) expect(allowed, `${delayMs} ms`).toBe(false);
    }
  });

  it.each([
    ['prod', 3_400, 800],
    ['dev', 50, 4_250],
  ])('a second review, of %s, gets a bundle that comes just in time', async (cluster, documentMs, bundleMs) => {
    const world = await slowStore(platform, false);
    await putCluster(world.bucket, 'dev', [TOKEN], { facts: { source: 'snapshot' } });
    await putFacts(world.bucket, 'dev', { namespaces: [namespace('shop', {})] });
    const ask = await world.warmInstance();
    const askSecond = () => ask(undefined, undefined, cluster);
    expect(await world.run(askSecond())).toMatchObject({ allowed: true });

    await world.pass(200_000);
    await world.publish('strict');
    world.delayOf = (key) => (/^(bundles|facts)/.test(key) ? bundleMs : documentMs);

    const both = Promise.all([ask(), world.sleep(20).then(askSecond)]);
    expect(await world.run(both)).toMatchObject([{ allowed: false }, { allowed: false }]);
  });

  it('a whole burst gets the policies of new webhooks', async () => {
    const world = await slowStore(platform);
    const ask = await world.warmInstance();
    const routing = 'b'.repeat(24);
    const routings = [{ routing, ...(await world.publish('strict')) }];
    await putCluster(world.bucket, 'prod', [TOKEN], { cluster: 2, routings });
    world.delayOf = (key) => (key.startsWith('clusters/') ? 2_000 : 0);

    const burst = [0, 50].map((ms) => world.sleep(ms).then(() => ask(`routing-${routing}`)));
    expect(await world.run(Promise.all(burst))).toMatchObject([{ allowed: false }, { allowed: false }]);
  });

  it('an idle instance waits for a first read that alone is slow', async () => {
    const world = await slowStore(platform, false);
    const idle = await world.warmInstance();
    await world.pass(200_000);
    await world.publish('strict');
    world.delayOf = (key) => (key.startsWith('clusters/') ? 3_500 : 0);

    expect(await world.run(idle())).toMatchObject({ allowed: false });
  });

  it('a review does not rely on a slow read that began long before it', async () => {
    const world = await slowStore(platform);
    const ask = await world.warmInstance();
    await world.pass(2_000);
    world.delayOf = () => 2_000;

    const later = world.sleep(100).then(async () => {
      await world.send(FROZEN);
      await world.sleep(1_700);
      return ask();
    });
    expect(await world.run(Promise.all([ask(), later]))).toMatchObject([{ allowed: true }, { allowed: false }]);
  });

  it.each([
    ['the store', /./, 2_000],
    ['the store', /./, 60_000],
    ['only the snapshot', /^facts/, 2_000],
    ['only the snapshot', /^facts/, 60_000],
  ])(
    'while %s hangs (%s), reviews %i ms apart warn, and only the first waits until its deadline',
    async (_, keys, pauseMs) => {
      const world = await slowStore(platform);
      const ask = await world.warmInstance();
      world.delayOf = (key) => (keys.test(key) ? HOUR_MS : 0);

      const answers = [];
      for (let count = 0; count < 12; count++) {
        await world.pass(pauseMs);
        answers.push(await world.run(ask()));
      }

      for (const { allowed, warnings } of answers) expect([allowed, warnings.at(-1)]).toEqual([true, BY_STORE]);
      expect(answers.flatMap(({ warnings }) => warnings).join()).not.toContain('sender');
      expect(Math.max(...answers.slice(1).map(({ tookMs }) => tookMs))).toBeLessThanOrEqual(3_050);

      world.delayOf = () => 0;
      await world.pass(20_000);
      await world.send();
      expect(await world.run(ask())).toMatchObject({ allowed: true, warnings: [] });

      // Once the store has answered, a review waits for a slow read again.
      await world.pass(2_000);
      await world.send(FROZEN);
      world.delayOf = (key) => (key.startsWith('facts') ? 3_000 : 0);
      expect(await world.run(ask())).toMatchObject({ allowed: false });
    },
  );
});

describe('the cause of old facts', () => {
  const start = async () => {
    const world = await slowStore(PLATFORMS.Lambda);
    const ask = await world.warmInstance();
    return { world, ask: (entry = undefined) => world.run(ask(entry)) };
  };

  it('is the sender if the store has nothing newer', async () => {
    const { world, ask } = await start();
    await world.pass(HOUR_MS);
    expect((await ask()).warnings).toEqual([expect.stringContaining("the cluster's sender has not renewed it")]);
  });

  it('is in the error of a webhook that fails closed, and in the log of an admission', async () => {
    const { world, ask } = await start();
    await world.pass(HOUR_MS);
    world.delayOf = HANGS;

    expect((await ask('fail')).message).toMatch(/older than the 300 seconds.*could not read .* from the store/);
    await ask();
    expect(world.logs.at(-1).lateFacts).toContain('by up to 60 minutes');
  });

  it("has our reason for a failed read, without the provider's text", async () => {
    const { world, ask } = await start();
    await world.pass(5_000);
    world.delayOf = () => {
      throw new StoreError('denied', 'access denied; the role admission may not read from bucket.internal');
    };

    expect((await ask()).warnings).toEqual([expect.stringMatching(/snapshot from the store: access denied$/)]);
  });

  it('is a watch that lags, if the snapshot says so', async () => {
    const { world, ask } = await start();
    await world.pass(2_000);
    const confirmedAt = new Date(Date.parse('2027-01-01T00:02:20Z')).toISOString();
    await world.send({}, 0, { sources: [{ name: 'namespaces', confirmedAt }] });

    expect(await ask()).toMatchObject({
      allowed: true,
      warnings: [expect.stringMatching(/"namespaces" may be out of date by up to 45 seconds.* has not caught up/)],
    });
  });

  it('is the sender also if its last snapshot was dated in the future', async () => {
    const { world, ask } = await start();
    await world.pass(2_000);
    await world.send({}, -HOUR_MS);
    await ask();

    await world.pass(301_000);
    expect((await ask()).warnings).toEqual([expect.stringContaining('5 minutes old')]);
  });

  it("is a snapshot that the instance refuses, which it logs once, until the sender's clock is corrected", async () => {
    const { world, ask } = await start();
    await world.send(FROZEN, HOUR_MS);

    for (const pauseMs of [2_000, 20_000, 400_000]) {
      await world.pass(pauseMs);
      const { allowed, warnings } = await ask();
      expect([allowed, warnings.at(-1)]).toEqual([true, expect.stringContaining('a snapshot with an earlier date')]);
      expect(warnings.join()).not.toContain('has not renewed');
    }
    expect(world.logs.filter(({ event }) => event === 'refused-snapshot')).toHaveLength(1);

    await world.send(FROZEN);
    await world.pass(1_000);
    expect(await ask()).toMatchObject({ allowed: false, warnings: [] });
  });
});

it.each([HOUR_MS, 400_000, 20_000, -HOUR_MS])(
  'after a shared clock was wrong by %i ms, the next snapshot counts',
  async (errorMs) => {
    for (const isAskedBetween of [false, true]) {
      const world = await slowStore(PLATFORMS.Node);
      world.clockErrorMs = errorMs;
      const ask = await world.warmInstance();

      world.clockErrorMs = 0;
      if (isAskedBetween) await world.run(ask());
      await world.pass(2_000);
      await world.send(FROZEN, 9_000);
      expect(await world.run(ask())).toMatchObject({ allowed: false });
    }
  },
);

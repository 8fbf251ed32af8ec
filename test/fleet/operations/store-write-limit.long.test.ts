/** A fleet in a bucket that takes one write a second for a key, as R2 does. */
import { setTimeout as pause } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { rotateToken, sendFacts } from '#fleet/operations';
import { s3Store } from '#runtime/store/s3.ts';
import { NOT_BAD, policy } from '../../support/fixtures/manifests.ts';
import { startS3Double } from '../../support/s3-double.ts';
import { createWorld } from './world.ts';

const USES_FACTS = policy('maps', `${NOT_BAD} && namespaceObject != null`);

/** A clock that goes on only when somebody waits, so a write is refused however slow the machine is. A wait takes a fiftieth of its time. */
function createClock() {
  let time = 0;
  return {
    now: () => time,
    async sleep(milliseconds) {
      const end = time + milliseconds;
      await pause(milliseconds / 50);
      time = Math.max(time, end);
    },
  };
}

async function throttledWorld(names, onTestFinished) {
  const double = await startS3Double();
  onTestFinished(double.close);
  const { now, sleep } = createClock();
  Object.assign(double, { limitsWrites: true, now });
  const world = await createWorld(
    Object.fromEntries(names.map((name) => [name, { facts: 'snapshot', prefilter: false }])),
  );
  const { bucket, endpoint, region, credentials } = double;
  Object.assign(world.bucket, s3Store({ bucket, sleep, timeoutMs: 60_000, client: { endpoint, region, credentials } }));
  const sync = async (manifests, more) =>
    expect((await world.sync(manifests, more)).clusters.flatMap(({ failure }) => failure ?? [])).toEqual([]);
  return { world, double, sync };
}

it.concurrent('24 clusters: sync, rollback, rotate and facts all succeed', { timeout: 240_000 }, async (test) => {
  const names = Array.from({ length: 24 }, (_, index) => `c${index}`);
  const { world, double, sync } = await throttledWorld(names, test.onTestFinished);
  const verdicts = async () => {
    world.tick();
    return new Set(await Promise.all(names.map((name) => world.verdict(name, 'ConfigMap', 'bad'))));
  };
  // A review waits for the store only for half of its timeout, and then decides by the last revision. On a busy machine, 24 reads in one
  // process take longer than that, so the first reviews after a change can still get the old verdict.
  const expectAll = (verdict) => test.expect.poll(verdicts, { timeout: 60_000 }).toEqual(new Set([verdict]));
  await sync([USES_FACTS]);
  await world.publish([policy('maps', 'namespaceObject != null')]);
  await expectAll('admitted');
  await world.move({ kind: 'rollback' });
  await Promise.all([...names, ...names].map((name) => sendFacts(world.fleet(), name)));
  await sync([USES_FACTS], { rotates: true });
  await Promise.all(['c0', 'c1', 'c2'].map((name) => rotateToken(world.fleet({ sleep: pause }), name, {})));
  await expectAll('denied');
  expect(double.log.filter((line) => line.endsWith(' 429'))).not.toEqual([]);
  expect(JSON.parse(Buffer.from((await world.bucket.get('notes/lease.json')).bytes)).released).toBe(true);
});

it.concurrent('a sender that writes each second makes no command fail', { timeout: 120_000 }, async (test) => {
  const { world, sync } = await throttledWorld(['prod'], test.onTestFinished);
  await sync([USES_FACTS]);
  let sends = 0;
  const putIfMatch = async (...args) => {
    world.tick();
    await sendFacts(world.fleet(), 'prod');
    sends++;
    return world.store.putIfMatch(...args);
  };
  expect((await sendFacts(world.fleet({ store: { ...world.store, putIfMatch } }), 'prod')).failures).toEqual([]);
  expect(sends).toBe(3);
});

/** The clusters of one instance, over a store whose reads a test can delay or fail. All runs on a virtual clock. */
import { encodeBase64 } from '#engine/values';
import {
  abortable,
  BundleError,
  channelKey,
  encodeChannel,
  HEAD_KEY,
  StoreError,
  storeBundle,
  toBytes,
} from '#runtime/bundle';
import { createDecider } from '#runtime/serve';
import { createClusters } from '#runtime/serve/clusters/clusters.ts';
import { memoryStore } from '#runtime/store/memory.ts';
import { withReserve } from '#runtime/store/reserve.ts';
import { startVirtualClock } from '../../../scenarios/function-simulation/virtual-clock.ts';
import { bundleOf, putCluster, putDocument, putFacts, TOKEN } from '../../../support/fixtures/served.ts';

export const [NEWEST, EARLIER, UNLISTED] = ['a', 'b', 'c'].map((digit) => digit.repeat(24));
export const BUDGET_MS = 4_500;
export const HANGS = { delayMs: 1e9 };
export const FAILS = { fails: true };

/** The engine refuses the bundle `broken`, and `broken part` when all of it is loaded. */
export const BUNDLES = Object.fromEntries(
  await Promise.all(
    ['one', 'two', 'three', 'broken', 'broken part'].map(async (label) => [label, await bundleOf(label)]),
  ),
);

/** Returns the label of the bundle that answers a routing. */
export function labelOf(state, routing = NEWEST) {
  const digest = state.serving?.get(routing === 'hand-written' ? undefined : routing)?.digest;
  return Object.keys(BUNDLES).find((label) => BUNDLES[label].digest === digest);
}

function load({ label }, { lazy = false } = {}) {
  if (label === 'broken' || (label === 'broken part' && !lazy)) throw new BundleError('refused', 'it cannot run');
  return {};
}

/**
 * Starts an instance. Each cluster of `names` has a snapshot, and the routings `EARLIER` and `NEWEST` with the bundle
 * `one`. The caller must have called `controlThreads`.
 */
export async function startInstance({ names = ['prod'], hasReserve = false, storeOptions = {}, ...options } = {}) {
  const clock = startVirtualClock();
  const { now, sleep, run } = clock;
  const bucket = memoryStore();

  /** `faults` has, by the start of a key, what happens to its reads: `{ delayMs, fails, times }`. */
  const world = { ...clock, bucket, faults: {}, reads: [], events: [] };
  const watched =
    (method) =>
    async (key, { signal, ...limits } = {}) => {
      world.reads.push(key);
      const [, fault = {}] = Object.entries(world.faults).find(([start]) => key.startsWith(start)) ?? [];
      const { delayMs = 0, fails = false } = fault.times !== undefined && fault.times-- <= 0 ? {} : fault;

      const got = await bucket[method](key, limits);
      const hasTimedOut = delayMs > 0 && (await abortable(sleep(delayMs), signal).catch(() => true));
      if (fails || hasTimedOut) throw new StoreError('unavailable', hasTimedOut ? 'timed out' : 'down');
      return got;
    };

  let revision = 0;
  const pinOf = (routing, label, more) => ({ routing, revision, digest: BUNDLES[label].digest, ...more });
  const announce = () => putDocument(bucket, HEAD_KEY, toBytes(`${now()}`));

  /** Gives the channel a new revision. `pins` has the labels of routings that stay behind, and `pin` further fields. */
  world.publish = async (label, { pins = {}, pin, name = 'stable', ...more } = {}) => {
    revision++;
    const pinned = [EARLIER, NEWEST].map((id) => ({ ...pinOf(id, pins[id] ?? label, pin), clusters: names }));
    const channel = { revision, digest: BUNDLES[label].digest, createdAt: '', pins: pinned, ...more };
    await announce();
    await putDocument(bucket, channelKey(name), encodeChannel(channel));
  };

  world.connect = async (more = {}, name = 'prod') => {
    const routings = ['0'.repeat(24), EARLIER, NEWEST].map((routing) => pinOf(routing, 'one'));
    await announce();
    await putCluster(bucket, name, [TOKEN], { cluster: 2, routings, facts: { source: 'snapshot' }, ...more });
  };

  /** Stores a snapshot, and returns its time. */
  world.send = async (name = 'prod', more = {}) => {
    await putFacts(bucket, name, { time: new Date(now()).toISOString(), ...more });
    return now();
  };

  for (const bundle of Object.values(BUNDLES)) await storeBundle(bucket, bundle);
  await world.publish('one');
  for (const name of names) await Promise.all([world.connect({}, name), world.send(name)]);

  const store = { ...bucket, get: watched('get'), listEtags: watched('listEtags'), ...storeOptions };
  const clusters = createClusters({
    store: hasReserve ? withReserve(store, await reserveOf(bucket, now())) : store,
    decider: createDecider({ load, now }),
    now,
    sleep,
    refreshSeconds: 10,
    shareReads: false,
    expected: [],
    onCheck: (event) => world.events.push(event),
    ...options,
  });

  /** Runs `work`. Resolves to its `result` or `error`, its time, and the sorted folders and keys that it has read. */
  world.measure = async (work) => {
    const [startedAt, count] = [now(), world.reads.length];
    const outcome = await run(
      Promise.resolve(work()).then(
        (result) => ({ result }),
        (error) => ({ error }),
      ),
    );
    const keys = world.reads.slice(count).sort();
    return { ...outcome, tookMs: now() - startedAt, keys, folders: keys.map((key) => key.split(/[/.]/)[0]) };
  };

  world.pass = (milliseconds) => run(sleep(milliseconds));
  world.current = (name = 'prod', ageSeconds = undefined) =>
    world.measure(() => clusters.current(name, BUDGET_MS, ageSeconds));

  /** Lets the instance run until it relies on the head, which has then just confirmed each cluster. */
  world.settle = async () => {
    for (let minute = 0; minute < 4; minute++) {
      clock.skip(61_000);
      await run(Promise.all(names.map((name) => clusters.current(name, BUDGET_MS))));
    }
  };

  return Object.assign(world, { clusters });
}

async function reserveOf(bucket, time) {
  const objects = {};
  for (const key of await bucket.list('')) objects[key] = encodeBase64((await bucket.get(key)).bytes);
  return { time: new Date(time).toISOString(), objects };
}

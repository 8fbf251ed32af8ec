/**
 * `npm run bench -- runtime fleet [Worker|Lambda]`: the CPU time of a review in fleets of 30 and 300 clusters.
 *
 * The loads take turns, so that all meet the same speed of the machine. After every twenty reviews, a cluster's sender renews its
 * snapshot: that is a review every three seconds, and a heartbeat each minute.
 */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import pMap from 'p-map';
import { memoryStore } from '#runtime/store/memory.ts';
import { startLambdaHost } from '../hosts/lambda.ts';
import { send } from '../hosts/send.ts';
import { largeFleet } from './large-fleet.ts';
import { startLimitedWorker } from './limited-worker.ts';
import { cpuTime } from './measuring.ts';
import { sized } from './size.ts';

const INSTANCES = sized(2, 1);
/** For each instance: so many reviews are measured, after as many that are not. */
const REVIEWS = sized(900, 2);
const REVIEWS_PER_TURN = sized(30, 2);
/** A review asks the store at most once a second for its cluster. With longer turns, each one asks, in both fleets. */
const SHORTEST_TURN_MS = sized(1_050, 0);
const ROUNDS_PER_HEARTBEAT = 20;
const headers = { 'content-type': 'application/json' };

/** Each starts one instance of the built function. */
const PLATFORMS = {
  async Worker({ bucket, publicKey }) {
    const store = await copied(bucket, memoryStore());
    const { url, pid, stop } = await startLimitedWorker(
      readFileSync('dist/worker/index.mjs', 'utf8'),
      store,
      publicKey,
    );
    return {
      pid,
      store,
      stop,
      post: async ({ path, body }) => (await fetch(url + path, { method: 'POST', headers, body })).text(),
    };
  },

  async Lambda({ bucket, publicKey }) {
    const host = await startLambdaHost({ quota: 1, provisioned: 1 });
    const store = await copied(bucket, host.store);
    await host.deploy({ POSTERN_PUBLIC_KEYS: publicKey, POSTERN_VIOLATIONS: 'false' });
    const post = async (request) => String((await send(host, { ...request, method: 'POST', headers })).body);
    return { pid: host.pids()[0], store, post, stop: async () => void (await host.stop()) };
  },
};

async function copied(source, target) {
  for (const key of await source.list('')) await target.putIfAbsent(key, (await source.get(key)).bytes);
  return target;
}

export async function fleet(only?: string): Promise<readonly object[]> {
  const fleetOf = (size: number, options = {}) =>
    largeFleet(sized(size, 2), Math.ceil((2 * REVIEWS) / size / ROUNDS_PER_HEARTBEAT), options);
  const [small, large] = [await fleetOf(30), await fleetOf(300)];
  const changing = [await fleetOf(30, { hasChanges: true }), await fleetOf(300, { hasChanges: true })];
  const withLookups = await fleetOf(10, { hasLookups: true });
  const largest = large.clusters.filter(({ isLarge }) => isLarge);
  const canaries = large.clusters.filter((_, index) => index % 3 === 0).map(({ name }) => name);

  const loads = [
    { load: '30 clusters', of: small },
    { load: '300 clusters', of: large, beside: '30 clusters' },
    { load: 'with a canary', of: large, candidate: { clusters: canaries }, beside: '300 clusters' },
    { load: 'with a shadow', of: large, candidate: { shadow: true }, beside: '300 clusters' },
    { load: 'one large cluster', of: large, clusters: largest.slice(0, 1) },
    { load: 'ten in turns', of: large, clusters: largest, beside: 'one large cluster' },
    { load: '30 that change', of: changing[0] },
    { load: '300 that change', of: changing[1], beside: '30 that change' },
    { load: 'look-ups in one cluster', of: withLookups, clusters: withLookups.clusters.slice(0, 1) },
    { load: 'look-ups in ten', of: withLookups, beside: 'look-ups in one cluster' },
  ];

  const rows = [];
  for (const platform of only ? [only] : Object.keys(PLATFORMS)) {
    // In a tiny run, the canary and the look-ups stand for all loads.
    const results = await measure(PLATFORMS[platform], sized(loads, [loads[2], loads.at(-1)]));
    for (const result of results) {
      const other = results.find(({ load }) => load === result.beside);
      rows.push({ platform, ...result, ...(other && { ratio: result['CPU ms'] / other['CPU ms'] }) });
    }
  }
  return rows;
}

async function measure(startInstance, loads) {
  const instances = [];
  try {
    for (const { load, of: fleet, clusters = fleet.clusters, candidate } of loads) {
      await fleet.setCandidate(candidate);
      for (const cluster of clusters) await fleet.putSnapshot(fleet.bucket, cluster, 0);
      for (let count = 0; count < INSTANCES; count++)
        instances.push({ load, fleet, clusters, ...(await startInstance(fleet)) });
    }

    await playTurns(instances, 0, 'while loading');
    await playTurns(instances, REVIEWS, 'CPU ms');
  } finally {
    for (const instance of instances) instance.peaks = await instance.stop();
  }

  return loads.map(({ load, beside }) => {
    const own = instances.filter((instance) => instance.load === load);
    const mean = (field): number => own.reduce((sum, instance) => sum + instance[field], 0) / INSTANCES;
    return { load, 'CPU ms': mean('CPU ms'), 'while loading': mean('while loading'), ...own[0].peaks, beside };
  });
}

/** Gives each instance its milliseconds of CPU for a review, as `field`. */
async function playTurns(instances, firstReview: number, field: string): Promise<void> {
  const before = instances.map(({ pid }) => cpuTime(pid));
  for (let sent = firstReview; sent < firstReview + REVIEWS; sent += REVIEWS_PER_TURN) {
    if (sent % 300 === 0) console.error(`${sent} of ${2 * REVIEWS} reviews for each instance`);
    await Promise.all([
      sleep(SHORTEST_TURN_MS),
      pMap(instances, (instance) => playTurn(instance, sent), { concurrency: INSTANCES }),
    ]);
  }

  for (const [index, instance] of instances.entries())
    instance[field] = (cpuTime(instance.pid) - before[index]) / REVIEWS;
}

async function playTurn({ fleet, clusters, store, post }, firstReview: number): Promise<void> {
  for (let review = firstReview; review < firstReview + REVIEWS_PER_TURN; review++) {
    const [round, index] = [Math.floor(review / clusters.length), review % clusters.length];
    const cluster = clusters[index];
    const heartbeats = (round + (index % ROUNDS_PER_HEARTBEAT)) / ROUNDS_PER_HEARTBEAT;
    if (Number.isInteger(heartbeats) && heartbeats > 0) await fleet.putSnapshot(store, cluster, heartbeats);

    const answer = await post(fleet.requestFor(cluster));
    if (!answer.includes('"allowed":true}')) throw new Error(`${cluster.name}: ${answer}`);
  }
}

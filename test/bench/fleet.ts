/**
 * `npm run bench -- runtime fleet [Worker|Lambda]`: the CPU time of a review in fleets of 30 and 300 clusters.
 *
 * Clusters call in rounds of more than a second, so in both fleets each review asks the store. After every twenty reviews, a
 * cluster's sender renews its snapshot: that is a review every three seconds, and a heartbeat each minute.
 */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { memoryStore } from '#runtime/store/memory.ts';
import { startLambdaHost } from '../hosts/lambda.ts';
import { send } from '../hosts/send.ts';
import { largeFleet } from './large-fleet.ts';
import { startLimitedWorker } from './limited-worker.ts';
import { cpuTime } from './measuring.ts';
import { sampled, sized } from './size.ts';

const INSTANCES = sized(2, 1);
/** For each instance: so many reviews are measured, after as many that are not. */
const REVIEWS = sized(900, 2);
const ROUND_MS = sized(1_050, 0);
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
  const [small, large] = [await largeFleet(sized(30, 1), 3), await largeFleet(sized(300, 2), 1)];
  const largest = large.clusters.filter(({ isLarge }) => isLarge);
  const canaries = large.clusters.filter((_, index) => index % 3 === 0).map(({ name }) => name);

  // The last two have no pause, because a round of one cluster would be too short to measure.
  const loads = [
    { load: '30 clusters', of: small },
    { load: '300 clusters', of: large, beside: '30 clusters' },
    { load: 'with a canary', of: large, candidate: { clusters: canaries }, beside: '300 clusters' },
    { load: 'with a shadow', of: large, candidate: { shadow: true }, beside: '300 clusters' },
    { load: 'one large cluster', of: large, clusters: largest.slice(0, 1), roundMs: 0 },
    { load: 'ten in turns', of: large, clusters: largest, roundMs: 0, beside: 'one large cluster' },
  ];

  const rows = [];
  for (const platform of only ? [only] : Object.keys(PLATFORMS)) {
    for (const { load, beside, ...settings } of platform === 'Lambda' ? sampled(loads) : loads) {
      const result = await measure(PLATFORMS[platform], settings);
      const other = rows.findLast((row) => row.load === beside);
      rows.push({ platform, load, ...result, ...(other && { ratio: result['CPU ms'] / other['CPU ms'], beside }) });
      console.error(`${platform}, ${load}: ${JSON.stringify(result)}`);
    }
  }
  return rows;
}

async function measure(startInstance, { of: fleet, clusters = fleet.clusters, candidate, roundMs = ROUND_MS }) {
  await fleet.setCandidate(candidate);
  for (const cluster of clusters) await fleet.putSnapshot(fleet.bucket, cluster, 0);

  const rounds = Math.ceil(REVIEWS / clusters.length);
  const playRounds = async ({ post, pid, store }, firstRound: number): Promise<number> => {
    const before = cpuTime(pid);
    for (let round = firstRound; round < firstRound + rounds; round++) {
      const pause = sleep(roundMs);
      for (const [index, cluster] of clusters.entries()) {
        const heartbeats = (round + (index % ROUNDS_PER_HEARTBEAT)) / ROUNDS_PER_HEARTBEAT;
        if (Number.isInteger(heartbeats) && heartbeats > 0) await fleet.putSnapshot(store, cluster, heartbeats);

        const answer = await post(fleet.requestFor(cluster));
        if (!answer.includes('"allowed":true}')) throw new Error(`${cluster.name}: ${answer}`);
      }
      await pause;
    }
    return (cpuTime(pid) - before) / REVIEWS;
  };

  const runs = Array.from({ length: INSTANCES }, async () => {
    const instance = await startInstance(fleet);
    const playing = playRounds(instance, 0).then(async (first) => ({
      first,
      later: await playRounds(instance, rounds),
    }));
    const peaks = await playing.then(instance.stop, instance.stop);
    return { ...(await playing), peaks };
  });

  const results = await Promise.all(runs);
  const mean = (field): number => results.reduce((sum, result) => sum + result[field], 0) / INSTANCES;
  return { 'CPU ms': mean('later'), 'while loading': mean('first'), ...results[0].peaks };
}

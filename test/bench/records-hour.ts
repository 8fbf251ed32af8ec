/** Counts the requests to the store that one cluster's records take in an hour, with the real code of the function and of the roll-up. */
import { firstDueCluster, updateRollups } from '#fleet/report/store.ts';
import { memoryStore } from '#runtime/store/memory.ts';
import { counting, deniedPod, patchedPod, recordedTraffic } from '../support/recorded-traffic.ts';

const WEEK_MS = 7 * 86_400_000;
const PATCHED_WORKLOADS = 20;

/** `denied`, `patched` and `compliant` are the reviews of each kind in a second. Each denial is of a new workload, which costs most. */
export async function recordsHour({ denied, patched, compliant, instances, isFrozen }) {
  const bucket = memoryStore();
  const reviewsAt = (second, source) => [
    ...(source.chance(denied) ? [deniedPod(second, source)] : []),
    ...(source.chance(patched) ? [patchedPod(source.int(PATCHED_WORKLOADS))] : []),
    ...(source.chance(compliant) ? [{ matched: ['latest-tag'] }] : []),
  ];
  const store = counting(bucket);
  const traffic = recordedTraffic({ store, start: Date.UTC(2027, 0), instances, isFrozen, reviewsAt });

  const playHour = async () => {
    store.counts.writes = 0;
    await traffic.runHour();

    const [ofWorkflow, run] = [
      counting(bucket),
      { since: traffic.now() - WEEK_MS, now: traffic.now(), onProgress() {} },
    ];
    if (await firstDueCluster(ofWorkflow, ['prod'], run)) await updateRollups(ofWorkflow, ['prod'], run);
    return { writes: store.counts.writes, rollup: ofWorkflow.counts };
  };

  // The first hour has each instance's first matches, and the first roll-up goes back a week.
  await playHour();
  return playHour();
}

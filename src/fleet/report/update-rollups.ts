/** Keeps the roll-ups of a fleet up to date, for the readers that may not write. */
import pMap from 'p-map';
import { type BundleStore, StoreError } from '#runtime/bundle';
import { CLUSTERS_AT_ONCE, countPendingFiles, DAY_MS, daysOf, type Period, readDay } from './read-day.ts';
import { readRollup, rollupKey, writeRollup } from './rollup.ts';

/** The default period of `why` and `report`. */
const WEEK_MS = 7 * DAY_MS;
/** A week's roll-ups and listings take about as many requests, so fewer files are not worth a job in CI. */
const FILES_WORTH_A_RUN = 12;

export interface RollupRun extends Omit<Period, 'since'> {
  /** By default, it begins after the newest complete day of each cluster, and at most a week ago. */
  readonly since?: number | undefined;
}

export interface RollupResult {
  readonly addedFiles: number;
  /** Why each roll-up that is too large was not written. */
  readonly failures: readonly string[];
}

/** Needs no lease: each write is conditional, and any roll-up is right. Rejects with `StoreError`. */
export async function updateRollups(
  store: BundleStore,
  clusters: readonly string[],
  run: RollupRun,
): Promise<RollupResult> {
  const failures: string[] = [];
  let addedFiles = 0;

  const updateDay = async (cluster: string, day: string): Promise<void> => {
    const read = await readDay(store, cluster, day, { ...run, since: Date.parse(day) });
    if (!read.isChanged) return;
    try {
      await writeRollup(store, rollupKey(cluster, day), read.rollup);
      addedFiles += read.addedFiles;
    } catch (error) {
      // One cluster's flood must not hold back the other days and clusters.
      if (!(error instanceof StoreError && error.code === 'too-large')) throw error;
      failures.push(error.message);
    }
  };

  // The oldest day comes first, so a run that is killed leaves no gap before a complete day.
  const updateCluster = async (cluster: string): Promise<void> => {
    for (const day of await daysToUpdate(store, cluster, run)) await updateDay(cluster, day);
  };

  await pMap(clusters, updateCluster, { concurrency: CLUSTERS_AT_ONCE });
  return { addedFiles, failures };
}

async function daysToUpdate(
  store: BundleStore,
  cluster: string,
  { since, now }: RollupRun,
): Promise<readonly string[]> {
  const days = daysOf({ since: since ?? now - WEEK_MS, now });
  if (since !== undefined) return days;

  // Today and yesterday are never complete.
  for (const day of days.slice(0, -2).reverse())
    if ((await readRollup(store, rollupKey(cluster, day))).isComplete) return days.slice(days.indexOf(day) + 1);
  return days;
}

/** The first cluster whose roll-ups lack many of today's files, or any of yesterday's. Only reads. Rejects with `StoreError`. */
export async function firstDueCluster(
  store: BundleStore,
  clusters: readonly string[],
  { now, onProgress }: RollupRun,
): Promise<string | undefined> {
  const [yesterday = '', today = ''] = daysOf({ since: now - DAY_MS, now });

  const isDue = async (cluster: string): Promise<boolean> =>
    (await countPendingFiles(store, cluster, today)) >= FILES_WORTH_A_RUN ||
    (await countPendingFiles(store, cluster, yesterday)) > 0;

  let due: string | undefined;
  const check = async (cluster: string): Promise<void> => {
    onProgress(cluster);
    if (due === undefined && (await isDue(cluster))) due ??= cluster;
  };
  await pMap(clusters, check, { concurrency: CLUSTERS_AT_ONCE });
  return due;
}

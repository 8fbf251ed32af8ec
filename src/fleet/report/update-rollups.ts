/** Keeps the roll-ups of a fleet up to date, for the readers that may not write. */

import pMap from 'p-map';
import { DAY_MS } from '#engine/values';
import { type BundleStore, StoreError } from '#runtime/bundle';
import { writeTotal } from './day-total.ts';
import { CLUSTERS_AT_ONCE, daysOf, type Period, readDay } from './read-day.ts';
import { rollupKey, writeRollup } from './rollup.ts';

/** A week's roll-ups and listings take about as many requests, so fewer files are not worth a job in CI. */
const FILES_WORTH_A_RUN = 12;

export interface RollupResult {
  readonly addedFiles: number;
  /** Files that are not records. They stay outside the roll-ups. */
  readonly unreadable: number;
  /** Why each roll-up that is too large was not written. */
  readonly failures: readonly string[];
}

/** The first day counts whole. It needs no lease: each write is conditional, and any roll-up is right. Rejects with `StoreError`. */
export async function updateRollups(
  store: BundleStore,
  clusters: readonly string[],
  period: Period,
): Promise<RollupResult> {
  const failures: string[] = [];
  let [addedFiles, unreadable] = [0, 0];

  const updateDay = async (cluster: string, day: string): Promise<void> => {
    const read = await readDay(store, cluster, day, { ...period, since: Date.parse(day) });
    unreadable += read.unreadable;
    try {
      if (read.isChanged) await writeRollup(store, rollupKey(cluster, day), read.rollup);
      if (read.rollup.isComplete && !read.isTotal) await writeTotal(store, cluster, day, read.rollup);
      addedFiles += read.addedFiles;
    } catch (error) {
      // One cluster's flood must not hold back the other days and clusters.
      if (!(error instanceof StoreError && error.code === 'too-large')) throw error;
      failures.push(error.message);
    }
  };

  const updateCluster = async (cluster: string): Promise<void> => {
    for (const day of daysOf(period)) await updateDay(cluster, day);
  };

  await pMap(clusters, updateCluster, { concurrency: CLUSTERS_AT_ONCE });
  return { addedFiles, unreadable, failures };
}

/** The first cluster whose roll-ups lack many of today's files, or any of yesterday's. Only reads. Rejects with `StoreError`. */
export async function firstDueCluster(
  store: BundleStore,
  clusters: readonly string[],
  { now, onProgress }: Omit<Period, 'since'>,
): Promise<string | undefined> {
  const [yesterday = '', today = ''] = daysOf({ since: now - DAY_MS, now });

  const newFiles = async (cluster: string, day: string): Promise<number> =>
    (await readDay(store, cluster, day, { since: Date.parse(day), now, onProgress })).addedFiles;
  const isDue = async (cluster: string): Promise<boolean> =>
    (await newFiles(cluster, today)) >= FILES_WORTH_A_RUN || (await newFiles(cluster, yesterday)) > 0;

  let due: string | undefined;
  const check = async (cluster: string): Promise<void> => {
    if (due === undefined && (await isDue(cluster))) due ??= cluster;
  };
  await pMap(clusters, check, { concurrency: CLUSTERS_AT_ONCE });
  return due;
}

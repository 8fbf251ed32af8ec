/**
 * The total of a complete day: a roll-up with one entry for all its hours. Each hour repeats most rows, so the total takes a
 * small part of the time to read.
 */
import type { BundleStore } from '#runtime/bundle';
import { createBatchMerger } from './merge-batches.ts';
import { type Rollup, readRollup, rollupKey, writeRollup } from './rollup.ts';

const totalKey = (cluster: string, day: string): string => rollupKey(cluster, `${day}.total`);

/** Reads a day's total, which is incomplete if it is missing or damaged. Rejects with `StoreError`. */
export function readTotal(store: BundleStore, cluster: string, day: string): Promise<Rollup> {
  return readRollup(store, totalKey(cluster, day));
}

/** Stores a day's total, merged from the hours of its complete roll-up. Rejects with `StoreError`. */
export async function writeTotal(store: BundleStore, cluster: string, day: string, complete: Rollup): Promise<void> {
  const merger = createBatchMerger(true);
  for (const { batch } of complete.hours.values()) merger.add(batch);
  const hours = new Map(complete.hours.size === 0 ? [] : [[`${day}t00`, { files: [], batch: merger.result() }]]);

  const replaced = await readTotal(store, cluster, day);
  await writeRollup(store, totalKey(cluster, day), { ...replaced, hours, isComplete: true });
}

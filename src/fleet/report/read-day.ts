/** Reads one day of a cluster's records: its roll-up, and the files that are not in it yet. */

import { gunzipSync } from 'node:zlib';
import { pMapIterable } from 'p-map';
import { DAY_MS, groupBy } from '#engine/values';
import {
  BundleError,
  type BundleStore,
  decodeViolations,
  FOLDERS,
  MAX_VIOLATIONS_BYTES,
  StoreError,
  type ViolationBatch,
  violationsKey,
} from '#runtime/bundle';
import { readTotal } from './day-total.ts';
import { createBatchMerger } from './merge-batches.ts';
import { type Hour, type Rollup, readRollup, rollupKey } from './rollup.ts';

/** How many clusters are read at once, and how many files of each: about twice the 50 connections of the AWS SDK. */
export const CLUSTERS_AT_ONCE = 4;
const FILES_AT_ONCE = 24;

export interface Period {
  /** Milliseconds since the epoch. The hour of `since` counts whole. */
  readonly since: number;
  /** The day of this time is the last one, and counts whole. By default it is `now`. */
  readonly until?: number;
  readonly now: number;
  readonly onProgress: (text: string) => void;
}

export interface RecordedDay {
  /** The day's roll-up, with the files of the period that the stored one lacks. */
  readonly rollup: Rollup;
  readonly addedFiles: number;
  readonly unreadable: number;
  /** Whether `rollup` has more than the stored one. */
  readonly isChanged: boolean;
  /** `rollup` is the day's total. */
  readonly isTotal?: true;
}

const NOTHING_READ = { addedFiles: 0, unreadable: 0, isChanged: false };

/** The days in UTC, as `2026-12-17`, the oldest first. */
export function daysOf({ since, now, until = now }: Pick<Period, 'since' | 'until' | 'now'>): readonly string[] {
  const days: string[] = [];
  for (let time = Math.floor(since / DAY_MS) * DAY_MS; time <= until; time += DAY_MS)
    days.push(new Date(time).toISOString().slice(0, 10));
  return days;
}

/** Writes nothing. Rejects with `StoreError`. */
export async function readDay(store: BundleStore, cluster: string, day: string, period: Period): Promise<RecordedDay> {
  const { since, now, onProgress } = period;
  onProgress(`${cluster}: ${day}`);

  // Files may still come for one more day, because clocks differ.
  const isWholeDay = since <= Date.parse(day) && now >= Date.parse(day) + 2 * DAY_MS;
  const total = isWholeDay ? await readTotal(store, cluster, day) : undefined;
  if (total?.isComplete) return { ...NOTHING_READ, rollup: total, isTotal: true };

  const stored = await readRollup(store, rollupKey(cluster, day));
  if (stored.isComplete && ![...stored.hours.values()].some(isOlder)) return { ...NOTHING_READ, rollup: stored };

  const hours = new Map(stored.hours);
  let [addedFiles, unreadable] = [0, 0];
  for (const [hour, keys] of groupBy(await store.list(`${FOLDERS.violations}${cluster}/${day}`), hourOf)) {
    if (hour < hourAt(since)) continue;
    const before = unlessRereadable(hours.get(hour), keys);
    const missing = keysNotIn(before, keys);
    if (missing.length === 0) continue;

    onProgress(`${cluster}: ${hour}, ${missing.length} files`);
    const after = await withFiles(store, before, missing);
    const added = after.files.length - (before?.files.length ?? 0);
    hours.set(hour, after);
    addedFiles += added;
    unreadable += missing.length - added;
  }

  // What is left of an older roll-up cannot be read again, and is not looked for any more.
  for (const [hour, { files, batch }] of hours)
    if (hour >= hourAt(since)) hours.set(hour, { files, batch: { patches: [], ...batch } });

  const isComplete = unreadable === 0 && isWholeDay;
  return { rollup: { ...stored, hours, isComplete }, addedFiles, unreadable, isChanged: addedFiles > 0 || isComplete };
}

function keysNotIn(hour: Hour | undefined, keys: readonly string[]): readonly string[] {
  const files = new Set(hour?.files);
  return keys.filter((key) => !files.has(fileOf(key)));
}

/** Adds those of the files that can be read. */
async function withFiles(store: BundleStore, hour: Hour | undefined, keys: readonly string[]): Promise<Hour> {
  const files = [...(hour?.files ?? [])];
  const merger = createBatchMerger(true);
  if (hour) merger.add(hour.batch);

  const read = async (key: string) => ({ key, batch: await readBatch(store, key) });
  for await (const { key, batch } of pMapIterable(keys, read, { concurrency: FILES_AT_ONCE })) {
    if (!batch) continue;
    merger.add(batch);
    files.push(fileOf(key));
  }
  return { files, batch: merger.result() };
}

/** A command before store format 8 has added it up, and has left out the patches and revisions that its files may have. */
const isOlder = ({ batch }: Hour): boolean => batch.patches === undefined;

/** An older hour is read again, unless the store has deleted some of its files. */
function unlessRereadable(hour: Hour | undefined, keys: readonly string[]): Hour | undefined {
  if (!hour || !isOlder(hour)) return hour;
  const stored = new Set(keys.map(fileOf));
  return hour.files.every((file) => stored.has(file)) ? undefined : hour;
}

const hourOf = (key: string): string => key.split('/')[2] ?? '';
const fileOf = (key: string): string => key.split('/').slice(3).join('/');
export const hourAt = (time: number): string => hourOf(violationsKey('-', time, ''));

/** `undefined` for what is not a batch: anybody who can write to the bucket may have put it there. */
async function readBatch(store: BundleStore, key: string): Promise<ViolationBatch | undefined> {
  try {
    const got = await store.get(key, { maxBytes: MAX_VIOLATIONS_BYTES });
    return got.kind === 'object' ? await decodeViolations(got.bytes, unpack) : undefined;
  } catch (error) {
    if (error instanceof BundleError) return undefined;
    if (error instanceof StoreError && (error.code === 'too-large' || error.code === 'invalid')) return undefined;
    throw error;
  }
}

/** For a small file, setting up a `DecompressionStream` costs more than all other work. */
async function unpack(bytes: Uint8Array, maxOutputLength: number): Promise<string> {
  try {
    return gunzipSync(bytes, { maxOutputLength, chunkSize: 1_024 }).toString();
  } catch (cause) {
    throw new BundleError('corrupt', 'the violations are not gzip data, or too large', cause);
  }
}

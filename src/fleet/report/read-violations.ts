/** Reads what the function kept in the store about violations. */

import { gunzipSync } from 'node:zlib';
import { pMapIterable } from 'p-map';
import { InputError } from '#engine/diagnostics';
import { activeExceptions } from '#engine/policy';
import { groupBy } from '#engine/values';
import { clusterNames, policiesOf, readCluster } from '#fleet/operations';
import {
  BundleError,
  type BundleStore,
  decodeViolations,
  FOLDERS,
  MAX_VIOLATIONS_BYTES,
  readChannel,
  StoreError,
  type ViolationBatch,
  violationsKey,
} from '#runtime/bundle';
import { createMerger } from './merge-batches.ts';
import { type Hour, type Rollup, readRollup, rollupKey, writeRollup } from './rollup.ts';
import type { ClusterViolations } from './summary.ts';

/** So many objects of the store are read at the same time. The AWS SDK keeps 50 connections. */
const AT_ONCE = 48;
const DAY_MS = 86_400_000;

export interface ReadOptions {
  /** Empty for all clusters. */
  readonly names: readonly string[];
  /** Milliseconds since the epoch. The hour of `since` counts whole. */
  readonly since: number;
  readonly now: number;
  /** Keeps the revisions, workloads and last times of violations. */
  readonly isDetailed?: boolean;
  readonly onProgress: (text: string) => void;
  /** Called with the reason when a roll-up cannot be written. The report is right without it. */
  readonly onUncached: (reason: string) => void;
}

/** The clusters that have files in the period. Brings their roll-ups up to date. Throws `InputError` for an unknown cluster. */
export async function readViolations(store: BundleStore, options: ReadOptions): Promise<readonly ClusterViolations[]> {
  const { names } = options;
  const known = await clusterNames(store);
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw new InputError(`the cluster \`${unknown}\` does not exist; there are ${known.join(', ') || 'none yet'}`);
  const found: ClusterViolations[] = [];
  // Also by a cluster without files: with a prefilter, it has none while all its requests comply.
  let isFiltered = false;
  const channels = new Map<string | undefined, ClusterViolations['policies']>();
  for (const cluster of names.length > 0 ? new Set(names) : known) {
    const read = await readPeriod(store, cluster, options);
    const { channel, connection } = (await readCluster(store, cluster)) ?? {};
    isFiltered ||= connection?.['prefilter'] === true;
    if (!read) continue;
    if (channel !== undefined && !channels.has(channel))
      channels.set(channel, await policiesOf(store, await readChannel(store, channel)));
    const policies = channels.get(channel);
    const exceptions = policies
      ? activeExceptions(policies, { cluster, labels: connection?.labels, now: options.now })
      : [];
    found.push({ cluster, ...read, policies, exceptions });
  }
  return isFiltered ? found.map((one) => ({ ...one, isFiltered })) : found;
}

/** Day by day: the store can hold years. `undefined` without any files. */
async function readPeriod(
  store: BundleStore,
  cluster: string,
  options: ReadOptions,
): Promise<Pick<ClusterViolations, 'batch' | 'unreadable'> | undefined> {
  const { since, now } = options;
  const merger = createMerger(options.isDetailed);
  let [hours, unreadable] = [0, 0];
  for (let time = Math.floor(since / DAY_MS) * DAY_MS; time <= now; time += DAY_MS) {
    const day = await readDay(store, cluster, new Date(time).toISOString().slice(0, 10), options);
    unreadable += day.unreadable;
    for (const [hour, { batch }] of day.hours) {
      if (hour < hourAt(since)) continue;
      merger.add(batch);
      hours += 1;
    }
  }
  return hours + unreadable === 0 ? undefined : { batch: merger.result(), unreadable };
}

/** The roll-up of a day, with the files of the period that it lacked. */
async function readDay(
  store: BundleStore,
  cluster: string,
  day: string,
  { since, now, onProgress, onUncached }: ReadOptions,
): Promise<Pick<Rollup, 'hours'> & { readonly unreadable: number }> {
  onProgress(`${cluster}: ${day}`);
  const rollup = await readRollup(store, rollupKey(cluster, day));
  const hours = new Map(rollup.hours);
  if (rollup.isComplete && ![...hours.values()].some(isOlder)) return { hours, unreadable: 0 };
  let [added, unreadable] = [0, 0];
  for (const [hour, keys] of groupBy(await store.list(`${FOLDERS.violations}${cluster}/${day}`), hourOf)) {
    if (hour < hourAt(since)) continue;
    onProgress(`${cluster}: ${hour}, ${keys.length} files`);
    const before = unlessRereadable(hours.get(hour), keys);
    const files = new Set(before?.files);
    const merger = createMerger(true);
    if (before) merger.add(before.batch);
    const missing = keys.filter((key) => !files.has(fileOf(key)));
    const read = async (key: string) => ({ key, batch: await readBatch(store, key) });
    for await (const { key, batch } of pMapIterable(missing, read, { concurrency: AT_ONCE })) {
      if (batch) {
        merger.add(batch);
        files.add(fileOf(key));
        added += 1;
      } else unreadable += 1;
    }
    hours.set(hour, { files: [...files], batch: merger.result() });
  }
  // What is left of an older roll-up cannot be read again, and is not looked for any more.
  for (const [hour, { files, batch }] of hours)
    if (hour >= hourAt(since)) hours.set(hour, { files, batch: { patches: [], ...batch } });

  // Files may still come for one more day, because clocks differ.
  const isComplete = unreadable === 0 && since <= Date.parse(day) && now >= Date.parse(day) + 2 * DAY_MS;
  if (added > 0 || (isComplete && hours.size > 0)) {
    await writeRollup(store, rollupKey(cluster, day), { ...rollup, hours, isComplete }).catch((error: unknown) => {
      if (!(error instanceof StoreError)) throw error;
      onUncached(error.message);
    });
  }
  return { hours, unreadable };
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
const hourAt = (time: number): string => hourOf(violationsKey('-', time, ''));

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

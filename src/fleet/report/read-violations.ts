/** Reads what the function kept in the store about violations. */
import pMap from 'p-map';
import { InputError } from '#engine/diagnostics';
import { activeExceptions, viewOf } from '#engine/policy';
import { memo } from '#engine/values';
import { clusterNames, policiesOf, readCluster } from '#fleet/operations';
import {
  type BundleStore,
  hasGeneratedName,
  isInEffect,
  type RequestRecord,
  readChannel,
  StoreError,
  type ViolationBatch,
} from '#runtime/bundle';
import { mayBeDeniedNow } from './denied-now.ts';
import { policiesSince } from './earlier-policies.ts';
import { createBatchMerger, inOrderOfTime } from './merge-batches.ts';
import { CLUSTERS_AT_ONCE, daysOf, hourAt, type Period, readDay } from './read-day.ts';
import { type Rollup, rollupKey, writeRollup } from './rollup.ts';
import type { ClusterViolations } from './summary.ts';

export interface ViolationReadOptions extends Period {
  /** The clusters to read. Empty for all. */
  readonly names: readonly string[];
  /** Keeps the revisions, workloads and last times of violations. */
  readonly isDetailed?: boolean;
  /** Other records are dropped as they are read. The sums of the batches stay whole. */
  readonly isKept?: (record: RequestRecord) => boolean;
  /** Called for each roll-up that cannot be written, with the number of files that the next reader must read again. The result is right without it. */
  readonly onUncached: (reason: string, files: number) => void;
}

type RollupCache = (key: string, rollup: Rollup, addedFiles: number) => Promise<void>;

/** The clusters that have files in the period. Brings their roll-ups up to date. Throws `InputError` for an unknown cluster. */
export async function readViolations(
  store: BundleStore,
  options: ViolationReadOptions,
): Promise<readonly ClusterViolations[]> {
  const cache = rollupCache(store, options);
  const read = async (cluster: string) => ({
    cluster,
    records: await readPeriod(store, cluster, options, cache),
    document: await readCluster(store, cluster),
  });
  const clusters = await pMap(await resolveClusterNames(store, options.names), read, { concurrency: CLUSTERS_AT_ONCE });

  // Also by a cluster without files: with a prefilter, it has none while all its requests comply.
  const isFiltered = clusters.some(({ document }) => document?.connection?.['prefilter'] === true);

  const found: ClusterViolations[] = [];
  const channels = new Map<string | undefined, ClusterViolations['policies']>();
  const histories = memo<ReturnType<typeof policiesSince>>(clusters.length);
  const historyOf = (channel: string): ReturnType<typeof policiesSince> =>
    histories(channel, async () => {
      const stored = await readChannel(store, channel);
      return stored && policiesSince(store, channel, stored.channel, options.since);
    });

  for (const { cluster, records, document } of clusters) {
    if (!records) continue;
    const { channel, connection } = document ?? {};
    if (channel !== undefined && !channels.has(channel))
      channels.set(channel, await policiesOf(store, await readChannel(store, channel)));

    const policies = channels.get(channel);
    const exceptions = policies
      ? activeExceptions(policies, { cluster, labels: connection?.labels, now: options.now })
      : [];
    const suspended = (document?.suspensions ?? []).filter((suspension) => isInEffect(suspension, options.now));
    const enforced = (policies ? viewOf(policies, { labels: connection?.labels }).validating : []).filter(
      ({ name }) => !suspended.some(({ policy }) => policy === name),
    );

    // `why` lists the records, and does not ask what became of them.
    const needsHistory =
      !options.isDetailed &&
      records.batch.violations.some((violation) => violation.action !== 'Deny' && mayBeDeniedNow(violation, enforced));
    const history = needsHistory && channel !== undefined ? await historyOf(channel) : undefined;
    const earlier = history?.flatMap((version) => viewOf(version, { labels: connection?.labels }).validating);
    found.push({ cluster, ...records, policies, enforced, earlier, exceptions, ...(isFiltered && { isFiltered }) });
  }
  return found;
}

/** Returns the named clusters, or all if `names` is empty. Throws `InputError` for an unknown cluster. */
export async function resolveClusterNames(store: BundleStore, names: readonly string[]): Promise<readonly string[]> {
  const known = await clusterNames(store);
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw new InputError(`the cluster \`${unknown}\` does not exist; there are ${known.join(', ') || 'none yet'}`);

  return names.length > 0 ? [...new Set(names)] : known;
}

/** Day by day: the store can hold years. `undefined` without any files. */
async function readPeriod(
  store: BundleStore,
  cluster: string,
  options: ViolationReadOptions,
  cache: RollupCache,
): Promise<Pick<ClusterViolations, 'batch' | 'unreadable'> | undefined> {
  const merger = createBatchMerger(options.isDetailed, options.isKept);
  const firstHour = hourAt(options.since);
  let [hours, unreadable] = [0, 0];

  for (const day of daysOf(options)) {
    const { rollup, ...read } = await readDay(store, cluster, day, options);
    if (read.isChanged && rollup.hours.size > 0) await cache(rollupKey(cluster, day), rollup, read.addedFiles);

    unreadable += read.unreadable;
    const batches = [...rollup.hours].flatMap(([hour, { batch }]) => (hour < firstHour ? [] : [batch]));
    hours += batches.length;
    merger.add(totalOf(batches, options));
  }
  return hours + unreadable === 0 ? undefined : { batch: merger.result(), unreadable };
}

/**
 * Adds up the hours of a day as its stored total does, so that the answer is the same with and without that. Whether a
 * record with a generated name concerns an object depends on its count, so `isKept` gets those only after the addition.
 */
function totalOf(hours: readonly ViolationBatch[], { isKept, isDetailed }: ViolationReadOptions): ViolationBatch {
  const merger = createBatchMerger(true, (record) => hasGeneratedName(record) || (isKept?.(record) ?? true));
  for (const batch of hours) merger.add(batch);

  // A report names a workload after its first Pod. Its other rows keep the order of the files.
  return inOrderOfTime(merger.result(), isDetailed ? () => true : hasGeneratedName);
}

/** A reader without the right to write tries once, and not for each day of each cluster. */
function rollupCache(store: BundleStore, { onUncached }: ViolationReadOptions): RollupCache {
  let denial: string | undefined;

  return async (key, rollup, addedFiles) => {
    if (denial !== undefined) return onUncached(denial, addedFiles);
    try {
      await writeRollup(store, key, rollup);
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      if (error.code === 'denied') denial = error.message;
      onUncached(error.message, addedFiles);
    }
  };
}

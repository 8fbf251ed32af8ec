/**
 * Finds a key for a batch of records. A cluster has `VIOLATION_SLOTS` keys for each hour, which all instances share
 * without knowing of each other. They are divided, so that repetitions cannot crowd out a new violator:
 *
 * | keys | for |
 * |---|---|
 * | 0 to 999, the common keys | any batch, at random. One with only patches may take the first 500 |
 * | 1000 to 1998, the reserved keys | a batch with a violation that is new to its instance, if it finds no common key |
 * | 1999 | the mark of a crowded hour, by which reports say that their counts are lower bounds |
 *
 * In a burst, fifty instances can each take the same violation for new. So its reserved key follows from its content,
 * and the other 49 find it there.
 */
import { HOUR_MS } from '#engine/values';
import {
  type BundleStore,
  decodeViolations,
  digestOf,
  encodeViolations,
  MAX_VIOLATIONS_BYTES,
  toBytes,
  VIOLATION_SLOTS,
  type Violation,
  type ViolationBatch,
  violationIdentity,
  violationsKey,
  withoutGeneratedName,
} from '#runtime/bundle';

const COMMON_SLOTS = VIOLATION_SLOTS / 2;
/** One instance needs at most 180 for its patches. */
const PATCH_SLOTS = VIOLATION_SLOTS / 4;
const MARK_SLOT = VIOLATION_SLOTS - 1;
const RESERVED_SLOTS = MARK_SLOT - COMMON_SLOTS;

/**
 * The most calls of the store for a batch with a new violation, and for any other. A Worker has few calls to spare.
 * Frozen instances write more, so fewer keys are free, but a response waits for each call.
 */
const MAX_CALLS = { running: { news: 10, repetitions: 10 }, frozen: { news: 16, repetitions: 6 } };
/** The same after a new violation has found no key. It keeps trying, because that can have been bad luck. */
const CALLS_IN_FULL_HOUR = 3;
/** The common keys that a new violation tries first. It is only one if the instance's last try has failed. */
const COMMON_TRIES = 3;
/** An hour is crowded once so many common keys in a row were taken. If half are free, 1 batch in 1,000 sees that. */
const CROWDED_AFTER = 10;
/** So many reserved keys follow from a batch's content. Further ones are random. */
const DERIVED_KEYS = 4;

const MARK: ViolationBatch = { violations: [], reviews: 0, matched: new Map(), dropped: 0, throttled: 1 };

export type RecordStore = Pick<BundleStore, 'get' | 'putIfAbsent' | 'cluster'>;

export interface BatchToStore {
  readonly cluster: string;
  /** Selects the hour, in milliseconds since the epoch. */
  readonly time: number;
  readonly batch: ViolationBatch;
  /** Those of its violations that the instance does not know to be stored in this hour. */
  readonly newViolations: readonly Violation[];
  /** `last` is for the final batch of an instance, which cannot wait, and so may take a reserved key. */
  readonly kind: 'usual' | 'only patches' | 'last';
}

/** `deferred`: the hour has all its violations already, and their counts must wait. `full`: it has found no key. */
export type BatchResult = 'stored' | 'deferred' | 'full';

export interface BatchKeys {
  /** Stores a batch if it finds a key. Rejects if the store fails. */
  put(toStore: BatchToStore): Promise<BatchResult>;
  /** Whether only a batch with a new violation is worth a try in the hour of `time`. */
  isCrowded(cluster: string, time: number): boolean;
}

/** What an instance has learned about one hour of a cluster. */
interface Hour {
  /** Hours since the epoch. */
  readonly index: number;
  /** How many common keys in a row were taken. */
  misses: number;
  /** The last batch that needed a reserved key has found none. */
  isFull: boolean;
  isMarked: boolean;
}

/** The calls of the store for one batch. */
interface Search {
  callsLeft: number;
  /** Stores the batch. Resolves to false if the key is taken, or no call is left. */
  take(slot: number): Promise<boolean>;
  /** Reads a key, and says whether it has all new violations of the batch. `unknown` if it is free or unreadable. */
  inspect(slot: number): Promise<'duplicate' | 'other' | 'unknown'>;
}

/** Creates the search for one instance. It remembers the present hour of each cluster. */
export function createBatchKeys(store: RecordStore, isFrozen: boolean): BatchKeys {
  const hours = new Map<string, Hour>();
  const maxCalls = MAX_CALLS[isFrozen ? 'frozen' : 'running'];

  const hourOf = (cluster: string, time: number): Hour => {
    const index = Math.floor(time / HOUR_MS);
    const known = hours.get(cluster);
    const hour = known?.index === index ? known : { index, misses: 0, isFull: false, isMarked: false };
    hours.set(cluster, hour);
    return hour;
  };

  const findKey = async (toStore: BatchToStore, hour: Hour): Promise<BatchResult> => {
    if (toStore.newViolations.length === 0 && toStore.kind !== 'last') {
      const search = await beginSearch(store, toStore, maxCalls.repetitions);
      return (await takeCommonKey(search, hour, maxCalls.repetitions)) ? 'stored' : 'deferred';
    }

    const search = await beginSearch(store, toStore, hour.isFull ? CALLS_IN_FULL_HOUR : maxCalls.news);
    if (await takeCommonKey(search, hour, hour.misses === 0 ? COMMON_TRIES : 1)) return 'stored';

    // A local copy may not read records, so it cannot find a duplicate.
    const seeksDuplicate = toStore.kind !== 'last' && !hour.isFull && store.cluster === undefined;
    return takeReservedKey(search, seeksDuplicate ? await derivedSlots(toStore.newViolations) : []);
  };

  return {
    async put(toStore) {
      if (toStore.kind === 'only patches')
        return takeRandomKey(await beginSearch(store, toStore, maxCalls.repetitions), 0, PATCH_SLOTS);

      const hour = hourOf(toStore.cluster, toStore.time);
      const result = await findKey(toStore, hour);
      hour.isFull = result === 'full';

      if (result !== 'stored' && !hour.isMarked) hour.isMarked = await markHour(store, toStore);
      return result;
    },

    isCrowded(cluster, time) {
      const { misses, isFull, isMarked } = hourOf(cluster, time);
      // Counts may wait only once reports say so.
      return isMarked && (isFull || misses >= CROWDED_AFTER);
    },
  };
}

/**
 * Stores the mark, unless another instance has. Resolves to false if the store fails, and the next batch tries again:
 * many instances write this key at once, which a healthy store may throttle.
 */
async function markHour(store: RecordStore, toStore: BatchToStore): Promise<boolean> {
  return store.putIfAbsent(slotKey(toStore, MARK_SLOT), await encodeViolations(MARK)).then(
    () => true,
    () => false,
  );
}

async function takeCommonKey(search: Search, hour: Hour, tries: number): Promise<boolean> {
  for (let tried = 0; tried < tries; tried++) {
    const isStored = await search.take(randomBelow(COMMON_SLOTS));
    hour.misses = isStored ? 0 : hour.misses + 1;
    if (isStored) return true;
  }
  return false;
}

/** Tries the `derived` keys, and then random ones. Only the content of a taken key makes a batch a duplicate. */
async function takeReservedKey(search: Search, derived: readonly number[]): Promise<BatchResult> {
  for (const slot of derived) {
    let content = await search.inspect(slot);
    if (content === 'unknown') {
      if (await search.take(slot)) return 'stored';

      // Another instance was faster, most likely with the same violation.
      content = await search.inspect(slot);
    }
    if (content === 'duplicate') return 'deferred';
  }
  return takeRandomKey(search, COMMON_SLOTS, RESERVED_SLOTS);
}

/** Spends the remaining calls on the `count` keys from `first` on. */
async function takeRandomKey(search: Search, first: number, count: number): Promise<BatchResult> {
  while (search.callsLeft > 0) if (await search.take(first + randomBelow(count))) return 'stored';
  return 'full';
}

/** Returns the reserved keys that each instance tries first for these violations. */
async function derivedSlots(violations: readonly Violation[]): Promise<readonly number[]> {
  const digest = await digestOf(toBytes(violations.map(violatorIdentity).sort().join('\n')));
  const words = digest.match(/[\da-f]{8}/g) ?? [];
  return words.slice(0, DERIVED_KEYS).map((word) => COMMON_SLOTS + (Number.parseInt(word, 16) % RESERVED_SLOTS));
}

async function beginSearch(store: RecordStore, toStore: BatchToStore, maxCalls: number): Promise<Search> {
  const bytes = await encodeViolations(toStore.batch);

  const search: Search = {
    callsLeft: maxCalls,

    async take(slot) {
      if (search.callsLeft-- <= 0) return false;
      return (await store.putIfAbsent(slotKey(toStore, slot), bytes)).kind === 'stored';
    },

    async inspect(slot) {
      if (search.callsLeft-- <= 0) return 'unknown';

      // A role may be allowed to write records, but not to read them.
      const got = await store.get(slotKey(toStore, slot), { maxBytes: MAX_VIOLATIONS_BYTES }).catch(() => undefined);
      if (got?.kind !== 'object') return 'unknown';

      const found = await decodeViolations(got.bytes).catch(() => undefined);
      const identities = new Set(found?.violations.map(violatorIdentity));
      return toStore.newViolations.every((violation) => identities.has(violatorIdentity(violation)))
        ? 'duplicate'
        : 'other';
    },
  };
  return search;
}

/** Equal for repetitions, also where each instance has seen another Pod of the workload. */
function violatorIdentity(violation: Violation): string {
  return violationIdentity(withoutGeneratedName(violation));
}

function slotKey({ cluster, time }: BatchToStore, slot: number): string {
  return violationsKey(cluster, time, String(slot).padStart(4, '0'));
}

function randomBelow(limit: number): number {
  return Math.floor(Math.random() * limit);
}

/**
 * A roll-up: the batches of one day of a cluster, added up by the hour, with the names of the files that are in it. It is a cache in the
 * store, without a signature like the batches. One that cannot be read is made again.
 */
import * as v from 'valibot';
import {
  BundleError,
  type BundleStore,
  FOLDERS,
  gunzipText,
  gzip,
  parseViolations,
  StoreError,
  toBytes,
  type ViolationBatch,
  violationsText,
} from '#runtime/bundle';

export interface Hour {
  readonly files: readonly string[];
  readonly batch: ViolationBatch;
}

export interface Rollup {
  /** The hours by the name of their folder: `2026-12-17t12`. */
  readonly hours: ReadonlyMap<string, Hour>;
  /** Whether the day is over, and all its files are in it. */
  readonly isComplete: boolean;
  /** The etag of the stored object; absent when there is none. */
  readonly etag?: string;
}

const ROLLUP = v.strictObject({
  rollup: v.literal(1),
  complete: v.boolean(),
  hours: v.array(v.strictObject({ hour: v.string(), files: v.array(v.string()), batch: v.string() })),
});

const MAX_BYTES = 64 * 1024 * 1024;
const EMPTY: Rollup = { hours: new Map(), isComplete: false };
/** The folder beside the hours. */
export const ROLLUPS = 'rollups';

/** `day` is `2026-12-17`. */
export const rollupKey = (cluster: string, day: string): string =>
  `${FOLDERS.violations}${cluster}/${ROLLUPS}/${day}.json.gz`;

/** Reads a roll-up, which is empty when it is missing or damaged. Rejects with `StoreError`. */
export async function readRollup(store: BundleStore, key: string): Promise<Rollup> {
  const got = await store.get(key, { maxBytes: MAX_BYTES }).catch((error: unknown) => {
    if (!(error instanceof StoreError && error.code === 'too-large')) throw error;
  });
  if (got?.kind !== 'object') return EMPTY;
  try {
    const { complete, hours } = v.parse(ROLLUP, JSON.parse(await gunzipText(got.bytes, MAX_BYTES)));
    return {
      hours: new Map(hours.map(({ hour, files, batch }) => [hour, { files, batch: parseViolations(batch) }])),
      isComplete: complete,
      etag: got.etag,
    };
  } catch (error) {
    if (error instanceof BundleError || error instanceof SyntaxError || v.isValiError(error))
      return { ...EMPTY, etag: got.etag };
    throw error;
  }
}

/** Stores a roll-up. Of two writers at once one wins, and both are right. Rejects with `StoreError`. */
export async function writeRollup(store: BundleStore, key: string, rollup: Rollup): Promise<void> {
  const { isComplete, etag } = rollup;
  const hours = [...rollup.hours].map(([hour, { files, batch }]) => ({ hour, files, batch: violationsText(batch) }));
  const bytes = toBytes(JSON.stringify({ rollup: 1, complete: isComplete, hours }));
  if (bytes.byteLength > MAX_BYTES)
    throw new StoreError('too-large', `\`${key}\` would have more than ${MAX_BYTES} bytes`);
  await (etag === undefined ? store.putIfAbsent(key, gzip(bytes)) : store.putIfMatch(key, gzip(bytes), etag));
}

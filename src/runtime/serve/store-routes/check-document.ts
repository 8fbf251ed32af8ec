/**
 * Checks a document that a cluster uploads, before `routes.ts` stores it. The kinds are those of `CLUSTER_RIGHTS`: a
 * signed snapshot, report, notice of a copy, audit or inventory, or an unsigned batch of violations.
 *
 * A small document is read by the same schema as its readers use, so that the sender learns of a fault at once. Of a
 * large one, only the beginning is parsed: more would hold up reviews, and each reader checks again.
 */

import { type JsonObject, MINUTE_MS } from '#engine/values';
import { type Rejection, reject } from '#runtime/admission';
import {
  BundleError,
  type BundleStore,
  type ClusterRight,
  decodeViolations,
  factsBaseKey,
  factsKey,
  isSigned,
  MAX_BUNDLE_BYTES,
  MAX_VIOLATIONS_BYTES,
  parseObject,
  StoreError,
  toBytes,
  unpackedSize,
  VIOLATION_SLOTS,
  verifiedDocument,
  violationsKey,
} from '#runtime/bundle';
import {
  FactError,
  isChangesDocument,
  readBeginning,
  readChanges,
  readSnapshot,
  SNAPSHOT_BEGINNING,
} from '#runtime/facts';
import { auditIn, copyNoticeIn, inventoryIn, senderReportIn } from '#runtime/report-schemas';
import { gunzipStart, MAX_STEP_OUTPUT } from './gunzip-start.ts';

/**
 * The most that a cluster's clock may differ from the function's. S3 allows 15 minutes, and Kerberos 5.
 *
 * It also limits the age of a request's signature (`routes.ts`), and writers date their snapshots by it
 * (`snapshots/target.ts`, `snapshots/predecessor.ts`).
 */
export const MAX_SKEW_MS = 5 * MINUTE_MS;

interface SignedKind {
  /** Matches the start of the document, and captures its time. So writers must put the time and the format first. */
  readonly beginning: RegExp;
  /** Checks the parsed document by its schema. Throws `BundleError` or `FactError`. */
  read(document: JsonObject): unknown;
}

const beginningOf = (kind: string): RegExp => new RegExp(`^\\{"${kind}":\\d+,"time":"([^"]+)"`);

/** How to check each signed kind. An upload of a kind that is missing here is refused, unless it is `violations`. */
const SIGNED_KINDS: Partial<Record<ClusterRight['kind'], SignedKind>> = {
  snapshot: {
    beginning: new RegExp(`${SNAPSHOT_BEGINNING.source}[,}]`),
    read(document) {
      // The marker for a snapshot that is too large has no facts to check.
      if (document['isTooLarge'] === true) return;

      if (isChangesDocument(document)) readChanges(document);
      else readSnapshot(document);
    },
  },
  probe: { beginning: beginningOf('probe'), read: senderReportIn },
  copy: { beginning: beginningOf('copy'), read: copyNoticeIn },
  audit: { beginning: beginningOf('audit'), read: auditIn },
  inventory: { beginning: beginningOf('inventory'), read: inventoryIn },
};
/**
 * A document of up to this many unpacked bytes is checked against its schema. The prefilter of all shipped policies,
 * which fills most of a report, has about half as many.
 */
const MAX_PARSED_BYTES = 256 * 1024;
/** Enough characters of a document to match the `beginning` of any kind. */
const BEGINNING_LENGTH = 100;

export interface Upload {
  readonly kind: ClusterRight['kind'];
  readonly cluster: string;
  /** The cluster's public keys. */
  readonly keys: readonly string[];
  /** Where it is to be stored. */
  readonly key: string;
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** What it would replace, as it is stored. */
  readonly replaced: Uint8Array<ArrayBuffer> | undefined;
}

/**
 * Checks an upload, and resolves to its rejection, or to `undefined` if it may be stored. `charge` is called with the
 * bytes that are unpacked, for the quota. `now` is in milliseconds since the epoch.
 */
export async function checkUpload(
  upload: Upload,
  now: number,
  charge: (bytes: number) => void,
): Promise<Rejection | undefined> {
  try {
    return await (upload.kind === 'violations' ? checkViolations : checkSigned)(upload, now, charge);
  } catch (error) {
    if (!(error instanceof BundleError || error instanceof StoreError || error instanceof FactError)) throw error;

    // The document may have understated its size, so charge for the most that one step can have unpacked.
    if (error instanceof BundleError) charge(MAX_STEP_OUTPUT);
    return reject(error.code === 'too-large' ? 413 : 400, `the ${upload.kind} cannot be stored: ${error.message}`);
  }
}

/** Checks a document's signature, size and time, the schema of a small one, and that it replaces no newer one. */
const checkSigned: typeof checkUpload = async ({ kind, keys, key, bytes, replaced }, now, charge) => {
  const document = await verifiedDocument(key, bytes, keys);

  // Unpacking stops at the size that the document declares, which is what was charged.
  const size = unpackedSize(document);
  if (size > MAX_BUNDLE_BYTES) return reject(400, `the ${kind} is not gzip of at most ${MAX_BUNDLE_BYTES} bytes`);
  charge(size);

  // Check its time, and the schema of a small one.
  const isParsed = size <= MAX_PARSED_BYTES;
  const text = await gunzipStart(document, isParsed ? size : BEGINNING_LENGTH, size);
  const time = timeIn(kind, text);
  if (Number.isNaN(time)) return reject(400, `the ${kind} does not begin with its format and its time`);
  if (time > now + MAX_SKEW_MS) return reject(400, `the ${kind} is dated in the future`);
  if (isParsed) SIGNED_KINDS[kind]?.read(parseObject(toBytes(text), kind));

  // Never replace a newer document.
  const storedTime = replaced ? await storedTimeOf(kind, replaced) : Number.NaN;

  // A stored document from the future does not count, or it would lock the sender out until then.
  if (time < storedTime && storedTime <= now)
    return reject(409, `the store has a newer ${kind}, of ${new Date(storedTime).toISOString()}`);
  return undefined;
};

/**
 * Checks a batch of violations. A cluster can fill no more keys than a function can: `VIOLATION_SLOTS` for each hour,
 * and only for the present hour, give or take `MAX_SKEW_MS`.
 */
const checkViolations: typeof checkUpload = async ({ cluster, key, bytes }, now, charge) => {
  const [, slot = ''] = /\/(\d{4})\.ndjson\.gz$/.exec(key) ?? [];
  const isOfThisHour = [now - MAX_SKEW_MS, now + MAX_SKEW_MS].some(
    (time) => violationsKey(cluster, time, slot) === key,
  );
  if (!isOfThisHour || Number(slot) >= VIOLATION_SLOTS)
    return reject(400, 'this is no key for violations of this hour');

  const size = unpackedSize(bytes);
  if (Math.max(size, bytes.byteLength) > MAX_VIOLATIONS_BYTES)
    return reject(413, `violations may have ${MAX_VIOLATIONS_BYTES} bytes`);
  charge(size);
  await decodeViolations(bytes, (packed) => gunzipStart(packed, size, size));
  return undefined;
};

/**
 * Reads the time of a stored document, in milliseconds since the epoch. `NaN` for a damaged one, which anything may
 * replace. The signature is not checked: an old key may have made it.
 */
export async function storedTimeOf(kind: ClusterRight['kind'], stored: Uint8Array<ArrayBuffer>): Promise<number> {
  return timeIn(kind, await storedBeginning(stored));
}

/**
 * Whether `key` holds the base that the stored snapshot builds on, which must not be overwritten. A large snapshot is a
 * base in one of two slots, plus changes (`facts/changes.ts`). A sender chooses the slot by the snapshot that it saw
 * last, and a restore or another sender can have replaced that. Rejects with `StoreError`.
 */
export async function isBaseInUse(
  store: BundleStore,
  cluster: string,
  key: string,
  signal: AbortSignal,
): Promise<boolean> {
  const slot = [factsBaseKey(cluster, 0), factsBaseKey(cluster, 1)].indexOf(key);
  if (slot < 0) return false;

  const got = await store.get(factsKey(cluster), { signal });
  return got.kind === 'object' && readBeginning(await storedBeginning(got.bytes)).slot === slot;
}

/** Unpacks the first characters of a stored document, after its line of signatures. Empty if it is damaged. */
function storedBeginning(stored: Uint8Array<ArrayBuffer>): Promise<string> {
  const document = isSigned(stored) ? stored.subarray(stored.indexOf(0x0a) + 1) : stored;
  return gunzipStart(document, BEGINNING_LENGTH).catch(() => '');
}

/** Returns the time at the start of a document, in milliseconds since the epoch; `NaN` if it begins otherwise. */
function timeIn(kind: ClusterRight['kind'], beginning: string): number {
  return Date.parse(SIGNED_KINDS[kind]?.beginning.exec(beginning)?.[1] ?? '');
}

/**
 * What policies objected to or changed, as functions keep it for `postern report` and `postern why`: gzipped lines of JSON, first the
 * sums of a batch, then one line for each violation. Nothing is decided by it, so it has no signature, and whoever reads it must expect
 * anything in it.
 *
 * Patches are in the first line, because readers of store format 11 refuse an unknown action in the others.
 */
import { isList, isObject, type JsonObject, objectAt, objectsAt, own, parseJson } from '#engine/values';
import { BundleError } from './errors.ts';
import { gunzipText, platformGzip } from './gzip.ts';
import { countAt, type PatchRecord, type RequestRecord, readPatch, readViolation, type Violation } from './records.ts';

/** Two records of the same thing as one. */
export function joinRecords<Record extends RequestRecord>(one: Record, other: Record): Record {
  // Times in UTC sort as strings.
  const times = [one.time, other.time, one.last ?? one.time, other.last ?? other.time].sort();
  const [time = '', , , last = ''] = times;
  return { ...one, time, ...(last > time && { last }), count: one.count + other.count };
}

/** What one instance of the function saw of a cluster for a short time. */
export interface ViolationBatch {
  readonly violations: readonly Violation[];
  /** Requests, with those without a violation. */
  readonly reviews: number;
  /** How many requests each policy was evaluated for. */
  readonly matched: ReadonlyMap<string, number>;
  /** Violations that did not fit. */
  readonly dropped: number;
  /**
   * How often a frozen instance reached its limit of writes, and kept the violations of the next 20 seconds in memory.
   * The mark of a crowded hour, in which counts wait in memory, adds 1 too.
   * Never 0. From store format 7 on.
   */
  readonly throttled?: number;
  /** The recorded patches, since format 8. A function leaves it out when it is empty. */
  readonly patches?: readonly PatchRecord[];
  /** Patches that did not fit. Never 0. */
  readonly droppedPatches?: number;
}

/** More bytes of a batch are not read. Functions write far less. */
export const MAX_VIOLATIONS_BYTES = 1024 * 1024;
/** The number of keys for one hour of a cluster. */
export const VIOLATION_SLOTS = 2_000;
const MAX_UNPACKED_BYTES = 4 * 1024 * 1024;
const FORMAT = 1;

/** Compresses with the gzip of the platform: nobody compares these bytes. */
export async function encodeViolations(batch: ViolationBatch): Promise<Uint8Array<ArrayBuffer>> {
  return platformGzip(new TextEncoder().encode(violationsText(batch)));
}

/** A batch before compression. */
export function violationsText(batch: ViolationBatch): string {
  const { violations, reviews, matched, dropped, throttled, patches, droppedPatches } = batch;
  const lines = [
    { violations: FORMAT, reviews, matched: Object.fromEntries(matched), dropped, throttled, patches, droppedPatches },
    ...violations,
  ];
  return lines.map((line) => `${JSON.stringify(line)}\n`).join('');
}

/** Decodes a batch that anybody may have written. Rejects with `BundleError`. */
export async function decodeViolations(
  bytes: Uint8Array<ArrayBuffer>,
  unpack: typeof gunzipText = gunzipText,
): Promise<ViolationBatch> {
  return parseViolations(await unpack(bytes, MAX_UNPACKED_BYTES));
}

/** The same after decompression. Throws `BundleError`. */
export function parseViolations(text: string): ViolationBatch {
  const [sums = {}, ...lines] = text.trimEnd().split('\n').map(parseLine);
  const format = own(sums, 'violations');
  if (typeof format === 'number' && format > FORMAT)
    throw new BundleError('newer-format', 'a newer version of postern wrote the violations');
  if (format !== FORMAT) throw new BundleError('corrupt', 'a file of violations has no known version');
  const matched = objectAt(sums, 'matched') ?? {};
  const throttled = countAt(sums, 'throttled');
  const droppedPatches = countAt(sums, 'droppedPatches');
  return {
    reviews: countAt(sums, 'reviews'),
    dropped: countAt(sums, 'dropped'),
    ...(throttled > 0 && { throttled }),
    matched: new Map(Object.keys(matched).map((policy) => [policy, countAt(matched, policy)])),
    violations: lines.map(readViolation),
    ...(isList(own(sums, 'patches')) && { patches: objectsAt(sums, 'patches').map(readPatch) }),
    ...(droppedPatches > 0 && { droppedPatches }),
  };
}

function parseLine(line: string): JsonObject {
  try {
    const value = parseJson(line);
    if (isObject(value)) return value;
  } catch (cause) {
    throw new BundleError('corrupt', 'a line of the violations is not JSON', cause);
  }
  throw new BundleError('corrupt', 'a line of the violations is not an object');
}

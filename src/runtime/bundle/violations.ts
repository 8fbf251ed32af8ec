/**
 * What policies objected to, as functions keep it for `postern report`: gzipped lines of JSON, first the sums of a batch, then one line
 * for each violation. Nothing is decided by it, so it has no signature, and whoever reads it must expect anything in it.
 */
import { isObject, type JsonObject, objectAt, own, parseJson, stringAt } from '#engine/values';
import { BundleError } from './errors.ts';
import { gunzipText, platformGzip } from './gzip.ts';

export interface Violation {
  /** When it was first seen, RFC 3339. */
  readonly time: string;
  /** Empty when the request could not be decided. */
  readonly policy: string;
  readonly binding?: string;
  /** As in `Decision`. Older functions do not write it. */
  readonly check?: string;
  readonly action: 'Deny' | 'Warn' | 'Audit' | 'Error' | 'Undecided';
  readonly message: string;
  readonly operation: string;
  /** `pods`, `deployments.apps/scale`; empty when the request could not be read. */
  readonly resource: string;
  readonly namespace?: string;
  readonly name?: string;
  /** How many requests had it. */
  readonly count: number;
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
   * Never 0. It is of store format 7, and older readers ignore it.
   */
  readonly throttled?: number;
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
export function violationsText({ violations, reviews, matched, dropped, throttled }: ViolationBatch): string {
  const lines = [
    { violations: FORMAT, reviews, matched: Object.fromEntries(matched), dropped, throttled },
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
  if (format !== FORMAT) throw new BundleError('corrupt', 'the violations do not say their version');
  const matched = objectAt(sums, 'matched') ?? {};
  const throttled = countAt(sums, 'throttled');
  return {
    reviews: countAt(sums, 'reviews'),
    dropped: countAt(sums, 'dropped'),
    ...(throttled > 0 && { throttled }),
    matched: new Map(Object.keys(matched).map((policy) => [policy, countAt(matched, policy)])),
    violations: lines.map(readViolation),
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

/** Characters that would control a terminal, or turn the direction of what follows. */
const UNPRINTABLE = /[\p{Cc}\u202a-\u202e\u2066-\u2069]+/gu;
const ACTIONS = ['Deny', 'Warn', 'Audit', 'Error', 'Undecided'] as const;

function readViolation(line: JsonObject): Violation {
  const textAt = (key: string): string => stringAt(line, key).replace(UNPRINTABLE, ' ');
  const optional = <K extends string>(key: K): { readonly [key in K]?: string } => {
    const text = textAt(key);
    return (text === '' ? {} : { [key]: text }) as { readonly [key in K]?: string };
  };
  const time = Date.parse(stringAt(line, 'time'));
  const action = ACTIONS.find((known) => known === own(line, 'action'));
  if (Number.isNaN(time) || !action) throw new BundleError('corrupt', 'a violation has no valid time or action');
  return {
    time: new Date(time).toISOString(),
    policy: textAt('policy'),
    ...optional('binding'),
    ...optional('check'),
    action,
    message: textAt('message'),
    operation: textAt('operation'),
    resource: textAt('resource'),
    ...optional('namespace'),
    ...optional('name'),
    count: countAt(line, 'count'),
  };
}

/** A number of things; 0 for anything else. Sums of such numbers stay exact. */
function countAt(line: JsonObject, key: string): number {
  const value = own(line, key);
  return typeof value === 'number' && Number.isInteger(value) && value > 0 ? Math.min(value, 1e9) : 0;
}

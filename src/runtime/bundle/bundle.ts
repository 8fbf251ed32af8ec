/**
 * A bundle: compiled policies as canonical JSON, gzipped, named by the SHA-256 of exactly the bytes that are stored.
 *
 * The text begins with `{"bundle":<format>`, so a reader knows the format first. A bundle has no date and no signature: the same
 * policies always give the same bytes. Signatures cover the channel, which names the digest.
 */

import { EXACT_VERSIONS, type ExactVersion } from '#engine/kubernetes';
import {
  allPolicies,
  type CompiledPolicies,
  hasGroups,
  hasNarrowExceptions,
  looksUpByValue,
  namesValues,
  readsNewestAttestations,
} from '#engine/policy';
import { isObject, type Json, type JsonObject, own, parseJson } from '#engine/values';
import { canonicalJson } from './canonical.ts';
import { type Capability, FIRST_FORMAT } from './capabilities.ts';
import { digestOf } from './digest.ts';
import { BundleError } from './errors.ts';
import { gunzip, gzip } from './gzip.ts';
import { withMarksBeside, withMarksInside } from './mutation-marks.ts';
import { normalizeBundle } from './older-shapes.ts';

/** The newest format that this version reads. */
export const BUNDLE_FORMAT = 10;

/**
 * The features that raise a bundle's format. The number is a part of the digest, so a bundle gets a newer one only when it
 * uses such a feature, and other bundles keep their digests.
 */
const FEATURES: readonly (readonly [capability: Capability, isUsed: (compiled: CompiledPolicies) => boolean])[] = [
  ['groups', hasGroups],
  ['exceptions', ({ exceptions }) => exceptions !== undefined],
  ['nativeCopies', ({ validating }) => validating.some(({ backstop }) => backstop)],
  ['attestors', ({ attestors }) => attestors !== undefined],
  ['lookups', (compiled) => allPolicies(compiled).some(({ lookups }) => lookups)],
  ['lookupsByValue', looksUpByValue],
  ['narrowExceptions', hasNarrowExceptions],
  ['exceptionsForValues', ({ exceptions = [] }) => exceptions.some(namesValues)],
  ['allowedContainerValues', ({ exceptions = [] }) => exceptions.some(({ containerValues }) => containerValues)],
  ['policyHelp', ({ validating }) => validating.some(({ help }) => help)],
  ['exceptionsFromMutations', ({ exceptions = [] }) => exceptions.some(({ mutations }) => mutations)],
  ['policyClasses', ({ validating }) => validating.some((policy) => policy.class)],
  ['newestAttestations', readsNewestAttestations],
];

/** The oldest format that holds these policies. */
export function bundleFormatOf(compiled: CompiledPolicies): number {
  return Math.max(1, ...FEATURES.map(([capability, isUsed]) => (isUsed(compiled) ? FIRST_FORMAT[capability] : 1)));
}

/** Largest unpacked bundle in bytes. 9,000 policies need about 3 MB. */
export const MAX_BUNDLE_BYTES = 64 * 1024 * 1024;

export interface Bundle {
  readonly compiled: CompiledPolicies;
  /** Digest of the sources that were compiled. */
  readonly source?: string;
}

export interface EncodedBundle {
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** `sha256-<hex>` of `bytes`. */
  readonly digest: string;
}

/**
 * The newest version that the oldest peer accepts as `compiled.kubernetes`. A bundle for a newer one has this there, and its
 * own version beside `compiled`, where that peer ignores it.
 */
const COMMON_VERSION: ExactVersion = '1.38';

/** Encodes a bundle. The same policies give the same bytes on every machine. */
export async function encodeBundle(bundle: Bundle): Promise<EncodedBundle> {
  const { kubernetes } = bundle.compiled;
  const isNewer = EXACT_VERSIONS.indexOf(kubernetes) > EXACT_VERSIONS.indexOf(COMMON_VERSION);
  const compiled = isNewer ? { ...bundle.compiled, kubernetes: COMMON_VERSION } : bundle.compiled;

  const document: JsonObject = {
    bundle: bundleFormatOf(bundle.compiled),
    compiled: compiled as unknown as Json,
    ...(isNewer && { kubernetes }),
    ...(bundle.source === undefined ? {} : { source: bundle.source }),
  };
  const bytes = gzip(new TextEncoder().encode(canonicalJson(withMarksBeside(document))));
  return { bytes, digest: await digestOf(bytes) };
}

/**
 * Decodes a bundle after it has checked the digest. Without an expected digest (a file that the user names) it checks only the
 * format. `loadPolicies` checks the content of `compiled`. Rejects with `BundleError`.
 */
export async function decodeBundle(
  bytes: Uint8Array<ArrayBuffer>,
  expectedDigest: string | undefined,
  maxBytes: number = MAX_BUNDLE_BYTES,
): Promise<Bundle> {
  if (expectedDigest !== undefined) {
    const digest = await digestOf(bytes);
    if (digest !== expectedDigest)
      throw new BundleError('digest-mismatch', `the bundle is damaged: expected ${expectedDigest}, got ${digest}`);
  }
  const text = decodeUtf8(await gunzip(bytes, maxBytes));
  checkFormat(text);
  const document = withMarksInside(normalizeBundle(parse(text)));
  const compiled = own(document, 'compiled');
  if (!isObject(compiled)) throw new BundleError('corrupt', 'the bundle has no `compiled` object');
  const source = own(document, 'source');
  return { compiled: compiled as unknown as CompiledPolicies, ...(typeof source === 'string' ? { source } : {}) };
}

function decodeUtf8(bytes: Uint8Array): string {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch (cause) {
    throw new BundleError('corrupt', 'the bundle is not UTF-8', cause);
  }
}

/** Reads the format with which the JSON of a bundle begins. Throws `BundleError` if it has none. */
export function statedFormat(text: string): number {
  const format = /^\{"bundle":([1-9]\d{0,8})[,}]/.exec(text)?.[1];
  if (format === undefined)
    throw new BundleError('corrupt', 'this is not a postern bundle: it does not begin with the format');
  return Number(format);
}

function checkFormat(text: string): void {
  const format = statedFormat(text);
  if (format > BUNDLE_FORMAT) {
    throw new BundleError(
      'newer-format',
      `bundle format ${format} is newer than ${BUNDLE_FORMAT}, the newest that this version of postern reads`,
    );
  }
}

/** Parses a text that has passed `checkFormat`. It begins with a brace, so if it is JSON, it is an object. */
function parse(text: string): JsonObject {
  try {
    return parseJson(text) as JsonObject;
  } catch (cause) {
    throw new BundleError('corrupt', 'the bundle is not JSON', cause);
  }
}

/** Schemas of the fields that several documents have. */
import * as v from 'valibot';
import { isDigest } from './digest.ts';
import { isPublicKey } from './signing.ts';

const NAME_PATTERN = /^[a-z0-9](?:[a-z0-9.-]{0,61}[a-z0-9])?$/;

/** Whether a string can name a cluster or a channel: lower-case letters, digits, dots and dashes, at most 63 characters. */
export function isName(text: unknown): text is string {
  return typeof text === 'string' && NAME_PATTERN.test(text);
}

export const NAME = v.pipe(v.string(), v.regex(NAME_PATTERN, 'a name of lower-case letters, digits, dots and dashes'));
export const DIGEST = v.custom<string>(isDigest, 'a digest like `sha256-<hex>`');
export const PUBLIC_KEY = v.pipe(v.string(), v.check(isPublicKey, 'a key like `ed25519:…`'));
export const REVISION = v.pipe(v.number(), v.safeInteger('an integer'), v.minValue(1));
/** RFC 3339. */
export const TIME = v.pipe(
  v.string(),
  v.check((text) => !Number.isNaN(Date.parse(text)), 'a time'),
);
export const MINOR_VERSION = v.pipe(v.string(), v.regex(/^1\.\d{1,3}$/, 'a version like "1.36"'));

export const LABELS = v.record(v.string(), v.string());

/** A pin: the revision that answers the reviews which come through one routing. */
export const PIN_FIELDS = {
  /** The id of the routing. */
  routing: v.string(),
  /** Set for URLs that name no routing. `routing` is then the one that store format 1 has for what the cluster ran. */
  legacy: v.exactOptional(v.literal(true)),
  revision: REVISION,
  digest: DIGEST,
  /** The labels that choose the cluster's view. A channel before format 3 leaves them to the cluster's document. */
  labels: v.exactOptional(LABELS),
  /** The shadow of the channel, if the routing covers it. */
  shadow: v.exactOptional(DIGEST),
  /** What was served before, where all instances must switch at the same moment: several entries change. `labels` if they differ. */
  before: v.exactOptional(
    v.strictObject({ revision: REVISION, digest: DIGEST, labels: v.exactOptional(LABELS), movedAt: TIME }),
  ),
};

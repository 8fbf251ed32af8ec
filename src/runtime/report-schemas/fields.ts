/** Schemas of the fields that several reports have. */
import * as v from 'valibot';

/** A count or a revision. The latter becomes part of a key in the store, which `-1` or `1.5` would make invalid. */
export const COUNT = v.pipe(v.number(), v.safeInteger(), v.minValue(0));

/** RFC 3339, by the clock of the sender. The pattern alone lets through a time that has no age, such as one with the offset `+02`. */
export const SENDER_TIME = v.pipe(
  v.string(),
  v.isoTimestamp(),
  v.check((text) => !Number.isNaN(Date.parse(text)), 'a time'),
);

/**
 * The uid of a cluster's namespace kube-system, which is the usual id of a cluster. API servers make UUIDs. Messages print it as a value
 * to copy into a file, so it may have no character with a meaning in YAML.
 */
export const UID = v.pipe(v.string(), v.regex(/^[\w.-]{1,64}$/, 'the uid of the namespace kube-system'));

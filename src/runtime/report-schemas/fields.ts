/** Schemas of the fields that several reports have. */
import * as v from 'valibot';

/** RFC 3339, by the clock of the sender. The pattern alone lets through a time that has no age, such as one with the offset `+02`. */
export const SENDER_TIME = v.pipe(
  v.string(),
  v.isoTimestamp(),
  v.check((text) => !Number.isNaN(Date.parse(text)), 'a time'),
);

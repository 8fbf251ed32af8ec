/** Reads the times by which attestations are ordered. */
import { type Json, stringAt } from '#engine/values';
import { excerpt } from './failure.ts';

/** `Date.parse` alone takes other forms too, and reads one without an offset in the machine's time zone. */
const RFC_3339 = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)$/;

/** Milliseconds since the epoch. `undefined` for a text that is not in the form of RFC 3339. */
export function parseTime(text: string): number | undefined {
  const time = RFC_3339.test(text) ? Date.parse(text) : Number.NaN;
  return Number.isNaN(time) ? undefined : time;
}

/**
 * An earlier time stands for none. `cosign attest --type vuln` signs the year 1 for a report without a time, and other
 * tools write 1970. As a very old scan, such a statement would lose against any earlier one.
 */
const EARLIEST_TIME = Date.UTC(2000, 0);

/**
 * The time in a field of an in-toto statement's predicate; `undefined` if it has no true one. Dots separate the parts:
 * `metadata.scanFinishedOn`.
 */
export function timeOfStatement(statement: Json, field: string): number | undefined {
  const time = parseTime(stringAt(statement, 'predicate', ...field.split('.')));
  return time !== undefined && time >= EARLIEST_TIME ? time : undefined;
}

/** Says that a statement lacks its time. `nextStep` follows the advice to write one. */
export function missingTimeText(field: string, nextStep?: string): string {
  const fix = `write one like 2027-01-31T02:00:00Z there${nextStep === undefined ? '' : `, and ${nextStep}`}`;
  return `an attestation that may be the newest has no time in the field \`${excerpt(field)}\` of its predicate: ${fix}`;
}

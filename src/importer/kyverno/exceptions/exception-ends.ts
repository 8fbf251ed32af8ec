/**
 * Finds when a PolicyException ends. Kyverno stops applying it at `spec.expiresAt`, and its cleanup controller deletes
 * it at the time in the label `cleanup.kyverno.io/ttl` (Kyverno pkg/cel/engine/exception.go, pkg/controllers/ttl).
 *
 * Times here are milliseconds since the epoch, and NaN stands for none.
 */
import { DAY_MS, HOUR_MS, stringAt } from '#engine/values';
import type { Input } from '../../input.ts';

const TTL_LABEL = 'cleanup.kyverno.io/ttl';

/** In milliseconds. Besides Go's units, Kyverno takes days, weeks and whole words. */
const UNITS: readonly (readonly [RegExp, number])[] = [
  [/^(?:ns|nano.*)$/, 1e-6],
  [/^(?:us|micro.*)$/, 1e-3],
  [/^(?:ms|milli.*)$/, 1],
  [/^(?:s|sec.*)$/, 1_000],
  [/^(?:m|min.*)$/, 60_000],
  [/^(?:h|hr|hour.*)$/, HOUR_MS],
  [/^(?:d|day.*)$/, DAY_MS],
  [/^(?:w|wk|week.*)$/, 604_800_000],
];

/** Go's durations end after 292 years. */
const LONGEST_DURATION = 2 ** 63 / 1e6;

/** `2027-03-31`, or `2027-03-31T120000Z`: a label cannot have colons. */
const TTL_TIME = /^(\d{4}-\d\d-\d\d)(?:T(\d\d)(\d\d)(\d\d)Z)?$/;

/**
 * Returns the earlier of the two ends in RFC 3339, in whole seconds, or `undefined` for an exception that never ends. A
 * duration counts from `now` if the exception was never created. Throws `Unsupported`.
 */
export function endOf(exception: Input, now: number): string | undefined {
  const ends = [expiresAt(exception), deletionTime(exception, now)].filter((time) => !Number.isNaN(time));
  return ends.length === 0 ? undefined : new Date(Math.min(...ends)).toISOString().replace(/\.\d+/, '');
}

/** Reads `spec.expiresAt`, which is NaN if it is absent. Refuses a time without a zone, or any other text. */
function expiresAt(exception: Input): number {
  const field = exception.at('spec', 'expiresAt');
  if (field.isEmpty) return Number.NaN;
  const time = /^\d{4}-\d\d-\d\dT.*(?:Z|[+-]\d\d:\d\d)$/i.test(field.string())
    ? Date.parse(field.string())
    : Number.NaN;
  return Number.isNaN(time) ? field.refuse('expected a time like 2027-03-31T12:00:00Z') : time;
}

const ttlOf = ({ value }: Input): string => stringAt(value, 'metadata', 'labels', TTL_LABEL);
const creationOf = ({ value }: Input): number => Date.parse(stringAt(value, 'metadata', 'creationTimestamp'));

/** Returns the time that the label gives. It is NaN without the label, or if Kyverno cannot read it. */
function deletionTime(exception: Input, now: number): number {
  const [, day, hours = '00', minutes = '00', seconds = '00'] = TTL_TIME.exec(ttlOf(exception)) ?? [];
  if (day !== undefined) return Date.parse(`${day}T${hours}:${minutes}:${seconds}Z`);
  return (creationOf(exception) || now) + durationOf(ttlOf(exception));
}

/** Parses a duration such as `2d` or `1h30m` to milliseconds. It is NaN for any other string. */
function durationOf(text: string): number {
  if (text === '0') return 0;
  if (!/^(?:\d+(?:\.\d+)?[a-z]+)+$/i.test(text)) return Number.NaN;

  const parts = [...text.toLowerCase().matchAll(/([\d.]+)([a-z]+)/g)].map(
    ([, count, unit = '']) => Number(count) * (UNITS.find(([names]) => names.test(unit))?.[1] ?? Number.NaN),
  );
  const total = parts.reduce((sum, part) => sum + part);
  return total <= LONGEST_DURATION ? total : Number.NaN;
}

export function hasEnded(exception: Input, now: number): boolean {
  return Date.parse(endOf(exception, now) ?? '') <= now;
}

/**
 * Returns a note if the exception has ended, if its label has no effect, or if its end is only estimated. Throws
 * `Unsupported`.
 */
export function notesOnEnd(exception: Input, now: number): readonly string[] {
  const ttl = ttlOf(exception);
  if (hasEnded(exception, now)) return [`it ended at ${endOf(exception, now)}, so it is not imported`];
  if (ttl !== '' && Number.isNaN(deletionTime(exception, now)))
    return [`its label ${TTL_LABEL} is neither a date nor a duration, so it has no effect, as in Kyverno`];

  if (!Number.isNaN(durationOf(ttl)) && !creationOf(exception))
    return [
      `its label ${TTL_LABEL} counts from now, because a file has no creation time: use --context for the real end`,
    ];

  return [];
}

/** Units of time in milliseconds. A day has 24 hours, as in UTC. */

export const MINUTE_MS = 60_000;
export const HOUR_MS = 3_600_000;
export const DAY_MS = 86_400_000;
export const WEEK_MS = 604_800_000;

/** A unit in which people are told an age. It serves for ages of less than `belowMs`. */
interface AgeUnit {
  readonly name: 'second' | 'minute' | 'hour' | 'day';
  /** For tables. */
  readonly short: string;
  readonly ms: number;
  readonly belowMs: number;
}

const DAYS: AgeUnit = { name: 'day', short: 'days', ms: DAY_MS, belowMs: Number.POSITIVE_INFINITY };
const SMALLER_UNITS: readonly AgeUnit[] = [
  { name: 'second', short: 's', ms: 1_000, belowMs: 2 * MINUTE_MS },
  { name: 'minute', short: 'min', ms: MINUTE_MS, belowMs: 2 * HOUR_MS },
  { name: 'hour', short: 'h', ms: HOUR_MS, belowMs: 2 * DAY_MS },
];

/** Converts milliseconds to the largest unit of which they are at least two. `count` is not rounded, and never negative. */
export function ageInUnit(ms: number): { readonly count: number; readonly unit: AgeUnit } {
  const unit = SMALLER_UNITS.find(({ belowMs }) => ms < belowMs) ?? DAYS;
  return { count: Math.max(0, ms / unit.ms), unit };
}

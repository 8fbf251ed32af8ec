/** The period of a report, from `--since` and `--until`. Days are in UTC, as the records are. */
import { InputError } from '#engine/diagnostics';
import { DAY_MS, isCalendarDate, WEEK_MS } from '#engine/values';
import type { Arguments } from '../arguments.ts';
import { parseDuration } from '../duration.ts';

export interface ReportPeriod {
  /** Milliseconds since the epoch. Both belong to the period. */
  readonly since: number;
  readonly until: number;
  /** The first and the last day, like `2027-01-08`. */
  readonly days: { readonly from: string; readonly to: string };
}

/** By default, the period ends `now`, and begins a week before its end. Throws `InputError`. */
export function readReportPeriod(args: Arguments<'since' | 'until'>, now: number): ReportPeriod {
  const [sinceText, untilText] = [args.text('since'), args.text('until')];
  const end = untilText === undefined ? Number.POSITIVE_INFINITY : startOfLastDay(untilText) + DAY_MS;
  const until = Math.min(now, end - 1);
  const since = sinceText === undefined ? Math.min(now, end) - WEEK_MS : startOf(sinceText, now);

  const days = { from: dayOf(since), to: dayOf(until) };
  if (since > until)
    throw new InputError(
      `the report would begin on ${days.from}, after its last day ${days.to} (UTC): give an earlier --since`,
    );
  return { since, until, days };
}

/** Like `2027-01-01 to 2027-01-08 (UTC)`. */
export function periodText({ from, to }: ReportPeriod['days']): string {
  return `${from} to ${to} (UTC)`;
}

function startOf(text: string, now: number): number {
  const age = parseDuration(text);
  const start = age === undefined ? parseDay(text) : now - age;
  if (start === undefined)
    throw new InputError(`--since must be a time like 30d, 12h or 90m, or a date like 2027-01-31, not \`${text}\``);
  return start;
}

function startOfLastDay(text: string): number {
  const start = parseDay(text);
  if (start === undefined) throw new InputError(`--until must be a date like 2027-01-31, not \`${text}\``);
  return start;
}

/** The start of a day. `undefined` for another text, and for a day that does not exist. */
function parseDay(text: string): number | undefined {
  const [, year, month, day] = /^(2\d{3})-(\d\d)-(\d\d)$/.exec(text) ?? [];
  const exists = year !== undefined && isCalendarDate(Number(year), Number(month), Number(day));
  return exists ? Date.parse(text) : undefined;
}

function dayOf(time: number): string {
  return new Date(time).toISOString().slice(0, 10);
}

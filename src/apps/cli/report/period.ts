/** The period of a report, from `--since` and `--until`. Days are in UTC, as the records are. */
import { InputError } from '#engine/diagnostics';
import { DAY_MS, isCalendarDate, WEEK_MS } from '#engine/values';
import type { Arguments } from '../arguments.ts';
import { parseDuration } from '../duration.ts';

export interface ReportPeriod {
  /** Milliseconds since the epoch. Both belong to the period. */
  readonly since: number;
  readonly until: number;
  /** The first and the last day, like `2027-01-08`. `since` is RFC 3339, and set if the user has asked for a part of a day. */
  readonly days: { readonly from: string; readonly to: string; readonly since?: string };
}

/** By default, the period ends `now`, and begins a week before its end. Throws `InputError`. */
export function readReportPeriod(args: Arguments<'since' | 'until'>, now: number): ReportPeriod {
  const [sinceText, untilText] = [args.text('since'), args.text('until')];
  const end = untilText === undefined ? Number.POSITIVE_INFINITY : startOfLastDay(untilText) + DAY_MS;
  const until = Math.min(now, end - 1);
  const since = sinceText === undefined ? Math.min(now, end) - WEEK_MS : startOf(sinceText, now);

  const isOfDays = sinceText === undefined || sinceText.endsWith('d') || parseDay(sinceText) !== undefined;
  const days = { from: dayOf(since), to: dayOf(until), ...(!isOfDays && { since: new Date(since).toISOString() }) };
  if (since > now && days.from === days.to)
    throw new InputError(
      `--since ${sinceText} is in the future: it is ${new Date(now).toISOString().slice(11, 19)} UTC now`,
    );
  if (since > until)
    throw new InputError(
      `the report would begin on ${startText(days)}, after its last day ${days.to} (UTC): give an earlier --since`,
    );
  return { since, until, days };
}

/** Like `2027-01-01 to 2027-01-08 (UTC)`, or `2027-01-08 09:30:00 to 2027-01-08 (UTC)`. */
export function periodText(days: ReportPeriod['days']): string {
  return `${startText(days)} to ${days.to} (UTC)`;
}

function startText({ from, since }: ReportPeriod['days']): string {
  return since?.slice(0, 19).replace('T', ' ') ?? from;
}

function startOf(text: string, now: number): number {
  const age = parseDuration(text);
  const start = age === undefined ? (parseDay(text) ?? parseTime(text)) : now - age;
  if (start === undefined)
    throw new InputError(
      `--since must be a time like 30d, 12h or 90m, or a date like 2027-01-31 or 2027-01-31T09:30Z, not \`${text}\``,
    );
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

/** A day, a time of day whose seconds are optional, and an optional zone. A space is what `history` prints. */
const DAY_AND_TIME = /^(\S{10})[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?)(Z|[+-]\d\d:\d\d)?$/;

/** A time without a zone is in UTC, as the days are. `undefined` for another text. */
function parseTime(text: string): number | undefined {
  const [, day = '', clock, zone = 'Z'] = DAY_AND_TIME.exec(text) ?? [];
  const time = Date.parse(`${day}T${clock}${zone}`);
  return parseDay(day) === undefined || Number.isNaN(time) ? undefined : time;
}

function dayOf(time: number): string {
  return new Date(time).toISOString().slice(0, 10);
}

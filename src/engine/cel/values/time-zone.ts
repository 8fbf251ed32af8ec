/**
 * Time zones: offsets such as `+05:30`, and names of the IANA database. Offsets come from `Intl`, but names are
 * case-sensitive, since Go looks for a file of that name.
 */
import type { Work } from '#engine/values';
import { atoi } from './go-numbers.ts';
import { type CivilTime, civilFromSeconds, daysFromCivil, unixSeconds } from './time.ts';
import { CelError, type Timestamp } from './values.ts';

/** Seconds east of UTC at an instant. */
export type TimeZone = (timestamp: Timestamp, work: Work) => number;

/** `Intl` takes long to read a name and to convert a time. */
const STEPS_OF_NAME = 10_000;
const STEPS_OF_OFFSET = 500;

/** The time zone of a name or an offset, or the error for an unknown name. */
export function timeZone(zone: string, work: Work): TimeZone | CelError {
  const colon = zone.indexOf(':');
  if (colon >= 0) return fixedOffset(zone, colon);
  if (UTC_NAMES.has(zone)) return () => 0;
  if (/\.\.|^[/\\]/.test(zone)) return new CelError('time: invalid location name');
  work.spend(STEPS_OF_NAME);
  const format = intlFormat(zone);
  if (!format) return new CelError(`unknown time zone ${zone}`);
  return (timestamp, each) => {
    each.spend(STEPS_OF_OFFSET);
    return intlOffset(format, Number(unixSeconds(timestamp)));
  };
}

/** Names that mean UTC. The API server's local time is UTC. */
const UTC_NAMES: ReadonlySet<string> = new Set(['', 'UTC', 'Local', 'Factory']);

/** k8s: hours and minutes can have any size. */
function fixedOffset(zone: string, colon: number): TimeZone | CelError {
  const hours = atoi(zone.slice(0, colon));
  if ('error' in hours) return new CelError(hours.error);
  const minutes = atoi(zone.slice(colon + 1));
  if ('error' in minutes) return new CelError(minutes.error);
  const total = zone.startsWith('-') ? hours.value * 60n - minutes.value : hours.value * 60n + minutes.value;
  const seconds = Number(BigInt.asIntN(64, total * 60_000_000_000n) / 1_000_000_000n);
  return () => seconds;
}

/** Words in names that do not consist of a capital and small letters. */
const SPELT: ReadonlySet<string> = new Set(
  (
    'GMT UTC UCT CET EET MET WET EST MST HST EST5EDT CST6CDT MST7MDT PST8PDT GB NZ PRC ROC ROK W SU US CHAT ' +
    'GMT0 GMT+0 of es au ACT LHI NSW IN DumontDUrville McMurdo ComodRivadavia DeNoronha BajaNorte BajaSur EasterIsland'
  ).split(' '),
);

const CAPITALISED = /^(?!Of$|Es$|Au$)[A-Z][a-z]+$/;
const ETC_OFFSET = /^Etc\/GMT(?:[+-]\d{1,2}|0)?$/;
const ISO_LIKE = /^[A-Z]{3}$/;
const BARE: ReadonlySet<string> = new Set('GMT UTC UCT CET EET MET WET EST MST HST PRC ROC ROK'.split(' '));

/** A name that the database has removed and `Intl` still knows. */
const WITHDRAWN = 'US/Pacific-New';

/** Whether the case of a name is that of its file in the database. `Intl` ignores case. */
function speltAsFile(zone: string): boolean {
  if (zone === WITHDRAWN) return false;
  if (ETC_OFFSET.test(zone) || zone === 'GMT+0' || zone === 'GMT-0') return true;
  if (ISO_LIKE.test(zone)) return BARE.has(zone);
  return zone.split(/[/_-]/).every((word) => CAPITALISED.test(word) || SPELT.has(word));
}

function intlFormat(zone: string): Intl.DateTimeFormat | undefined {
  if (!speltAsFile(zone)) return undefined;
  try {
    return new Intl.DateTimeFormat('en-US', {
      timeZone: zone,
      calendar: 'gregory',
      numberingSystem: 'latn',
      hourCycle: 'h23',
      era: 'short',
      year: 'numeric',
      month: 'numeric',
      day: 'numeric',
      hour: 'numeric',
      minute: 'numeric',
      second: 'numeric',
    });
  } catch {
    return undefined;
  }
}

function intlOffset(format: Intl.DateTimeFormat, seconds: number): number {
  const fields = new Map(format.formatToParts(seconds * 1000).map((part) => [part.type, part.value]));
  const number = (type: Intl.DateTimeFormatPartTypes) => Number(fields.get(type));
  const written = number('year');
  const year = fields.get('era')?.startsWith('B') ? 1 - written : written;
  const days = daysFromCivil(year, number('month'), number('day'));
  return days * 86_400 + number('hour') * 3600 + number('minute') * 60 + number('second') - seconds;
}

export function civilTime(timestamp: Timestamp, zone: TimeZone, work: Work): CivilTime {
  return civilFromSeconds(Number(unixSeconds(timestamp)) + zone(timestamp, work));
}

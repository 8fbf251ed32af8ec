import { InputError } from '#engine/diagnostics';
import { DAY_MS, HOUR_MS } from '#engine/values';
import type { Arguments } from './arguments.ts';

const UNIT_MS: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: HOUR_MS, d: DAY_MS };

/** The milliseconds of a flag like `30d`, `12h`, `90m` or `45s`; `undefined` when it is not given. Throws `InputError`. */
export function durationOf<Name extends string>(args: Arguments<Name>, flag: NoInfer<Name>): number | undefined {
  const text = args.text(flag);
  if (text === undefined) return undefined;
  const duration = parseDuration(text);
  if (duration === undefined) throw new InputError(`--${flag} must be a time like 30d, 12h or 90m, not \`${text}\``);
  return duration;
}

/** The milliseconds of such a text; `undefined` for any other. */
export function parseDuration(text: string): number | undefined {
  const [, count, unit = ''] = /^([1-9]\d{0,4})([smhd])$/.exec(text) ?? [];
  return count === undefined ? undefined : Number(count) * (UNIT_MS[unit] ?? 0);
}

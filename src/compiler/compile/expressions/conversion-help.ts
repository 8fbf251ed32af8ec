/** Advises on a call that takes a string for the time, duration or quantity that it stands for. */
import { types } from '#engine/cel';
import type { FormattedType, StringFormat } from '../kinds/string-formats.ts';

/** What to write in order to use such a string as the value that it stands for. */
const CONVERSION_HELP: Readonly<Record<StringFormat, string>> = {
  bytes: 'a policy gets bytes as a string in base64, and cannot decode it: compare it with such a string',
  date: 'a policy gets a date as a string: convert it with `timestamp(… + "T00:00:00Z")`',
  duration: 'a policy gets a duration as a string: convert it with `duration(…)`',
  quantity: 'a policy gets a quantity as a string: convert it, as in `quantity(…).isLessThan(quantity("1Gi"))`',
  time: 'a policy gets a time as a string: convert it with `timestamp(…)`',
};

/** By the name of the CEL type that such a string is converted to. */
const CONVERTED_FORMATS: ReadonlyMap<string, StringFormat> = new Map([
  [types.DURATION.name, 'duration'],
  [types.TIMESTAMP.name, 'time'],
  ['kubernetes.Quantity', 'quantity'],
]);

/** Names the conversion for a string among the types of a call: by its field, or else by another of the types. */
export function adviseOnConversion(callTypes: readonly FormattedType[]): string | undefined {
  const [ofField] = callTypes.flatMap(({ format }) => format ?? []);
  const [ofOther] = callTypes.flatMap(({ name }) => CONVERTED_FORMATS.get(name) ?? []);
  const format = ofField ?? ofOther;
  return format && callTypes.some(({ kind }) => kind === 'string') ? CONVERSION_HELP[format] : undefined;
}

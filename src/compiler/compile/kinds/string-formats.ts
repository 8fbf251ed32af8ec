/**
 * Times, durations, quantities and bytes. OpenAPI and the rules of a CustomResourceDefinition give them types of their
 * own, but a policy gets each of them as a string.
 */
import { type CelType, types } from '#engine/cel';

export type StringFormat = 'bytes' | 'date' | 'duration' | 'quantity' | 'time';

/** What to write in order to use such a string as the value that it stands for. */
export const CONVERSION_HELP: Readonly<Record<StringFormat, string>> = {
  bytes: 'a policy gets bytes as a string in base64, and cannot decode it: compare it with such a string',
  date: 'a policy gets a date as a string: convert it with `timestamp(… + "T00:00:00Z")`',
  duration: 'a policy gets a duration as a string: convert it with `duration(…)`',
  quantity: 'a policy gets a quantity as a string: convert it, as in `quantity(…).isLessThan(quantity("1Gi"))`',
  time: 'a policy gets a time as a string: convert it with `timestamp(…)`',
};

/** By the `format` of a string in a CustomResourceDefinition. */
export const SCHEMA_FORMATS: ReadonlyMap<string, StringFormat> = new Map([
  ['byte', 'bytes'],
  ['date', 'date'],
  ['date-time', 'time'],
  ['duration', 'duration'],
]);

/** By the kind of a scalar in a built-in type. */
export const NATIVE_FORMATS: ReadonlyMap<string, StringFormat> = new Map([
  ['bytes', 'bytes'],
  ['microtime', 'time'],
  ['quantity', 'quantity'],
  ['time', 'time'],
]);

/** By the name of the CEL type that such a string is converted to. */
export const CONVERTED_FORMATS: ReadonlyMap<string, StringFormat> = new Map([
  [types.DURATION.name, 'duration'],
  [types.TIMESTAMP.name, 'time'],
  ['kubernetes.Quantity', 'quantity'],
]);

/** The type of a field. The checker ignores `format`, but keeps it in the types of its issues. */
export interface FormattedType extends CelType {
  readonly format?: StringFormat | undefined;
}

/**
 * Times, durations, quantities and bytes. OpenAPI and the rules of a CustomResourceDefinition give them types of their
 * own, but a policy gets each of them as a string.
 */
import type { CelType } from '#engine/cel';

export type StringFormat = 'bytes' | 'date' | 'duration' | 'quantity' | 'time';

/** The formats by the `format` of a string in a CustomResourceDefinition. */
export const SCHEMA_FORMATS: ReadonlyMap<string, StringFormat> = new Map([
  ['byte', 'bytes'],
  ['date', 'date'],
  ['date-time', 'time'],
  ['duration', 'duration'],
]);

/** The formats by the kind of a scalar in a built-in type. */
export const NATIVE_FORMATS: ReadonlyMap<string, StringFormat> = new Map([
  ['bytes', 'bytes'],
  ['microtime', 'time'],
  ['quantity', 'quantity'],
  ['time', 'time'],
]);

/** The type of a field. The checker ignores `format`, but keeps it in the types of its issues. */
export interface FormattedType extends CelType {
  readonly format?: StringFormat | undefined;
}

/**
 * Decodes policies and bindings strictly, as with `kubectl apply --validate=strict`: an unknown field and a value of
 * the wrong type are faults. Decoding goes on without them, so that all faults are found at once.
 */

import type { Diagnostic } from '#engine/diagnostics';
import { type FieldPath, fieldText, nearest } from '#engine/kubernetes';
import { isList, isObject, type Json, type JsonObject } from '#engine/values';
import type { ManifestFieldType } from './fields.ts';
import type { Places } from './manifest.ts';

export interface Decoded {
  readonly object: JsonObject;
  readonly diagnostics: readonly Diagnostic[];
  /** The places of values with the wrong type. They are absent from `object`, or zero values in lists. */
  readonly mistyped: readonly FieldPath[];
}

/** Decodes an object of a known kind. Null fields are absent fields. */
export function decode(object: JsonObject, type: ManifestFieldType, places: Places): Decoded {
  const context: Context = { places, diagnostics: [], mistyped: [] };
  const value = decodeValue(object, type, [], context);
  return { object: isObject(value) ? value : {}, diagnostics: context.diagnostics, mistyped: context.mistyped };
}

interface Context {
  readonly places: Places;
  readonly diagnostics: Diagnostic[];
  readonly mistyped: FieldPath[];
}

function decodeValue(value: Json, type: ManifestFieldType, path: FieldPath, context: Context): Json | undefined {
  if (value === null) return undefined;
  if (type === 'any') return value;
  if (typeof type === 'string') return decodeScalar(value, type, path, context);
  if ('list' in type) {
    if (!Array.isArray(value)) return mistyped('a list', value, path, context);
    return value.map((item, index) => decodeValue(item, type.list, [...path, index], context) ?? zeroValue(type.list));
  }
  if (!isObject(value)) return mistyped('an object', value, path, context);
  if ('values' in type) {
    return mapValues(
      value,
      (item, name) => decodeValue(item, type.values, [...path, name], context) ?? zeroValue(type.values),
    );
  }
  return mapValues(value, (item, name) => {
    const field = Object.hasOwn(type.fields, name) ? type.fields[name] : undefined;
    if (field !== undefined) return decodeValue(item, field, [...path, name], context);
    unknownField(name, Object.keys(type.fields), path, context);
    return undefined;
  });
}

/** The object with each value replaced; without the entries whose new value is `undefined`. */
function mapValues(object: JsonObject, replace: (value: Json, name: string) => Json | undefined): JsonObject {
  const entries = Object.entries(object).flatMap(([name, value]): [string, Json][] => {
    const replaced = replace(value, name);
    return replaced === undefined ? [] : [[name, replaced]];
  });
  return Object.fromEntries(entries);
}

/** What Go makes of a null in a list or a map: these hold only strings or objects. */
function zeroValue(type: ManifestFieldType): Json {
  return type === 'string' ? '' : {};
}

const SCALARS = { string: 'a string', boolean: 'a boolean', integer: 'an integer' } as const;

function decodeScalar(value: Json, type: keyof typeof SCALARS, path: FieldPath, context: Context): Json | undefined {
  const found = typeof value === 'bigint' || typeof value === 'number' ? 'integer' : typeof value;
  return found === type ? value : mistyped(SCALARS[type], value, path, context);
}

function mistyped(expected: string, value: Json, path: FieldPath, context: Context): undefined {
  const help = typeHelp(expected, value);
  const span = context.places.span(path);
  const written = span.source.text.slice(span.start, span.end);
  const fix = isObject(value) || isList(value) ? undefined : TYPE_FIXES[expected]?.(written);
  context.mistyped.push(path);
  context.diagnostics.push({
    severity: 'error',
    code: 'wrong-type',
    message: `expected ${expected}, found ${describe(value)}`,
    field: fieldText(path),
    span,
    ...(help === undefined ? {} : { help }),
    ...(fix === undefined ? {} : { fix: [{ span, text: fix }] }),
  });
}

/** How a scalar is written as another type. */
const TYPE_FIXES: Readonly<Record<string, (written: string) => string>> = {
  'a list': (written) => `[${written}]`,
  [SCALARS.string]: (written) => `"${written}"`,
};

function typeHelp(expected: string, value: Json): string | undefined {
  if (expected === 'a list') return isObject(value) ? 'start each item with `- `' : `write \`[${String(value)}]\``;
  return expected === SCALARS.string && typeof value !== 'object' ? `put it in quotes: "${String(value)}"` : undefined;
}

function unknownField(name: string, known: readonly string[], path: FieldPath, context: Context): void {
  const near = nearest(name, known);
  const field = fieldText([...path, name]);
  context.diagnostics.push({
    severity: 'error',
    code: 'unknown-field',
    message: `unknown field \`${name}\``,
    upstream: `strict decoding error: unknown field ${JSON.stringify(field)}`,
    field,
    span: context.places.keySpan([...path, name]),
    help: near === undefined ? `the known fields are ${known.join(', ')}` : `did you mean \`${near}\`?`,
  });
}

function describe(value: Json): string {
  if (Array.isArray(value)) return 'a list';
  if (isObject(value)) return 'an object';
  if (typeof value === 'string') return 'a string';
  return typeof value === 'boolean' ? 'a boolean' : 'a number';
}

/** Finds the field of a manifest that a message of the API server is about. */
import type { Kinds } from '#authoring/simulate';
import { type FieldPath, fieldText } from '#engine/kubernetes';
import { isList, isObject, type Json, type JsonObject } from '#engine/values';

interface Field {
  readonly path: FieldPath;
  readonly value: Json;
}

/** Finds the field of a warning like `unknown field "spec.containers[0].imgae"`. */
export function findUnknownField(manifest: Json, warning: string): FieldPath | undefined {
  return fieldsOf(manifest).find(({ path }) => warning.endsWith(JSON.stringify(fieldText(path))))?.path;
}

/**
 * Finds the field for which the API server refuses a manifest. Its errors name no item of a list, and some no field at
 * all. So this looks for the innermost value that causes the same error alone. `undefined` if there is none.
 */
export function findRefusedField(manifest: JsonObject, { intake }: Kinds): FieldPath | undefined {
  const { apiVersion = '', kind = '' } = manifest;
  const errorOf = (fields: Json): string | undefined => {
    const decoded = intake.create({ apiVersion, kind, ...(fields as JsonObject) }, 'default');
    return 'error' in decoded ? decoded.error : undefined;
  };
  const error = errorOf(manifest);
  if (error === undefined || errorOf({}) === error) return undefined;

  const below = (path: FieldPath, value: Json): FieldPath => {
    const cause = membersOf(value, path).find((field) => errorOf(alone(field)) === error);
    return cause ? below(cause.path, cause.value) : path;
  };
  const path = below([], manifest);
  return path.length > 0 ? path : undefined;
}

/** Builds a document that has nothing but one field. */
function alone({ path, value }: Field): Json {
  return path.reduceRight((inner: Json, step) => (typeof step === 'number' ? [inner] : { [step]: inner }), value);
}

/** Lists the items of a list, or the entries of a map, that is at `path`. */
function membersOf(value: Json, path: FieldPath): readonly Field[] {
  if (isList(value)) return value.map((item: Json, index) => ({ path: [...path, index], value: item }));
  return isObject(value) ? Object.entries(value).map(([key, inner]) => ({ path: [...path, key], value: inner })) : [];
}

/** Lists all values inside a value, each before its own members. */
function fieldsOf(value: Json, path: FieldPath = []): readonly Field[] {
  return membersOf(value, path).flatMap((field) => [field, ...fieldsOf(field.value, field.path)]);
}

/** Removes the fields that these warnings are about. */
export function withoutUnknownFields(manifest: JsonObject, warnings: Iterable<string>): JsonObject {
  let rest: Json = manifest;
  for (const warning of warnings) {
    const path = findUnknownField(rest, warning);
    if (path) rest = withoutField(rest, path);
  }
  return rest as JsonObject;
}

function withoutField(value: Json, [step, ...rest]: FieldPath): Json {
  if (isList(value)) return value.map((item: Json, index) => (index === step ? withoutField(item, rest) : item));
  if (!isObject(value)) return value;

  const kept = Object.entries(value).filter(([key]) => key !== step || rest.length > 0);
  return Object.fromEntries(kept.map(([key, inner]) => [key, key === step ? withoutField(inner, rest) : inner]));
}

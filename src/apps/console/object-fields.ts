/** Finds the field of a manifest that a message of the API server is about. */
import type { FieldPath } from '#engine/kubernetes';
import { isList, isObject, type Json } from '#engine/values';

interface Field {
  readonly path: FieldPath;
  readonly value: Json;
}

/** Finds the field of a warning like `unknown field "spec.containers[0].imgae"`. */
export function findUnknownField(manifest: Json, warning: string): FieldPath | undefined {
  return fieldsOf(manifest).find(({ path }) => warning.endsWith(JSON.stringify(pathText(path))))?.path;
}

/**
 * Finds the field of an error like `cannot unmarshal string into Go struct field PodSpec.spec.hostNetwork of type bool`.
 * Go names no item of a list and no key of a map, so the type of the value must tell. `undefined` for any other error.
 */
export function findMistypedField(manifest: Json, error: string): FieldPath | undefined {
  const [, type, goPath] = /cannot unmarshal (\w+).* into Go struct field (\S+) of type/.exec(error) ?? [];
  if (goPath === undefined) return undefined;

  // A name that begins with a capital letter is a Go type, not a field.
  const names = goPath.split('.').filter((name) => /^[a-z]/.test(name));
  const inside = fieldsOf(manifest).filter(({ path }) => {
    const keys = path.filter((step) => typeof step === 'string');
    return names.every((name, index) => keys[index] === name);
  });

  // A list or a map of the right type comes before its wrong item.
  const fitting = inside.filter(({ value }) => goTypeOf(value) === type);
  return (fitting.find(({ value }) => !isList(value) && !isObject(value)) ?? fitting[0])?.path;
}

export function withoutField(value: Json, [step, ...rest]: FieldPath): Json {
  if (isList(value)) return value.map((item: Json, index) => (index === step ? withoutField(item, rest) : item));
  if (!isObject(value)) return value;

  const kept = Object.entries(value).filter(([key]) => key !== step || rest.length > 0);
  return Object.fromEntries(kept.map(([key, inner]) => [key, key === step ? withoutField(inner, rest) : inner]));
}

/** Lists all values inside a value, each before its own members. */
function fieldsOf(value: Json, path: FieldPath = []): readonly Field[] {
  const below = (step: string | number, inner: Json): readonly Field[] => [
    { path: [...path, step], value: inner },
    ...fieldsOf(inner, [...path, step]),
  ];
  if (isList(value)) return value.flatMap((item: Json, index) => below(index, item));
  return isObject(value) ? Object.entries(value).flatMap(([key, inner]) => below(key, inner)) : [];
}

function pathText(path: FieldPath): string {
  return path
    .map((step) => (typeof step === 'number' ? `[${step}]` : `.${step}`))
    .join('')
    .slice(1);
}

function goTypeOf(value: Json): string {
  if (isList(value)) return 'array';
  if (isObject(value)) return 'object';
  if (typeof value === 'boolean') return 'bool';
  return typeof value === 'string' ? 'string' : 'number';
}

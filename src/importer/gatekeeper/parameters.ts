/** Reads the parameters of a constraint, as a cluster would store them under the schema of its template. */
import { withDefaults } from '#engine/kubernetes';
import { isList, isObject, type Json, objectAt, own, stringAt } from '#engine/values';
import type { Input, NoteDifference } from '../input.ts';
import { withoutEmptyFields } from '../native.ts';

/**
 * Returns the parameters with the schema's defaults, or `null` for a constraint without any. A value of the wrong type
 * only gets a note. The API server only fills in defaults below a field that is there, or has a default itself.
 */
export function parametersOf(parameters: Input, crd: Input, note: NoteDifference): Json {
  const schema = crd.at('spec', 'validation', 'openAPIV3Schema').object();
  const [typeError] = typeErrorsIn(parameters.value, schema, 'parameters');
  if (typeError !== undefined)
    note(`${typeError}. A cluster refuses this constraint, so correct it before you enforce the policy`);

  const spec = withDefaults(withoutEmptyFields({ parameters: parameters.value }), {
    properties: { parameters: schema },
  });
  return own(spec, 'parameters') ?? null;
}

const TYPES: Readonly<Record<string, (value: Json) => boolean>> = {
  object: isObject,
  array: isList,
  string: (value) => typeof value === 'string',
  boolean: (value) => typeof value === 'boolean',
  integer: (value) => Number.isInteger(value) || typeof value === 'bigint',
  number: (value) => !isObject(value) && !isList(value) && !['string', 'boolean'].includes(typeof value),
};

/**
 * Returns a sentence for each value of another type than the schema says. A null is none, because the API server drops
 * it.
 */
function typeErrorsIn(value: Json, schema: Json | undefined, path: string): readonly string[] {
  if (value === null || !isObject(schema)) return [];

  const type = stringAt(schema, 'type');
  if (Object.hasOwn(TYPES, type) && !TYPES[type]?.(value))
    return [`\`${path}\` is not of the type ${type}, which its template asks for`];
  if (isList(value))
    return value.flatMap((item, index) => typeErrorsIn(item, own(schema, 'items'), `${path}[${index}]`));
  if (!isObject(value)) return [];

  return Object.entries(value).flatMap(([field, inner]) =>
    typeErrorsIn(
      inner,
      objectAt(schema, 'properties', field) ?? own(schema, 'additionalProperties'),
      `${path}.${field}`,
    ),
  );
}

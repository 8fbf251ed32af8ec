/** The parameters of a constraint, by the schema of its template. */
import { withDefaults } from '#engine/kubernetes';
import { isList, isObject, type Json, objectAt, own, stringAt } from '#engine/values';
import type { Input, Note } from '../input.ts';
import { compact } from '../native.ts';

/** `null` for a constraint without any. The API server only fills in defaults below a field that is there, or has a default itself. */
export function parametersOf(parameters: Input, crd: Input, note: Note): Json {
  const schema = crd.at('spec', 'validation', 'openAPIV3Schema').object();
  const [misfit] = misfitsIn(parameters.value, schema, 'parameters');
  if (misfit !== undefined)
    note(`${misfit}. A cluster refuses this constraint, so correct it before you enforce the policy`);
  return (
    own(
      withDefaults(compact({ parameters: parameters.value }), { properties: { parameters: schema } }),
      'parameters',
    ) ?? null
  );
}

const TYPES: Readonly<Record<string, (value: Json) => boolean>> = {
  object: isObject,
  array: isList,
  string: (value) => typeof value === 'string',
  boolean: (value) => typeof value === 'boolean',
  integer: (value) => Number.isInteger(value) || typeof value === 'bigint',
  number: (value) => !isObject(value) && !isList(value) && !['string', 'boolean'].includes(typeof value),
};

/** A sentence for each value of another type than the schema says. The API server drops a null. */
function misfitsIn(value: Json, schema: Json | undefined, path: string): readonly string[] {
  if (value === null || !isObject(schema)) return [];
  const type = stringAt(schema, 'type');
  if (Object.hasOwn(TYPES, type) && !TYPES[type]?.(value))
    return [`\`${path}\` is not of the type ${type}, which its template asks for`];
  if (isList(value)) return value.flatMap((item, index) => misfitsIn(item, own(schema, 'items'), `${path}[${index}]`));
  if (!isObject(value)) return [];
  return Object.entries(value).flatMap(([field, inner]) =>
    misfitsIn(inner, objectAt(schema, 'properties', field) ?? own(schema, 'additionalProperties'), `${path}.${field}`),
  );
}

/** Reads postern's own documents by their Valibot schemas, with errors that name the field and the fix. */
import * as v from 'valibot';
import { type FieldPath, fieldText, nearest } from '#engine/kubernetes';

export interface SchemaFault {
  readonly path: FieldPath;
  /** A sentence without a full stop. It never quotes the value, which can be a secret. */
  readonly message: string;
}

/** The type of what a schema reads, with nothing in it writable. */
export type Read<Schema extends v.GenericSchema> = Frozen<v.InferOutput<Schema>>;
type Frozen<T> = { readonly [Key in keyof T]: Frozen<T[Key]> };

/** The value, or all its faults. A message of the schema says what the field must be: `a name like prod`. */
export function readBy<Schema extends v.GenericSchema>(
  schema: Schema,
  value: unknown,
): { readonly value: Read<Schema> } | { readonly faults: readonly SchemaFault[] } {
  const lists = listsForMaps(schema as Nesting, value);
  if (lists.length > 0)
    return { faults: lists.map((path) => ({ path, message: `\`${fieldText(path)}\` must be an object, not a list` })) };
  const result = v.safeParse(schema, value, {
    abortPipeEarly: true,
    message: ({ expected }) => NAMES[expected ?? ''] ?? `${expected}`,
  });
  return result.success
    ? { value: result.output as Read<Schema> }
    : { faults: result.issues.map((issue) => faultOf(issue, schema)) };
}

/** A schema with the description that editors show. */
export function described<Schema extends v.GenericSchema>(
  description: string,
  schema: Schema,
): v.GenericSchema<v.InferInput<Schema>, v.InferOutput<Schema>> {
  return v.pipe(schema, v.description(description));
}

const NAMES: Readonly<Record<string, string>> = {
  string: 'a string',
  number: 'a number',
  boolean: 'true or false',
  Array: 'a list',
  Object: 'an object',
};

function faultOf({ path: items, expected, input, message }: v.BaseIssue<unknown>, schema: object): SchemaFault {
  const path = (items ?? []).map(({ key }) => (typeof key === 'number' ? key : String(key)));
  const field = path.length === 0 ? 'it' : `\`${fieldText(path)}\``;
  if (expected === 'never') {
    const near = nearest(String(path.at(-1)), fieldsAt(schema, path.slice(0, -1)));
    return { path, message: `unknown field ${field}${near === undefined ? '' : ` (did you mean \`${near}\`?)`}` };
  }
  if (input === undefined) return { path, message: `${field} is missing` };
  const needsQuotes = expected === 'string' && typeof input !== 'object';
  return { path, message: `${field} must be ${message}${needsQuotes ? ': put it in quotes' : ''}` };
}

/** The members by which Valibot's optional, object, array and record schemas hold others. */
interface Nesting {
  readonly wrapped?: Nesting;
  readonly entries?: Readonly<Record<string, Nesting>>;
  readonly item?: Nesting;
  readonly value?: Nesting;
}

function fieldsAt({ wrapped, entries = {}, item, value }: Nesting, path: FieldPath): readonly string[] {
  if (wrapped) return fieldsAt(wrapped, path);
  const [step, ...rest] = path;
  return step === undefined ? Object.keys(entries) : fieldsAt(item ?? value ?? entries[step] ?? {}, rest);
}

/** The paths of lists where the schema has a record. Valibot would read `[prod, eu]` as `{0: prod, 1: eu}`. */
function listsForMaps({ wrapped, entries, item, value }: Nesting, given: unknown): readonly FieldPath[] {
  if (wrapped) return listsForMaps(wrapped, given);
  if (typeof given !== 'object' || given === null) return [];
  if (value && Array.isArray(given) && given.length > 0) return [[]];
  const paths: FieldPath[] = [];
  for (const key of Object.keys(given)) {
    const inner = item ?? value ?? entries?.[key];
    const field: unknown = Reflect.get(given, key);
    if (!inner || typeof field !== 'object') continue;
    for (const path of listsForMaps(inner, field)) paths.push([item ? Number(key) : key, ...path]);
  }
  return paths;
}

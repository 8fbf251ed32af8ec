/** Random structural schemas, and objects that nearly fit them: with nulls, unknown fields and missing fields. */
import type { Json, JsonObject } from '#engine/values';
import type { Random } from '../../support/random.ts';

interface Schema {
  readonly type?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema | true;
  readonly items?: Schema;
  readonly nullable?: true;
  readonly default?: Json;
  readonly 'x-kubernetes-preserve-unknown-fields'?: true;
  readonly 'x-kubernetes-embedded-resource'?: true;
  readonly 'x-kubernetes-int-or-string'?: true;
}

const PRESERVING = { 'x-kubernetes-preserve-unknown-fields': true } as const;
const NAMES = ['a', 'b', 'c'];

const SCALARS: readonly Schema[] = [
  { type: 'string' },
  { type: 'integer' },
  { type: 'boolean' },
  { 'x-kubernetes-int-or-string': true },
  PRESERVING,
];

const METADATA: readonly Json[] = [
  {},
  { labels: { team: 'shop' } },
  { labels: null, annotations: {} },
  { labels: { team: null }, finalizers: [] },
  { creationTimestamp: null, unknown: 1 },
];

/** The schema of a whole resource. */
export function randomSchema(random: Random): Schema {
  const properties = { spec: objectSchema(random, 3), status: objectSchema(random, 1) };
  return { type: 'object', properties, ...(random.chance(0.15) && PRESERVING) };
}

/** The fields of a resource, without its `apiVersion`, `kind` and name. */
export function randomResource(random: Random, schema: Schema): JsonObject {
  const metadata = random.chance(0.03) ? { labels: { count: 1 } } : random.pick(METADATA);
  return { ...objectOf(random, schema), metadata };
}

function fieldSchema(random: Random, depth: number): Schema {
  const plain = depth === 0 || random.chance(0.3) ? random.pick(SCALARS) : containerSchema(random, depth - 1);
  const hasDefault = random.chance(0.25) && !plain['x-kubernetes-embedded-resource'];
  return {
    ...plain,
    ...(random.chance(0.25) && { nullable: true }),
    ...(hasDefault && { default: leastValue(plain) }),
  };
}

function containerSchema(random: Random, depth: number): Schema {
  const preserving = random.chance(0.3) && PRESERVING;
  const builders: readonly (() => Schema)[] = [
    () => objectSchema(random, depth),
    () => ({ type: 'array', items: fieldSchema(random, depth), ...preserving }),
    () => ({ type: 'array', items: objectSchema(random, depth), ...preserving }),
    () => ({ type: 'object', additionalProperties: random.chance(0.3) || fieldSchema(random, depth), ...preserving }),
    () => embeddedSchema(random, depth),
  ];
  return random.pick(builders)();
}

function objectSchema(random: Random, depth: number): Schema {
  const properties = Object.fromEntries(NAMES.slice(random.int(3)).map((name) => [name, fieldSchema(random, depth)]));
  return { type: 'object', properties, ...(random.chance(0.2) && PRESERVING) };
}

function embeddedSchema(random: Random, depth: number): Schema {
  const { properties, ...rest } = objectSchema(random, depth);
  const labels: Schema = { type: 'object', additionalProperties: { type: 'string' } };
  const declared = random.chance(0.5) && { metadata: { type: 'object', properties: { labels } } };
  return { ...rest, properties: { ...properties, ...declared }, 'x-kubernetes-embedded-resource': true };
}

/** A value that the API server accepts as a default. */
function leastValue({ type }: Schema): Json {
  const values: JsonObject = { string: 'default', integer: 7, boolean: true, object: {}, array: [] };
  return values[type ?? 'string'] ?? null;
}

function randomValue(random: Random, schema: Schema | undefined): Json {
  if (random.chance(0.15)) return null;
  if (schema?.['x-kubernetes-int-or-string']) return random.pick<Json>([80, '80', '25%']);

  switch (schema?.type) {
    case 'string':
      return random.pick(['', 'text']);
    case 'integer':
      return random.int(3);
    case 'boolean':
      return random.chance(0.5);
    case 'array':
      return Array.from({ length: random.int(3) }, () => randomValue(random, schema.items));
    case 'object':
      return objectOf(random, schema);
    default:
      return random.pick<Json>(['free', { kind: 'Free', none: null }, [{ inner: 1 }, null]]);
  }
}

function objectOf(random: Random, schema: Schema): JsonObject {
  const { properties = {}, additionalProperties } = schema;
  const others = additionalProperties === true ? undefined : additionalProperties;
  const declared = Object.keys(properties).filter((name) => name !== 'metadata' && random.chance(0.8));
  const further = ['x', 'y'].filter(() => random.chance(additionalProperties ? 0.7 : 0.25));

  const fields = Object.fromEntries(
    [...declared, ...further].map((name) => [name, randomValue(random, properties[name] ?? others)]),
  );
  if (!schema['x-kubernetes-embedded-resource']) return fields;
  return {
    apiVersion: 'v1',
    kind: random.chance(0.03) ? 1 : 'Pod',
    metadata: random.pick([...METADATA, null]),
    ...fields,
  };
}

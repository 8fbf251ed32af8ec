/**
 * A custom resource as the API server hands it to admission: without unknown fields and without nulls that its schema
 * does not allow, and with the defaults of that schema.
 *
 * API server: apiextensions-apiserver pkg/apiserver/schema (pruning, defaulting and objectmeta).
 */
import { type NativeSchema, readManifest, withDefaults } from '#engine/kubernetes';
import {
  editAt,
  isList,
  isObject,
  type Json,
  type JsonObject,
  objectAt,
  objectsAt,
  own,
  stringAt,
  withMember,
} from '#engine/values';

/** The entry of a CustomResourceDefinition's `spec.versions`. */
export function definedVersion(definition: JsonObject, apiVersion: string): JsonObject | undefined {
  const name = apiVersion.slice(apiVersion.indexOf('/') + 1);
  return objectsAt(definition, 'spec', 'versions').find((version) => stringAt(version, 'name') === name);
}

/** Returns an error if the API server cannot decode the object. `types` supply the Go type of `metadata`. */
export function takeInCustom(
  object: JsonObject,
  schema: JsonObject,
  types: NativeSchema,
): { readonly object: JsonObject } | { readonly error: string } {
  const root = { ...schema, [EMBEDDED]: true };
  try {
    // The root's metadata is read as it was sent. That of an embedded resource has lost its nulls by then.
    const kept = withMember(
      withoutNulls(pruned(object, root), root) as JsonObject,
      'metadata',
      own(object, 'metadata'),
    );
    return { object: withDefaults(withReadMetadata(kept, root, types) as JsonObject, schema) };
  } catch (error) {
    if (!(error instanceof UndecodableError)) throw error;
    return { error: error.message };
  }
}

/** Normalises only the metadata, whose Go type all resources share. It is for a kind without a known definition. */
export function takeInUndefined(object: JsonObject, types: NativeSchema): JsonObject {
  const read = readMetadata(own(object, 'metadata') ?? null, types);
  return 'error' in read ? object : withMember(object, 'metadata', read.metadata);
}

/** What validating admission gets of a new object. With the subresource `status`, a creation cannot set that. */
export function preparedCustom(object: JsonObject, version: JsonObject | undefined): JsonObject {
  const counted = editAt(object, ['metadata'], (metadata) => ({ ...metadata, generation: 1 }));
  return objectAt(version, 'subresources', 'status') ? withMember(counted, 'status', undefined) : counted;
}

const EMBEDDED = 'x-kubernetes-embedded-resource';
const PRESERVING = 'x-kubernetes-preserve-unknown-fields';

/** A resource has these without declaring them. */
const RESOURCE_FIELDS: readonly string[] = ['apiVersion', 'kind', 'metadata'];

/** `undefined` where the schema says nothing. */
type Schema = JsonObject | undefined;

class UndecodableError extends Error {}

/** A list that preserves unknown fields passes that on to its items, but an object not to its declared fields. */
function pruned(value: Json, schema: Schema, isInPreservedList = false): Json {
  const preserves = isInPreservedList || isSet(schema, PRESERVING);
  if (isList(value)) return value.map((item) => pruned(item, objectAt(schema, 'items'), preserves));

  return mapMembers(value, (member, name) => {
    if (isSet(schema, EMBEDDED) && RESOURCE_FIELDS.includes(name)) return member;

    // `additionalProperties: true` allows any key, but no field below it.
    const memberSchema = schemaOfMember(schema, name);
    if (memberSchema || (schema && Object.hasOwn(schema, 'additionalProperties'))) return pruned(member, memberSchema);
    return preserves ? member : undefined;
  });
}

/** A null stays in a list, where the schema allows it or says nothing, and where a default will replace it. */
function withoutNulls(value: Json, schema: Schema): Json {
  if (!schema) return value;
  if (isList(value)) return value.map((item) => withoutNulls(item, objectAt(schema, 'items')));

  return mapMembers(value, (member, name) => {
    const memberSchema = schemaOfMember(schema, name);
    if (member !== null || !memberSchema) return withoutNulls(member, memberSchema);

    const hasDefault = (own(memberSchema, 'default') ?? null) !== null;
    return hasDefault || isSet(memberSchema, 'nullable') ? null : undefined;
  });
}

/** Passes the metadata of each resource in the value through its Go type. Throws `UndecodableError`. */
function withReadMetadata(value: Json, schema: Schema, types: NativeSchema): Json {
  if (!schema) return value;
  if (isList(value)) return value.map((item) => withReadMetadata(item, objectAt(schema, 'items'), types));

  return mapMembers(value, (member, name) => {
    if (!isSet(schema, EMBEDDED) || !RESOURCE_FIELDS.includes(name))
      return withReadMetadata(member, schemaOfMember(schema, name), types);

    if (name !== 'metadata') {
      if (typeof member !== 'string')
        throw new UndecodableError(`the \`${name}\` of an embedded resource must be a string`);
      return member;
    }
    const read = readMetadata(member, types);
    if ('error' in read) throw new UndecodableError(read.error);
    return read.metadata;
  });
}

/** Any built-in kind has the type of metadata. */
const KIND_WITH_METADATA = { apiVersion: 'v1', kind: 'ConfigMap' };

function readMetadata(metadata: Json, types: NativeSchema): { readonly metadata: Json } | { readonly error: string } {
  const read = readManifest(types, KIND_WITH_METADATA, { metadata });
  if ('error' in read) return { error: read.error.replace('field ConfigMap.', 'field .') };
  return { metadata: own(read.object, 'metadata') ?? {} };
}

function schemaOfMember(schema: Schema, name: string): Schema {
  return objectAt(schema, 'properties', name) ?? objectAt(schema, 'additionalProperties');
}

function isSet(schema: Schema, keyword: string): boolean {
  return schema !== undefined && own(schema, keyword) === true;
}

/** An object with each member changed, or dropped for `undefined`. Any other value stays. */
function mapMembers(value: Json, change: (member: Json, name: string) => Json | undefined): Json {
  if (!isObject(value)) return value;

  const entries = Object.entries(value).flatMap(([name, member]) => {
    const changed = change(member, name);
    return changed === undefined ? [] : [[name, changed] as const];
  });
  return Object.fromEntries(entries);
}

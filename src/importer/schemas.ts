/** The static types of objects, from the API server's Go types and from CustomResourceDefinitions. */

import { linkNative, type NativeType, nativeStruct } from '#engine/kubernetes';
import { builtinNative } from '#engine/kubernetes/types/author.ts';
import { type JsonObject, objectAt, once, stringAt, valueAt } from '#engine/values';
import {
  BOOL,
  DYN,
  INTEGER,
  listType,
  NUMBER,
  PLAIN,
  requiredType,
  STRING,
  structType,
  type Type,
} from './ir/types.ts';

const nativeTypes = once(() => linkNative(builtinNative()));

/** Optional in Go, but no valid object lacks them. */
const ALWAYS_THERE = /\.PodSpec\.containers$|Container\.image$|\.HTTPIngressRuleValue\.paths$/;
/** The strings in these fields have no `*` or `?` in practice, so they are compared without wildcards. */
const PLAIN_FIELDS =
  /^(?:name|namespace|kind|apiVersion|image|labels|matchLabels|nodeSelector|key|topologyKey|\w+Name)$/;

/** The type of a built-in object. For any other kind, only the fields that all objects have are known. */
export function builtinType(apiVersion: string, kind: string): Type {
  const struct = nativeStruct(nativeTypes(), { apiVersion, kind });
  return objectType(struct ? fromNative(struct, false) : DYN);
}

/** The type of an object that has `apiVersion`, `kind` and `metadata` beside the fields of `content`. */
export function objectType(content: Type): Type {
  const metadata = nativeStruct(nativeTypes(), { apiVersion: 'v1', kind: 'Pod' })?.fields.get('metadata');
  const common = structType({
    apiVersion: requiredType(PLAIN),
    kind: requiredType(PLAIN),
    metadata: requiredType(metadata ? fromNative(metadata.type, false) : DYN),
  });
  return { kind: 'map', field: (name) => common.field?.(name) ?? (content.field ? content.field(name) : DYN) };
}

/** The type of an object that certainly has these strings in its metadata. */
export function typeWithMetadata(object: Type, fields: readonly string[]): Type {
  const given = object.field?.('metadata');
  const metadata: Type = {
    ...(given ?? DYN),
    field: (name) => (fields.includes(name) ? requiredType(PLAIN) : given?.field?.(name)),
  };
  return { ...object, field: (name) => (name === 'metadata' ? metadata : object.field?.(name)) };
}

/** Converts a Go type. `isPlain` says that its strings have no wildcards; those of an enum have none either. */
function fromNative(type: NativeType, isPlain: boolean): Type {
  switch (type.kind) {
    case 'struct':
      return { kind: 'map', isNeverEmpty: type.required.length > 0, field: (name) => nativeField(type, name) };
    case 'list':
    case 'map':
      return { kind: type.kind, item: fromNative(type.item, isPlain) };
    case 'bool':
      return BOOL;
    case 'int32':
    case 'int64':
      return INTEGER;
    case 'intorstring':
      return { kind: 'scalar' };
    case 'quantity':
      return { ...PLAIN, isQuantity: true };
    case 'raw':
      return DYN;
    default:
      return isPlain || !/^string$|OperationType|ScopeType/.test(type.go) ? PLAIN : STRING;
  }
}

/** The type of a field, with whether it can be absent or null. `undefined` if the struct lacks it. */
function nativeField(struct: Extract<NativeType, { kind: 'struct' }>, name: string): Type | undefined {
  const field = struct.fields.get(name);
  if (!field) return undefined;

  const path = `${struct.go}.${name}`;
  const type = { ...fromNative(field.type, PLAIN_FIELDS.test(name)), isHost: path.endsWith('.IngressRule.host') };
  if (ALWAYS_THERE.test(path)) return requiredType(type);

  // Go writes an empty list, map or time as null unless the field is `omitempty`.
  const isAlways = field.presence === 'always';
  const isNullable = field.presence === 'nullable' || (isAlways && /list|map|time|raw|bytes/.test(field.type.kind));
  return { ...type, isNullable, isRequired: isAlways && !isNullable };
}

/** Converts the OpenAPI schema of a custom resource, or of one of its fields. */
export function schemaType(schema: JsonObject | undefined): Type {
  const type = stringAt(schema, 'type');
  const isNullable = valueAt(schema, 'nullable') === true;
  if (type === 'array') return { ...listType(schemaType(objectAt(schema, 'items'))), isNullable };
  if (type === 'string' || type === 'boolean') return { kind: type === 'string' ? type : 'bool', isNullable };
  if (type === 'integer' || type === 'number') return { ...(type === 'integer' ? INTEGER : NUMBER), isNullable };
  if (type !== 'object') return valueAt(schema, 'x-kubernetes-int-or-string') ? { kind: 'scalar' } : DYN;

  const other = objectAt(schema, 'additionalProperties');
  return {
    kind: 'map',
    isNullable,
    item: schemaType(other),
    field: (name) => schemaType(objectAt(schema, 'properties', name) ?? other),
  };
}

/**
 * The types of `object`, `oldObject` and `params`: those of the built-in kinds, and the schemas of
 * CustomResourceDefinitions.
 *
 * k8s: the API server takes them from OpenAPI (pkg/cel/common/schemas.go), where some types differ from the values that
 * expressions get: times and bytes are strings in a request, quantities and fields of any JSON have no type at all.
 * Here a field has the type of the value that expressions get, or `dyn` if that can have several.
 */
import { type CelType, types } from '#engine/cel';
import { type NativeSchema, type NativeType, type ObjectKind, parseApiVersion } from '#engine/kubernetes';
import type { ScalarType } from '#engine/kubernetes/types/go-types.ts';
import { isObject, type Json, type JsonObject, objectAt, own, stringAt } from '#engine/values';
import type { PolicyDocument } from '../policy-document.ts';
import { type FormattedType, NATIVE_FORMATS, SCHEMA_FORMATS } from './string-formats.ts';

export interface ObjectTypes {
  /** The type of the objects of a kind; `undefined` when the kind is unknown. */
  typeOf(kind: ObjectKind): CelType | undefined;
  /** The fields of a type that `typeOf` or another field has; `undefined` for every other type. */
  fieldsOf(type: string): ReadonlyMap<string, FindFieldType> | undefined;
}

/** Gives the type of a field. Structs get the place as their name: `apps/v1 Deployment.spec.template`. */
export type FindFieldType = (place: string) => ValueType;

export interface ValueType extends FormattedType {
  /** The Go type of a scalar that the API server parses when it decodes an object, such as a quantity. */
  readonly parsedAs?: ScalarType;
}

type Fields = ReadonlyMap<string, FindFieldType>;

const { BOOL, DYN, INT, STRING, listType, mapType, structType } = types;

/** Builds the types. `formatted` is that of times, quantities and the like: with `dyn`, no use of them is a type error. */
export function objectTypes(
  native: NativeSchema,
  definitions: readonly PolicyDocument[],
  formatted = STRING,
): ObjectTypes {
  /** Types can contain themselves, so that fields are found when somebody asks. */
  const structs = new Map<string, () => Fields>();
  const struct = (place: string, fields: () => Fields): CelType => {
    structs.set(place, fields);
    return structType(place);
  };

  const ofNative = (type: NativeType, isRoot = false): FindFieldType => {
    switch (type.kind) {
      case 'string':
        return () => STRING;
      case 'bool':
        return () => BOOL;
      case 'int32':
      case 'int64':
        return () => INT;
      case 'list':
        return (place) => listType(ofNative(type.item)(`${place}[]`));
      case 'map':
        return (place) => mapType(STRING, ofNative(type.item)(`${place}[]`));
      case 'struct':
        return (place) =>
          struct(place, () => {
            const fields = [...type.fields].map(([name, field]) => [name, ofNative(field.type)] as const);
            return new Map(isRoot ? [...TYPE_META, ...fields] : fields);
          });
      default: {
        const format = NATIVE_FORMATS.get(type.kind);
        return () => ({ ...(format ? formatted : DYN), format, parsedAs: type });
      }
    }
  };

  const metadata = native.kinds.get('v1')?.get('ConfigMap')?.fields.get('metadata')?.type;
  const ofSchema = (schema: JsonObject, isRoot: boolean): FindFieldType => {
    const properties = objectAt(schema, 'properties');
    const items = objectAt(schema, 'items');
    const values = objectAt(schema, 'additionalProperties');
    if (own(schema, INT_OR_STRING) === true || own(schema, PRESERVE) === true) return () => DYN;
    switch (own(schema, 'type')) {
      case 'string': {
        const format = SCHEMA_FORMATS.get(stringAt(schema, 'format'));
        return () => (format ? { ...formatted, format } : STRING);
      }
      case 'boolean':
        return () => BOOL;
      case 'integer':
        return () => INT;
      case 'array':
        return items ? (place) => listType(ofSchema(items, isEmbedded(items))(`${place}[]`)) : () => DYN;
      case 'object':
        if (values) return (place) => mapType(STRING, ofSchema(values, isEmbedded(values))(`${place}[]`));
        return (place) =>
          struct(place, () => {
            const fields = Object.entries(properties ?? {}).map(([name, value]) => {
              const field = isObject(value) ? ofSchema(value, isEmbedded(value)) : () => DYN;
              return [name, field] as const;
            });
            return new Map(
              isRoot ? [...fields, ...TYPE_META, ['metadata', metadata ? ofNative(metadata) : () => DYN]] : fields,
            );
          });
      default:
        return () => DYN;
    }
  };

  return {
    fieldsOf: (type) => structs.get(type)?.(),
    typeOf: ({ apiVersion, kind }) => {
      const place = `${apiVersion} ${kind}`;
      const builtin = native.kinds.get(apiVersion)?.get(kind);
      if (builtin) return ofNative(builtin, true)(place);
      const schema = schemaOf(definitions, apiVersion, kind);
      return schema && ofSchema(schema, true)(place);
    },
  };
}

const TYPE_META: readonly (readonly [string, FindFieldType])[] = [
  ['apiVersion', () => STRING],
  ['kind', () => STRING],
];

const INT_OR_STRING = 'x-kubernetes-int-or-string';
const PRESERVE = 'x-kubernetes-preserve-unknown-fields';

function isEmbedded(schema: JsonObject): boolean {
  return own(schema, 'x-kubernetes-embedded-resource') === true;
}

function schemaOf(definitions: readonly PolicyDocument[], apiVersion: string, kind: string): JsonObject | undefined {
  const { group, version } = parseApiVersion(apiVersion) ?? {};
  const definition = definitions.find(
    ({ object }) => stringAt(object, 'spec', 'group') === group && stringAt(object, 'spec', 'names', 'kind') === kind,
  );
  const versions: Json = own(objectAt(definition?.object, 'spec') ?? {}, 'versions') ?? [];
  const served = Array.isArray(versions) ? versions.find((row) => stringAt(row, 'name') === version) : undefined;
  return objectAt(served, 'schema', 'openAPIV3Schema');
}

/** The Go types of lists and maps that a mutation copies from the data of a request. Error texts name them. */
import { type NativeSchema, type NativeType, nativeStruct, type ObjectKind } from '#engine/kubernetes';
import type { DataPath } from '../evaluation/typed-data.ts';

/** A Go type by its name. */
export interface GoType {
  readonly kind: 'struct' | 'map' | 'list';
  readonly go: string;
}

/** The type at a place. `kind` is that of the objects. */
export function goTypeAt({ name, path }: DataPath, value: unknown, schema: NativeSchema, kind: ObjectKind): GoType {
  const known = STRUCTS[[name, ...path].join('.')];
  if (known !== undefined) return { kind: 'struct', go: known };
  const isObject = name === 'object' || name === 'oldObject';
  const type = isObject ? path.reduce(typeBelow, nativeStruct(schema, kind)) : undefined;
  if (type?.kind === 'struct' || type?.kind === 'map' || type?.kind === 'list') return { kind: type.kind, go: type.go };
  return Array.isArray(value) ? { kind: 'list', go: '[]string' } : { kind: 'map', go: 'map[string]string' };
}

function typeBelow(type: NativeType | undefined, key: string): NativeType | undefined {
  if (type?.kind === 'struct') return type.fields.get(key)?.type;
  return type?.kind === 'list' || type?.kind === 'map' ? type.item : undefined;
}

/** The structs of the other names. What else is in them are lists and maps of texts. */
const STRUCTS: Readonly<Record<string, string>> = {
  request: 'v1.AdmissionRequest',
  'request.kind': 'v1.GroupVersionKind',
  'request.requestKind': 'v1.GroupVersionKind',
  'request.resource': 'v1.GroupVersionResource',
  'request.requestResource': 'v1.GroupVersionResource',
  'request.userInfo': 'v1.UserInfo',
  namespaceObject: 'v1.Namespace',
  'namespaceObject.metadata': 'v1.ObjectMeta',
  'namespaceObject.spec': 'v1.NamespaceSpec',
  'namespaceObject.status': 'v1.NamespaceStatus',
  params: 'v1.ConfigMap',
  'params.metadata': 'v1.ObjectMeta',
};

/**
 * Merge schemas: how a structured merge treats each field of a kind. There is a stored form and a linked form.
 *
 * The nodes of a stored schema refer to each other by index, so that it can be pruned, joined and written canonically. In the
 * linked form the indexes are pointers. A node may allow several shapes: a scalar, a list, a map.
 */

/** The type of a scalar; `untyped` is any string, number or boolean. */
export type ScalarClass = 'string' | 'numeric' | 'boolean' | 'untyped';

/** The default of a field that is a list key. */
export type KeyDefault = string | number | boolean;

/** A stored node: a scalar by the first letter of its class, or an object. */
export type StoredNode = ScalarLetter | StoredShape;
export type ScalarLetter = 's' | 'n' | 'b' | 'u';

/** The shapes that a node allows. References are indexes into `StoredSchema.types`. */
export interface StoredShape {
  /** The scalar class, if scalars are allowed too. */
  readonly u?: ScalarLetter;
  /** The declared fields of a map. Maps are allowed only with this member. */
  readonly m?: Readonly<Record<string, number>>;
  /** The values of undeclared keys. Without this member undeclared keys are errors. */
  readonly e?: number;
  /** 1: the map is atomic. */
  readonly a?: 1;
  /** The items of a list. Lists are allowed only with this member. */
  readonly l?: number;
  /** The keys of a keyed list, or 0 for a set. Without this member the list is atomic. */
  readonly k?: readonly string[] | 0;
  /** The defaults of fields that are list keys. */
  readonly d?: Readonly<Record<string, KeyDefault>>;
}

/**
 * Nodes, and the node of each kind: apiVersion → kind → index. An apiVersion without kinds means that the API server has a
 * document for it.
 */
export interface StoredSchema {
  readonly types: readonly StoredNode[];
  readonly kinds: Readonly<Record<string, Readonly<Record<string, number>>>>;
}

/** A linked node. If it allows several shapes, the value decides which one is used. */
export interface MergeNode {
  readonly scalar: ScalarClass | undefined;
  readonly list: ListShape | undefined;
  readonly map: MapShape | undefined;
}

/** A list: atomic, a set of scalars, or items with keys (in the order of the schema). */
export interface ListShape {
  readonly item: MergeNode;
  readonly keys: 'atomic' | 'set' | readonly string[];
}

export interface MapShape {
  readonly fields: ReadonlyMap<string, MergeNode>;
  readonly other: MergeNode | undefined;
  readonly atomic: boolean;
  readonly keyDefaults: ReadonlyMap<string, KeyDefault>;
}

/** A linked schema: apiVersion → kind → node. */
export interface MergeSchema {
  readonly kinds: ReadonlyMap<string, ReadonlyMap<string, MergeNode>>;
}

/** Stands for each kind whose schema is not in the bundle: only its metadata is known. */
export const ANY_CUSTOM_RESOURCE = { apiVersion: '*/*', kind: '*' } as const;

/** The result of looking up a kind. */
export type SchemaLookup =
  | { readonly kind: 'found'; readonly node: MergeNode }
  /** The API server has a document for the group and version, but it does not have the kind. */
  | { readonly kind: 'no-type' }
  /** The API server has no document for the group and version. It answers 503 before it reads any patch. */
  | { readonly kind: 'no-document' };

/** Looks up the node of a kind (API server: managedfields TypeConverter). */
export function lookup(schema: MergeSchema, apiVersion: string, kind: string): SchemaLookup {
  const document = schema.kinds.get(apiVersion);
  if (document === undefined) return { kind: 'no-document' };
  const node = document.get(kind);
  return node === undefined ? { kind: 'no-type' } : { kind: 'found', node };
}

const SCALARS: Readonly<Record<ScalarLetter, ScalarClass>> = {
  s: 'string',
  n: 'numeric',
  b: 'boolean',
  u: 'untyped',
};

type Mutable<T> = { -readonly [Field in keyof T]: T[Field] };

/** The linked form of a stored schema. Throws a `RangeError` when a node refers to one that does not exist. */
export function link(stored: StoredSchema): MergeSchema {
  const nodes = stored.types.map((): Mutable<MergeNode> => ({ scalar: undefined, list: undefined, map: undefined }));
  const at = (index: number): MergeNode => {
    const node = nodes[index];
    if (node === undefined) throw new RangeError(`merge schema has no node ${index}`);
    return node;
  };
  for (const [index, source] of stored.types.entries()) fill(nodes[index], source, at);
  const kinds = new Map<string, ReadonlyMap<string, MergeNode>>();
  for (const [apiVersion, document] of Object.entries(stored.kinds)) {
    kinds.set(apiVersion, new Map(Object.entries(document).map(([kind, index]) => [kind, at(index)])));
  }
  return { kinds };
}

function fill(node: Mutable<MergeNode> | undefined, source: StoredNode, at: (index: number) => MergeNode): void {
  if (node === undefined) return;
  if (typeof source === 'string') {
    node.scalar = SCALARS[source];
    return;
  }
  if (source.u !== undefined) node.scalar = SCALARS[source.u];
  if (source.l !== undefined) {
    node.list = { item: at(source.l), keys: source.k === 0 ? 'set' : (source.k ?? 'atomic') };
  }
  if (source.m !== undefined) {
    node.map = {
      fields: new Map(Object.entries(source.m).map(([name, index]) => [name, at(index)])),
      other: source.e === undefined ? undefined : at(source.e),
      atomic: source.a === 1,
      keyDefaults: new Map(Object.entries(source.d ?? {})),
    };
  }
}

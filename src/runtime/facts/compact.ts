/**
 * A snapshot in about a tenth of its memory, for a function whose snapshots do not all fit. It gives reviews the same
 * answers. A review reads one namespace, so the objects are kept in compressed shards by namespace.
 *
 * `packTables` returns plain data, and `openTables` makes a snapshot of that without ever seeing the whole one. So no
 * closure can keep the whole snapshot in memory.
 *
 * The function's cache does this after it had to evict a snapshot (`serve/decider/object-kinds.ts`). `shards.ts` has
 * the storage, and `sharded-lists.ts` answers look-ups from it. A new large member of `Snapshot` must be handled in
 * `Tables`, `tableTexts`, `packTables`, `openTables` and `withoutTables`.
 */
import { groupBy, type Json, type JsonObject, stringAt, stringifyJson } from '#engine/values';
import { NAMESPACES_SECTION, type NameMap, nameMap, objectsSection, paramsSection } from './sections.ts';
import { SENDER_NOTE_KEY } from './sender-note.ts';
import type { ShardCodec } from './shard-codec.ts';
import { shardedLists } from './sharded-lists.ts';
import { jsonLength, type PackedShards, packShards, readShards, type ShardEntry, type Shards } from './shards.ts';
import type { Snapshot } from './snapshot.ts';

type Objects = readonly JsonObject[];

/** The large parts of a snapshot. */
type Tables = Pick<Snapshot, 'namespaces' | 'created' | 'rbac' | 'params' | 'objects'>;

/** These sections exist only in the shards. `sections.ts` names the others. */
const CREATED_SECTION = 'created';
const ROLES_SECTION = 'roles';
const BINDINGS_SECTION = 'bindings';

export interface PackedTables {
  readonly shards: PackedShards;
  /** The characters of JSON of each list that is in the shards, by its section. */
  readonly lengths: ReadonlyMap<string, number>;
  /** The lists that stay decoded, and an empty list in place of each one that is in the shards. */
  readonly kept: Pick<Snapshot, 'params' | 'objects'>;
  /** Characters of JSON of the lists in `kept`. */
  readonly keptLength: number;
  readonly hasNamespaces: boolean;
  readonly hasCreated: boolean;
  /** The snapshot's `rbac`, without its roles and bindings. */
  readonly rbac: Omit<NonNullable<Snapshot['rbac']>, 'lists' | 'roles' | 'bindings'> | undefined;
}

/** Packed tables that are open for reading, with their use of memory. */
export interface CompactTables {
  /** The bytes of the compressed shards. */
  readonly packedBytes: number;
  /** Characters of JSON of what is decoded. That grows when a look-up needs a whole list. */
  unpackedLength(): number;
  /** The heap of the indexes for look-ups across namespaces. */
  indexBytes(): number;
  /**
   * Returns the compact form of `whole`, which must have the same `tableTexts` as the snapshot that was packed. All
   * results share the shards. They are only for reviews: they lack `rbac.lists`, which writers read.
   */
  snapshotOf(whole: Snapshot): Snapshot;
}

/** So many items make one text of `tableTexts`. */
const ITEMS_PER_TEXT = 500;

/**
 * Yields the large parts of a snapshot as JSON, in pieces, so that they can be compared with another's. The texts are
 * equal for two snapshots that differ only in their time and their sender's note.
 */
export function* tableTexts({ namespaces, created, rbac, params, objects, scope }: Snapshot): Generator<string> {
  // The flags tell a missing section from an empty one.
  const flags = [namespaces, created, rbac, objects, scope, rbac?.otherAuthorizers].map(Boolean);
  const lists: readonly (readonly [string, readonly unknown[]])[] = [
    ['flags', flags],
    [NAMESPACES_SECTION, [...(namespaces?.values() ?? [])]],
    ['created', [...(created ?? [])]],
    ...(rbac?.lists ?? []),
    ...withoutNote(params),
    ...(objects ?? []).map((list, index) => [objectsSection(index), list] as const),
  ];

  for (const [name, list] of lists) {
    yield stringifyJson([name, list.length]);
    for (let start = 0; start < list.length; start += ITEMS_PER_TEXT)
      yield stringifyJson(list.slice(start, start + ITEMS_PER_TEXT));
  }
}

/** Drops the sender's note from `params`. It changes with each heartbeat, and reviews read it as `sender`. */
function withoutNote(params: Snapshot['params']): readonly (readonly [string, Objects])[] {
  return [...params].filter(([type]) => type !== SENDER_NOTE_KEY);
}

/**
 * Compresses the large parts of a snapshot into shards. `length` is the characters of the snapshot's JSON.
 *
 * What stays decoded is not copied, so `whole` should come from `createPieceParser`: a string from `parseJson` can keep
 * the text of its whole document in memory.
 */
export function packTables(whole: Snapshot, length: number, codec: ShardCodec): PackedTables {
  const { namespaces, created, rbac, params, objects } = whole;
  const entries: ShardEntry[] = [];
  const sharded: string[] = [];
  let keptLength = 0;

  const addAll = (section: string, values: Iterable<readonly [string, Json]> = []): void => {
    for (const [group, value] of values) entries.push([section, group, value]);
  };

  /**
   * Moves a list into the shards, and returns the empty list that takes its place. The whole list stays decoded if any
   * of its objects has no namespace, or if the snapshot is a file without a scope.
   */
  const shardList = (section: string, list: Objects): Objects => {
    const groups = groupBy(list, metadataNamespace);
    if (!whole.scope || groups.has('')) {
      keptLength += jsonLength(list);
      return list;
    }

    addAll(section, groups);
    sharded.push(section);
    return [];
  };

  // JSON has no `NaN`, which is the time of a namespace that is left out.
  const creationTimes = Array.from(created ?? [], ([name, time]) => [name, time || 0] as const);
  const allBindings = ['clusterrolebindings', 'rolebindings'].flatMap((name) => rbac?.lists.get(name) ?? []);
  addAll(NAMESPACES_SECTION, namespaces);
  addAll(CREATED_SECTION, creationTimes);
  addAll(ROLES_SECTION, rbac?.roles);
  addAll(BINDINGS_SECTION, groupBy(allBindings, metadataNamespace));

  const kept = {
    params: new Map(withoutNote(params).map(([type, list]) => [type, shardList(paramsSection(type), list)])),
    ...(objects && { objects: objects.map((list, index) => shardList(objectsSection(index), list)) }),
  };

  const shards = packShards(entries, length, codec);
  return {
    shards,
    lengths: new Map(sharded.map((section) => [section, shards.lengths.get(section) ?? 0])),
    kept,
    keptLength,
    hasNamespaces: namespaces !== undefined,
    hasCreated: created !== undefined,
    rbac: rbac && withoutRoles(rbac),
  };
}

function withoutRoles({ lists, roles, bindings, ...settings }: NonNullable<Snapshot['rbac']>): PackedTables['rbac'] {
  return settings;
}

/**
 * Opens packed tables for reading. `onGrowth` is called whenever they begin to take more memory, with the characters of
 * JSON that are about to be unpacked, or with 0 after an index was built.
 */
export function openTables(
  packed: PackedTables,
  codec: ShardCodec,
  onGrowth: (length: number) => void = () => undefined,
): CompactTables {
  const { kept, keptLength, hasNamespaces, hasCreated, rbac } = packed;
  const shards = readShards(packed.shards, codec);
  const { shardedList, unpackedLength, indexBytes } = shardedLists(shards, packed.lengths, onGrowth);

  const roles = mapOf<JsonObject>(shards, ROLES_SECTION);
  const bindings = mapOf<Objects>(shards, BINDINGS_SECTION);
  const tables: Tables = {
    ...kept,
    ...(hasNamespaces && { namespaces: mapOf<JsonObject>(shards, NAMESPACES_SECTION) }),
    ...(hasCreated && { created: mapOf<number>(shards, CREATED_SECTION) }),
    ...(rbac && { rbac: { ...rbac, lists: new Map(), roles, bindings } }),
  };

  return {
    packedBytes: shards.packedBytes,
    unpackedLength: () => keptLength + packed.shards.largeLength + unpackedLength(),
    indexBytes,
    snapshotOf: (whole) => ({ ...withoutTables(whole), ...tables, shardedList }),
  };
}

/** Copies the small members of a snapshot. Without the copy, a string could keep the whole document's text alive. */
function withoutTables({
  namespaces,
  created,
  rbac,
  params,
  objects,
  ...small
}: Snapshot): Omit<Snapshot, keyof Tables> {
  return structuredClone(small);
}

/** Returns a map by name that reads one section from the shards on demand. */
function mapOf<Value extends Json>(shards: Shards, section: string): NameMap<Value> {
  return nameMap(
    (name) => shards.get(section, name) as Value | undefined,
    () => shards.entries(section) as Iterable<readonly [string, Value]>,
  );
}

function metadataNamespace(object: JsonObject): string {
  return stringAt(object, 'metadata', 'namespace');
}

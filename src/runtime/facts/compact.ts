/**
 * A snapshot in about a tenth of its memory, for a function whose snapshots do not all fit. It gives reviews the same
 * answers. A review reads one namespace, so the objects are kept in compressed shards by namespace.
 */
import { groupBy, type Json, type JsonObject, order, parseJson, stringAt, stringifyJson } from '#engine/values';
import { NAMESPACES_SECTION, type NameMap, nameMap, objectKey, objectsSection, paramsSection } from './sections.ts';
import { type ShardEntry, type Shards, shardsOf } from './shards.ts';
import type { Snapshot } from './snapshot.ts';

type Objects = readonly JsonObject[];

export interface CompactSnapshot {
  /** Only for reviews: it lacks `rbac.lists`, which writers read. */
  readonly snapshot: Snapshot;
  readonly packedBytes: number;
  /** Characters of JSON of what is decoded. That grows with the first look-up across namespaces. */
  unpackedLength(): number;
  /** The compact form of another snapshot with the same `tablesText`. It shares the shards. */
  renewed(whole: Snapshot): Snapshot;
}

/** The large parts of a snapshot. */
type Tables = Pick<Snapshot, 'namespaces' | 'created' | 'rbac' | 'params' | 'objects'>;

/** Equal for two snapshots that differ only in small fields, such as their time. */
export function tablesText({ namespaces, created, rbac, params, objects, scope }: Snapshot): string {
  const maps = [namespaces, created, rbac?.lists, params].map((map) => (map ? [...map] : null));
  return stringifyJson([maps, objects ?? null, rbac?.otherAuthorizers === true, scope !== undefined]);
}

/** A copy, because a string can keep the text of its whole document alive. */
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

/** `length` is that of the snapshot's JSON. */
export function compactSnapshot(whole: Snapshot, length: number): CompactSnapshot {
  const { namespaces, created, rbac, params, objects } = whole;
  const entries: ShardEntry[] = [];
  const sharded = new Set<string>();
  let keptLength = 0;

  const addAll = (section: string, values: Iterable<readonly [string, Json]> = []): void => {
    for (const [group, value] of values) entries.push([section, group, value]);
  };

  /** What stays of a list. Objects without a namespace stay, and so do those of a file, which has no scope. */
  const shardList = (section: string, list: Objects): Objects => {
    const groups = groupBy(list, namespaceOf);
    if (whole.scope && !groups.has('')) {
      addAll(section, groups);
      sharded.add(section);
      return [];
    }

    const text = stringifyJson(list);
    keptLength += text.length;
    return parseJson(text) as Objects;
  };

  addAll(NAMESPACES_SECTION, namespaces);
  // JSON has no `NaN`, which is the time of a namespace that is left out.
  addAll(
    'created',
    Array.from(created ?? [], ([name, time]) => [name, time || 0]),
  );
  addAll('roles', rbac?.roles);
  addAll(
    'bindings',
    groupBy(
      ['clusterrolebindings', 'rolebindings'].flatMap((name) => rbac?.lists.get(name) ?? []),
      namespaceOf,
    ),
  );

  const kept = {
    params: new Map([...params].map(([type, list]) => [type, shardList(paramsSection(type), list)])),
    ...(objects && { objects: objects.map((list, index) => shardList(objectsSection(index), list)) }),
  };

  const shards = shardsOf(entries, length);
  const maps = {
    ...(namespaces && { namespaces: mapOf<JsonObject>(shards, NAMESPACES_SECTION) }),
    ...(created && { created: mapOf<number>(shards, 'created') }),
    ...(rbac && {
      rbac: {
        ...rbac,
        lists: new Map(),
        roles: mapOf<JsonObject>(shards, 'roles'),
        bindings: mapOf<Objects>(shards, 'bindings'),
      },
    }),
  };
  const compact = withLists({ ...kept, ...maps }, shards, sharded, keptLength);
  return { ...compact, snapshot: compact.renewed(whole) };
}

/** Apart from `compactSnapshot`, so that its closures do not keep the whole snapshot. */
function withLists(
  tables: Tables,
  shards: Shards,
  sharded: ReadonlySet<string>,
  keptLength: number,
): Omit<CompactSnapshot, 'snapshot'> {
  /** A look-up across namespaces indexes its list by identity, so that list stays. */
  const wholeLists = new Map<string, Objects>();
  let length = keptLength + shards.unpackedLength;

  const unpackList = (section: string): Objects => {
    const list = [...mapOf<Objects>(shards, section).values()].flat().sort((a, b) => order(objectKey(a), objectKey(b)));
    wholeLists.set(section, list);
    length += stringifyJson(list).length;
    return list;
  };

  const shardedList: Snapshot['shardedList'] = (section, namespace) => {
    if (!sharded.has(section)) return undefined;
    if (namespace === undefined) return wholeLists.get(section) ?? unpackList(section);
    return (shards.get(section, namespace) ?? []) as Objects;
  };

  return {
    renewed: (whole) => ({ ...withoutTables(whole), ...tables, shardedList }),
    packedBytes: shards.packedBytes,
    unpackedLength: () => length,
  };
}

function mapOf<Value extends Json>(shards: Shards, section: string): NameMap<Value> {
  return nameMap(
    (name) => shards.get(section, name) as Value | undefined,
    () => shards.entries(section) as Iterable<readonly [string, Value]>,
  );
}

function namespaceOf(object: JsonObject): string {
  return stringAt(object, 'metadata', 'namespace');
}

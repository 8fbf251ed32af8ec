/**
 * Reads the lists of a compact snapshot (`compact.ts`), whose objects are compressed in shards by namespace.
 *
 * A read of one namespace unpacks one shard. A look-up across namespaces unpacks those that an index points to
 * (`namespace-index.ts`). If no index can serve it, the whole list is unpacked, and stays in memory.
 */
import type { ValueFilter } from '#engine/policy';
import { type JsonObject, order } from '#engine/values';
import { canUseIndex, indexNamespaces, type NamespaceIndex } from './namespace-index.ts';
import { objectKey, type ShardedList } from './sections.ts';
import type { Shards } from './shards.ts';
import { objectsWhere } from './value-index.ts';

type Objects = readonly JsonObject[];

export interface ShardedLists {
  readonly shardedList: ShardedList;
  /** Characters of JSON of the lists that a look-up has needed whole. They stay decoded. */
  unpackedLength(): number;
  /** The estimated memory of the indexes that were built so far. */
  indexBytes(): number;
}

/**
 * The most namespaces that a look-up unpacks one by one. Each costs every review one shard. Beyond this the whole list
 * is cheaper, since it is unpacked only once.
 */
const MAX_UNPACKED_NAMESPACES = 32;

/**
 * Creates the reader of the lists in some shards. `lengths` has the characters of JSON of each section that is in the
 * shards. `onGrowth` is called before a list is unpacked whole and after an index is made, with the characters that are
 * about to be decoded.
 */
export function shardedLists(
  shards: Shards,
  lengths: ReadonlyMap<string, number>,
  onGrowth: (length: number) => void,
): ShardedLists {
  const wholeLists = new Map<string, Objects>();
  const indexes = new Map<string, NamespaceIndex>();

  const groupsOf = (section: string) => shards.entries(section) as Iterable<readonly [string, Objects]>;
  const objectsIn = (section: string, namespace: string): Objects => (shards.get(section, namespace) ?? []) as Objects;

  /** Unpacks a whole list, and keeps it. The indexes of value-index.ts need the same array in each call. */
  const wholeList = (section: string): Objects => {
    const known = wholeLists.get(section);
    if (known) return known;

    onGrowth(lengths.get(section) ?? 0);
    const list = sortedByKey(Array.from(groupsOf(section), ([, objects]) => objects).flat());
    wholeLists.set(section, list);
    return list;
  };

  /** Returns the index for a filter's field and kind of match. Building it, on first use, unpacks every shard once. */
  const indexFor = (section: string, filter: ValueFilter): NamespaceIndex => {
    const id = JSON.stringify([section, filter.path, filter.match]);
    const known = indexes.get(id);
    if (known) return known;

    const index = indexNamespaces(groupsOf(section), filter);
    indexes.set(id, index);
    onGrowth(0);
    return index;
  };

  /** Answers a look-up across all namespaces: from those that an index points to, or else with the whole list. */
  const acrossNamespaces = (section: string, filter: ValueFilter | undefined): Objects => {
    if (!filter || !canUseIndex(filter) || wholeLists.has(section)) return wholeList(section);

    const namespaces = indexFor(section, filter).namespacesWith(filter.values);
    if (namespaces.size > MAX_UNPACKED_NAMESPACES) return wholeList(section);
    return sortedByKey([...namespaces].flatMap((namespace) => objectsWhere(objectsIn(section, namespace), filter)));
  };

  return {
    shardedList(section, namespace, filter) {
      if (!lengths.has(section)) return undefined;
      return namespace === undefined ? acrossNamespaces(section, filter) : objectsIn(section, namespace);
    },
    unpackedLength: () => [...wholeLists.keys()].reduce((sum, section) => sum + (lengths.get(section) ?? 0), 0),
    indexBytes: () => [...indexes.values()].reduce((sum, { bytes }) => sum + bytes, 0),
  };
}

/** Sorts objects as a whole snapshot has them, so that a compact one gives the same answers. */
function sortedByKey(objects: Objects): Objects {
  const keyed = objects.map((object) => ({ key: objectKey(object), object }));
  return keyed.sort((a, b) => order(a.key, b.key)).map(({ object }) => object);
}

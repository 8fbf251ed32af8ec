/**
 * Keeps many small JSON values in little memory. Values of the same group, such as a namespace, are compressed in one
 * shard with those of a few other groups, so that reading one unpacks only that shard.
 *
 * A hash of the group selects the shard. Unpacked, a shard has one line for each value, with tabs between its section,
 * its group and its JSON: `"params/v1/ConfigMap"<tab>"shop"<tab>[…]`.
 *
 * This is the storage of a compact snapshot (`compact.ts`). A section names the list that a value belongs to. Shards
 * exist only in memory, so their layout is not part of the store format.
 */
import { fnv1a, isList, type Json, parseJson, stringifyJson } from '#engine/values';
import type { ShardCodec } from './shard-codec.ts';

export type ShardEntry = readonly [section: string, group: string, value: Json];

export interface PackedShards {
  readonly shards: readonly Shard[];
  /** The values that are too large for a shard. They stay decoded. */
  readonly large: readonly ShardEntry[];
  /** Characters of JSON of the `large` values. */
  readonly largeLength: number;
  /** Characters of JSON of the values in the shards, by section. */
  readonly lengths: ReadonlyMap<string, number>;
}

export interface Shards {
  readonly packedBytes: number;
  /** Returns one value. One in a shard is parsed anew in each call. */
  get(section: string, group: string): Json | undefined;
  /** Yields all values of a section, in no particular order. It unpacks every shard. */
  entries(section: string): Iterable<readonly [group: string, value: Json]>;
}

interface Shard {
  readonly packed: Uint8Array;
  /** Bytes once it is unpacked. */
  readonly size: number;
}

/** The target size of a shard, in characters of JSON. Smaller ones compress worse, and larger ones slow each review. */
const SHARD_LENGTH = 16_000;
/** A value with more characters of JSON stays decoded, outside the shards. */
const MAX_VALUE_LENGTH = 4 * SHARD_LENGTH;

/**
 * The shards that were unpacked last, shared by all snapshots. A review goes back and forth between its namespace, the
 * ClusterRoleBindings and some roles.
 */
const unpackedShards = new Map<Shard, string>();
const MAX_UNPACKED_SHARDS = 8;

/** Compresses the entries into shards. `length`, about the characters of all their JSON, sets the number of shards. */
export function packShards(entries: Iterable<ShardEntry>, length: number, codec: ShardCodec): PackedShards {
  const entriesByShard = Array.from({ length: Math.ceil(length / SHARD_LENGTH) }, (): ShardEntry[] => []);
  for (const entry of entries) entriesByShard[shardIndex(entry[1], entriesByShard.length)]?.push(entry);

  const large: ShardEntry[] = [];
  const lengths = new Map<string, number>();
  let largeLength = 0;

  /** Returns an entry's line. An entry that is too long goes to `large` instead, and has none. */
  const lineOf = (entry: ShardEntry): string => {
    const [section, group, value] = entry;
    const text = shortText(value);
    if (text === undefined) {
      large.push(entry);
      largeLength += jsonLength(value);
      return '';
    }

    lengths.set(section, (lengths.get(section) ?? 0) + text.length);
    return prefixOf(section, group) + text;
  };

  const shards = entriesByShard.map((shard): Shard => {
    const bytes = new TextEncoder().encode(`${shard.map(lineOf).join('')}\n`);
    return { packed: codec.compress(bytes), size: bytes.byteLength };
  });
  return { shards, large, largeLength, lengths };
}

/**
 * Returns the JSON of a value, or `undefined` if it is too long for a shard. A list can be most of its snapshot, so it
 * is written item by item, and given up as soon as it is too long.
 */
function shortText(value: Json): string | undefined {
  const texts: string[] = [];
  let length = 0;
  for (const item of isList(value) ? value : [value]) {
    const text = stringifyJson(item);
    length += text.length + 1;
    if (length > MAX_VALUE_LENGTH) return undefined;
    texts.push(text);
  }
  return isList(value) ? `[${texts.join(',')}]` : texts[0];
}

/** Estimates the characters of a value's JSON, without holding the text of a whole list in memory. */
export function jsonLength(value: Json): number {
  if (!isList(value)) return stringifyJson(value).length;
  return value.reduce((sum: number, item) => sum + stringifyJson(item).length + 1, 1);
}

/** Opens packed shards for reading. */
export function readShards({ shards, large }: PackedShards, codec: ShardCodec): Shards {
  return {
    packedBytes: shards.reduce((sum, { packed }) => sum + packed.byteLength, 0),

    get(section, group) {
      const text = unpackShard(shards[shardIndex(group, shards.length)] as Shard, codec);
      const prefix = prefixOf(section, group);
      const start = text.indexOf(prefix);
      if (start < 0) return large.find((entry) => entry[0] === section && entry[1] === group)?.[2];
      return parseJson(text.slice(start + prefix.length, text.indexOf('\n', start + 1)));
    },

    *entries(section) {
      for (const [ofSection, group, value] of large) if (ofSection === section) yield [group, value];

      const quoted = JSON.stringify(section);
      for (const shard of shards) {
        for (const line of unpackShard(shard, codec).split('\n')) {
          const [ofSection, group = '', value = ''] = line.split('\t');
          if (ofSection === quoted) yield [JSON.parse(group), parseJson(value)];
        }
      }
    },
  };
}

function shardIndex(group: string, shardCount: number): number {
  return fnv1a(group) % shardCount;
}

/** Builds the start of a value's line. JSON escapes tabs and line breaks, so no name or value can look like it. */
function prefixOf(section: string, group: string): string {
  return `\n${JSON.stringify(section)}\t${JSON.stringify(group)}\t`;
}

/** Unpacks a shard, or takes it from the cache. When the cache is full, the shard that entered it first is dropped. */
function unpackShard(shard: Shard, codec: ShardCodec): string {
  const text = unpackedShards.get(shard) ?? new TextDecoder().decode(codec.decompress(shard.packed, shard.size));
  unpackedShards.set(shard, text);

  const [oldest = shard] = unpackedShards.keys();
  if (unpackedShards.size > MAX_UNPACKED_SHARDS) unpackedShards.delete(oldest);
  return text;
}

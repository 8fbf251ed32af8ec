/**
 * An index from a field's values to the namespaces whose objects have them. With it, a look-up across namespaces
 * unpacks only those namespaces of a compact snapshot (`sharded-lists.ts`).
 *
 * It keeps eight bytes for each value: its hash and its namespace's number. Two values can share a hash, so it may name
 * too many namespaces, and the caller must still filter the objects. It must never miss one in which `objectsWhere` of
 * `value-index.ts` would find a match.
 */
import type { ValueFilter } from '#engine/policy';
import { fnv1a, type JsonObject } from '#engine/values';
import { domainsOf, MAX_HOST_LENGTH, textsAt } from './value-index.ts';

export interface NamespaceIndex {
  /** The estimated memory of the index. */
  readonly bytes: number;
  /** The namespaces that can have an object with one of the values. */
  namespacesWith(values: readonly string[]): ReadonlySet<string>;
}

/** The heap of a namespace's name and its place in an array. */
const BYTES_PER_NAMESPACE = 40;

/** Whether an index finds all matches of this filter. It cannot for patterns, or for a host that is too long. */
export function canUseIndex({ match, values }: ValueFilter): boolean {
  return match === 'equal' || (match === 'host' && values.every(({ length }) => length <= MAX_HOST_LENGTH));
}

/** Indexes the objects of each namespace for filters with this `path` and `match`. */
export function indexNamespaces(
  groups: Iterable<readonly [namespace: string, objects: readonly JsonObject[]]>,
  { path, match }: ValueFilter,
): NamespaceIndex {
  const names: string[] = [];
  const hashes: number[] = [];
  const nameIndexes: number[] = [];

  for (const [namespace, objects] of groups) {
    const values = objects.flatMap((object) => textsAt(object, path));
    // `a.example.com` is also found under `.example.com` and `.com`, for the wildcards above it.
    const keys = new Set(match === 'host' ? [...values, ...values.flatMap(domainsOf)] : values);
    for (const key of keys) {
      hashes.push(fnv1a(key));
      nameIndexes.push(names.length);
    }
    names.push(namespace);
  }
  return buildNamespaceIndex(names, Uint32Array.from(hashes), Uint32Array.from(nameIndexes), match === 'host');
}

/**
 * Builds the index from two parallel arrays: `hashes[i]` is the hash of a value in the namespace
 * `names[nameIndexes[i]]`. As a separate function, its closure cannot keep the caller's larger arrays in memory.
 */
function buildNamespaceIndex(
  names: readonly string[],
  hashes: Uint32Array,
  nameIndexes: Uint32Array,
  isOfHosts: boolean,
): NamespaceIndex {
  return {
    bytes: hashes.byteLength + nameIndexes.byteLength + BYTES_PER_NAMESPACE * names.length,

    namespacesWith(values) {
      const wanted = new Set((isOfHosts ? values.flatMap(keysOfHost) : values).map(fnv1a));
      const found = new Set<string>();
      for (const hash of wanted) {
        for (let at = hashes.indexOf(hash); at >= 0; at = hashes.indexOf(hash, at + 1))
          found.add(names[nameIndexes[at] ?? 0] ?? '');
      }
      return found;
    },
  };
}

/**
 * Returns the keys to search for a host: itself, the wildcards above it, and for a wildcard the domain under which all
 * names below it are indexed. `a.example.com` gives itself, `*.example.com` and `*.com`.
 */
function keysOfHost(host: string): readonly string[] {
  const above = domainsOf(host).map((domain) => `*${domain}`);
  return [host, ...above, ...(host.startsWith('*.') ? [host.slice(1)] : [])];
}

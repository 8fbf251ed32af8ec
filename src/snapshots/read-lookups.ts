/** Collects the looked-up objects of a snapshot, within its size limit. */
import { SNAPSHOT_LIMITS } from '#cluster-client';
import type { CompiledLookup } from '#engine/policy';
import { groupBy, type JsonObject, stringifyJson } from '#engine/values';
import { FactError, projection, tooLarge } from '#runtime/facts';

const MAX_LENGTH = SNAPSHOT_LIMITS.length;

export interface LookedUp {
  /** For each look-up that could be read, its objects with only the fields that policies read. */
  readonly objects: ReadonlyMap<CompiledLookup, readonly JsonObject[]>;
  /** The look-ups that are left out for their size. The function denies what depends on them. */
  readonly oversized: readonly CompiledLookup[];
}

/** Look-ups that differ only in their fields share a listing. For each look-up, the one with the fields of all these. */
function sharedListings(lookups: readonly CompiledLookup[]): ReadonlyMap<CompiledLookup, CompiledLookup> {
  const groups = groupBy(lookups, ({ apiVersion, resource, namespace, name }) =>
    JSON.stringify([apiVersion, resource, namespace, name]),
  );
  const shared = new Map<CompiledLookup, CompiledLookup>();
  for (const group of groups.values()) {
    const [first] = group;
    const all = first && group.length > 1 ? { ...first, fields: group.flatMap(({ fields }) => fields) } : undefined;
    for (const lookup of group) shared.set(lookup, all ?? lookup);
  }
  return shared;
}

/** The reason for each look-up that is left out is added to `failures`. */
export async function readLookups(
  list: (lookup: CompiledLookup) => Promise<readonly JsonObject[]>,
  lookups: readonly CompiledLookup[],
  failures: Set<Error>,
): Promise<LookedUp> {
  const shared = sharedListings(lookups);
  const listings = new Map([...new Set(shared.values())].map((all) => [all, list(all)]));
  const oversized: CompiledLookup[] = [];
  const leaveOut = (lookup: CompiledLookup, error: Error): void => {
    failures.add(error);
    if (isTooLarge(error)) oversized.push(lookup);
  };
  const read = [...shared].map(async ([lookup, all]) => {
    // The fields of one look-up can fit where those of all do not.
    const listing = listings
      .get(all)
      ?.catch((error) => (all !== lookup && isTooLarge(error) ? list(lookup) : Promise.reject(error)));
    const project = projection(lookup, SNAPSHOT_LIMITS);
    const objects = await listing?.then((found) => found.map(project)).catch((error: Error) => leaveOut(lookup, error));
    return objects ? [[lookup, objects] as const] : [];
  });
  const objects = new Map((await Promise.all(read)).flat());
  // The smallest first, so that only the largest are left out.
  const sizes = [...objects].map(([lookup, all]) => ({ lookup, length: stringifyJson(all).length }));
  let total = 0;
  for (const { lookup, length } of sizes.sort((a, b) => a.length - b.length)) {
    total += length;
    if (total <= MAX_LENGTH) continue;
    objects.delete(lookup);
    leaveOut(lookup, tooLarge(lookup, `all look-ups of a snapshot together have more than ${MAX_LENGTH / 1e6} MB`));
  }
  return { objects, oversized };
}

export function isTooLarge(error: unknown): boolean {
  return error instanceof FactError && error.code === 'too-large';
}

/**
 * Holds an inventory's lists of facts in memory, so that it stores the very facts that the policies were run with.
 *
 * `send-inventory.ts` reads each list several times: to learn which texts the policies read, and to render it. It makes
 * a new wrapper for each inventory, because a result, even a failure, is never forgotten.
 */
import type { Query } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { type JsonObject, stringifyJson } from '#engine/values';
import type { AuditReader } from '#fleet/operations/for-sender.ts';
import { canonicalJson } from '#runtime/bundle';

/**
 * Wraps a reader so that it lists each query only once.
 *
 * Users of one namespace can store any amount of params. So a list that would take the total beyond the reader's
 * `maxFactsBytes` rejects with `InputError`, and leaves its room to the others.
 */
export function listingOnce(reader: AuditReader): AuditReader {
  const { maxFactsBytes = Number.POSITIVE_INFINITY } = reader;
  const lists = new Map<string, Promise<readonly JsonObject[]>>();
  let heldBytes = 0;

  const listWithinLimit = async (query: Query): Promise<readonly JsonObject[]> => {
    let listBytes = 0;
    const objects = await reader.list(query, (page) => {
      listBytes += stringifyJson(page).length;
      if (heldBytes + listBytes > maxFactsBytes)
        throw new InputError(`the list of ${query.resource} is too large for the memory of the sender's Pod`);
    });
    heldBytes += listBytes;
    return objects;
  };

  return {
    ...reader,
    // Callers prefer `pages` where a reader has it, which would bypass this cache.
    pages: undefined,
    list(query) {
      const listed = lists.get(canonicalJson(query)) ?? listWithinLimit(query);
      lists.set(canonicalJson(query), listed);
      return listed;
    },
  };
}

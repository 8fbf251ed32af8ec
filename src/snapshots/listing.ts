/**
 * Reads lists from the API server into tables, once and without a watch.
 *
 * Commands and audits read through `directReader`. A sender's mirrors implement the same `ListReader` (`mirrors.ts`),
 * and use `tablesOf` for their listings. A list has one "part" for each entry of the scope that it serves (`lists.ts`).
 */
import type { ClusterClient } from '#cluster-client';
import type { JsonObject } from '#engine/values';
import { MAX_BUNDLE_BYTES } from '#runtime/bundle';
import { Budget } from './budget.ts';
import type { FactList } from './lists.ts';
import { ObjectTable } from './table.ts';

export type Lister = Pick<ClusterClient, 'list' | 'pages'>;

/** What is known of a list. */
export interface ListState {
  readonly list: FactList;
  /** One for each of its parts. Absent if it was never read. */
  readonly tables?: readonly ObjectTable[] | undefined;
  /** The tables have every change before this time, in milliseconds since the epoch. */
  readonly confirmedAt: number;
  /** Why it cannot be listed. */
  readonly error?: Error | undefined;
  /** When a mirror's list last failed, in milliseconds since the epoch. Absent if it was listed for this read. */
  readonly failedAt?: number | undefined;
}

/** Where the lists of a snapshot come from: from the API server each time, or from mirrors. */
export interface ListReader {
  /** The most bytes that all tables together may have. */
  readonly maxBytes: number;
  /**
   * Returns the state of each list, in order. A list that fails has an `error`, and does not reject the call. It tries
   * to get each list confirmed at the time `since` (milliseconds since the epoch) or later.
   */
  read(lists: readonly FactList[], since?: number): Promise<readonly ListState[]>;
}

/**
 * Reads the pages of a list into one new table for each of its parts, with nothing marked as changed. It enforces the
 * budget after each page, which can also shrink the tables of other lists. Rejects if `pages` does.
 */
export async function tablesOf(
  { parts }: FactList,
  pages: AsyncIterable<readonly JsonObject[]>,
  budget: Budget,
): Promise<readonly ObjectTable[]> {
  const tables = parts.map((part) => new ObjectTable(part));
  budget.count(tables);

  for await (const objects of pages) {
    for (const table of tables) for (const object of objects) table.put(object);
    budget.enforce();
  }

  for (const table of tables) table.changed.clear();
  return tables;
}

/** Creates a reader that lists everything anew for each snapshot. `now` gives milliseconds since the epoch. */
export function directReader(lister: Lister, now: () => number, maxBytes = MAX_BUNDLE_BYTES): ListReader {
  async function* pagesOf({ query }: FactList): AsyncGenerator<readonly JsonObject[]> {
    if (lister.pages) yield* lister.pages(query);
    else yield await lister.list(query);
  }

  return {
    maxBytes,
    async read(lists) {
      // Take the time before the first request: a listing may lack any change that comes after it began.
      const confirmedAt = now();
      const budget = new Budget(maxBytes);

      const read = (list: FactList): Promise<ListState> =>
        tablesOf(list, pagesOf(list), budget).then(
          (tables) => ({ list, tables, confirmedAt }),
          (error: Error) => {
            budget.release(list.parts);
            return { list, error, confirmedAt };
          },
        );

      // List the namespaces first. A param counts as absent only if it was looked for after its namespace existed.
      const [first, ...laterLists] = lists;
      if (first?.parts[0]?.subject.kind !== 'namespaces') return Promise.all(lists.map(read));
      return [await read(first), ...(await Promise.all(laterLists.map(read)))];
    },
  };
}

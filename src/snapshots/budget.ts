/**
 * Keeps the tables of a snapshot within its size limits. The largest namespace is left out first, so that a limit hits
 * whoever exceeds it.
 *
 * Nothing is dropped silently: the table notes the namespace in `leftOut`, the snapshot names it, and a review that
 * needs those objects gets a `too-large` error. A "part" is the entry of the scope that a table serves (`lists.ts`).
 */
import { SNAPSHOT_LIMITS } from '#cluster-client';
import type { ListPart } from './lists.ts';
import type { ObjectTable } from './table.ts';

/** A group that all requests can read is dropped last, unless it takes this share of the limit or more. */
const MAX_SPARED_SHARE = 1 / 4;

/** A limit in bytes of JSON, shared by all tables that are being filled or kept. */
export class Budget {
  readonly maxBytes: number;
  readonly #tables = new Map<ListPart, ObjectTable>();

  constructor(maxBytes: number) {
    this.maxBytes = maxBytes;
  }

  /** Counts these tables against the limit. Each takes the place of any earlier table of the same part. */
  count(tables: readonly ObjectTable[]): void {
    for (const table of tables) this.#tables.set(table.part, table);
  }

  /** Stops counting the tables of these parts against the limit. */
  release(parts: readonly ListPart[]): void {
    for (const part of parts) this.#tables.delete(part);
  }

  /** Leaves out namespaces until the look-ups fit their own limit, and all tables together fit `maxBytes`. */
  enforce(): void {
    const tables = [...this.#tables.values()];
    // `length` is the limit on the JSON of all look-ups together.
    shrinkTo(tables.filter(isOfLookup), SNAPSHOT_LIMITS.length);
    shrinkTo(tables, this.maxBytes);
  }
}

export function isOfLookup({ part }: ObjectTable): boolean {
  return part.subject.kind === 'lookup';
}

export function tableBytes(tables: readonly ObjectTable[]): number {
  return tables.reduce((sum, { bytes }) => sum + bytes, 0);
}

/**
 * Shrinks the tables in place until together they have at most `maxBytes` of JSON.
 *
 * It drops one group at a time, the largest first. A group is the objects of one namespace in one table. Groups that
 * all requests can read go last, unless they take `MAX_SPARED_SHARE` of the limit or more.
 */
export function shrinkTo(tables: readonly ObjectTable[], maxBytes: number): void {
  let excess = tableBytes(tables) - maxBytes;
  if (excess <= 0) return;

  // In a cluster of thousands of small namespaces, the ClusterRoles are the largest group, but are not to blame. A
  // spared group gets a negative rank, which sorts it after all others.
  const groups = tables.flatMap((table) =>
    table.sizes().map(({ namespace, bytes }) => {
      const isSpared = isReadByAll(table, namespace) && bytes < maxBytes * MAX_SPARED_SHARE;
      return { table, namespace, bytes, rank: isSpared ? bytes - maxBytes : bytes };
    }),
  );

  for (const { table, namespace, bytes } of groups.sort((a, b) => b.rank - a.rank)) {
    table.leaveOut(namespace);
    excess -= bytes;
    if (excess <= 0) return;
  }
}

/** Whether requests of any namespace can read this group: it has no namespace, or one that a policy names. */
function isReadByAll({ part: { subject } }: ObjectTable, namespace: string): boolean {
  if (subject.kind === 'params') return namespace === '' || subject.param.namespace !== undefined;
  if (subject.kind === 'lookup') return namespace === '' || subject.lookup.namespace !== undefined;
  return namespace === '';
}

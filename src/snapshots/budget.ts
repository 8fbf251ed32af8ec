/** Keeps the tables of a snapshot within its limits. A limit hits whoever exceeds it, so the largest namespace goes first. */
import { SNAPSHOT_LIMITS } from '#cluster-client';
import type { Part } from './lists.ts';
import type { ObjectTable } from './table.ts';

/** The tables that are being filled, or kept. Of each part only the newest counts. */
export class Budget {
  readonly maxBytes: number;
  readonly #tables = new Map<Part, ObjectTable>();

  constructor(maxBytes: number) {
    this.maxBytes = maxBytes;
  }

  count(tables: readonly ObjectTable[]): void {
    for (const table of tables) this.#tables.set(table.part, table);
  }

  release(parts: readonly Part[]): void {
    for (const part of parts) this.#tables.delete(part);
  }

  enforce(): void {
    const tables = [...this.#tables.values()];
    shrinkTo(tables.filter(isOfLookup), SNAPSHOT_LIMITS.length);
    shrinkTo(tables, this.maxBytes);
  }
}

export function isOfLookup({ part }: ObjectTable): boolean {
  return part.subject.kind === 'lookup';
}

export function bytesOf(tables: readonly ObjectTable[]): number {
  return tables.reduce((sum, { bytes }) => sum + bytes, 0);
}

/** Leaves out the objects of one namespace in one table, again and again, until the rest has at most `maxBytes`. */
export function shrinkTo(tables: readonly ObjectTable[], maxBytes: number): void {
  let excess = bytesOf(tables) - maxBytes;
  if (excess <= 0) return;

  // In a cluster of thousands of small namespaces, the ClusterRoles are the largest group. They are not to blame, though.
  const groups = tables.flatMap((table) =>
    table.sizes().map(({ namespace, bytes }) => {
      const isSpared = isReadByAll(table, namespace) && bytes < maxBytes / 4;
      return { table, namespace, bytes, rank: isSpared ? bytes - maxBytes : bytes };
    }),
  );

  for (const { table, namespace, bytes } of groups.sort((a, b) => b.rank - a.rank)) {
    table.leaveOut(namespace);
    excess -= bytes;
    if (excess <= 0) return;
  }
}

/** Requests of all namespaces can read objects without a namespace, and those of a namespace that a policy names. */
function isReadByAll({ part: { subject } }: ObjectTable, namespace: string): boolean {
  if (subject.kind === 'params') return namespace === '' || subject.param.namespace !== undefined;
  if (subject.kind === 'lookup') return namespace === '' || subject.lookup.namespace !== undefined;
  return namespace === '';
}

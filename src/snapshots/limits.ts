/** The limits of a stored snapshot, and how near it is to them. */
import { SNAPSHOT_LIMITS } from '#cluster-client';
import { groupBy } from '#engine/values';
import type { SnapshotUsage } from '#runtime/facts';
import { isOfLookup, tableBytes } from './budget.ts';
import type { ObjectTable } from './table.ts';

export interface SnapshotLimits {
  /** Bytes of JSON that the writer may hold. */
  readonly held: number;
  /** Bytes of JSON that the function reads. */
  readonly read: number;
  /** Bytes of gzip. */
  readonly packed: number;
}

/** From this share of a limit on, the snapshot says so, and `doctor` and the plan warn. */
const NOTICE_PERCENT = 70;

/**
 * Says which limit the snapshot is nearest to, how near in percent, and which source takes the most of it. Returns
 * `undefined` below `NOTICE_PERCENT` of every limit. `packedBytes` is the size of the tables in gzip.
 *
 * The snapshot stores `limit` as text. It completes "its snapshot takes 80 % of …".
 */
export function usageOf(
  tables: readonly ObjectTable[],
  packedBytes: number,
  limits: SnapshotLimits,
): SnapshotUsage | undefined {
  const lookups = tables.filter(isOfLookup);
  const rows = [
    {
      of: tables,
      share: tableBytes(tables) / limits.read,
      limit: `the ${sizeText(limits.read)} that the function reads`,
    },
    {
      of: tables,
      share: packedBytes / limits.packed,
      limit: `the ${sizeText(limits.packed)} that it may have in gzip`,
    },
    {
      of: tables,
      share: tableBytes(tables) / limits.held,
      limit: `the ${sizeText(limits.held)} that fit into its sender's \`pod.resources.limits.memory\``,
    },
    {
      of: lookups,
      share: tableBytes(lookups) / SNAPSHOT_LIMITS.length,
      limit: `the ${sizeText(SNAPSHOT_LIMITS.length)} for all look-ups`,
    },
  ];

  const nearest = rows.reduce((most, row) => (row.share > most.share ? row : most));
  const percent = Math.floor(nearest.share * 100);
  return percent < NOTICE_PERCENT
    ? undefined
    : { percent, limit: nearest.limit, largestSource: largestSourceOf(nearest.of) };
}

function largestSourceOf(tables: readonly ObjectTable[]): string {
  const sizes = [...groupBy(tables, ({ part }) => part.source)].map(([name, all]) => ({
    name,
    bytes: tableBytes(all),
  }));
  return sizes.sort((a, b) => b.bytes - a.bytes)[0]?.name ?? '';
}

function sizeText(bytes: number): string {
  return bytes % 1e6 === 0 ? `${bytes / 1e6} MB` : `${Math.round(bytes / 2 ** 20)} MiB`;
}

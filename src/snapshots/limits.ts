/**
 * Says how near a snapshot is to its size limits, so that users are warned in time. It enforces none of them:
 * `budget.ts` and `pack.ts` do.
 */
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
      tables,
      share: tableBytes(tables) / limits.read,
      limit: `the ${sizeText(limits.read)} that the function reads`,
    },
    {
      tables,
      share: packedBytes / limits.packed,
      limit: `the ${sizeText(limits.packed)} that it may have in gzip`,
    },
    {
      tables,
      share: tableBytes(tables) / limits.held,
      limit: `the ${sizeText(limits.held)} that fit into its sender's \`pod.resources.limits.memory\``,
    },
    {
      tables: lookups,
      share: tableBytes(lookups) / SNAPSHOT_LIMITS.length,
      limit: `the ${sizeText(SNAPSHOT_LIMITS.length)} for all look-ups`,
    },
  ];

  const nearest = rows.reduce((most, row) => (row.share > most.share ? row : most));
  const percent = Math.floor(nearest.share * 100);
  return percent < NOTICE_PERCENT
    ? undefined
    : { percent, limit: nearest.limit, largestSource: largestSourceOf(nearest.tables) };
}

function largestSourceOf(tables: readonly ObjectTable[]): string {
  const sizes = [...groupBy(tables, ({ part }) => part.source)].map(([name, ofSource]) => ({
    name,
    bytes: tableBytes(ofSource),
  }));
  return sizes.sort((a, b) => b.bytes - a.bytes)[0]?.name ?? '';
}

/** Formats a limit in the unit in which it is defined: `12 MB` for whole millions, and otherwise as in `64 MiB`. */
function sizeText(bytes: number): string {
  return bytes % 1e6 === 0 ? `${bytes / 1e6} MB` : `${Math.round(bytes / 2 ** 20)} MiB`;
}

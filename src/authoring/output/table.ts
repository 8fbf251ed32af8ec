import { ageInUnit } from '#engine/values';
import { oneLine } from './escape.ts';
import { COLUMNS } from './layout.ts';

/** The last column keeps so many characters, however wide the others are. */
const LEAST_WIDTH = 30;

/** Lines of a table whose columns are as wide as their content. The last column is cut where a line has `columns` characters. */
export function table(cells: readonly (readonly string[])[], columns: number = COLUMNS): string {
  const rows = cells.map((row) => row.map(oneLine));
  const widths = (rows[0] ?? []).map((_, column) => Math.max(...rows.map((row) => (row[column] ?? '').length)));
  const limit = Math.max(
    columns,
    widths.slice(0, -1).reduce((sum, width) => sum + width + 2, LEAST_WIDTH),
  );
  return rows
    .map((row) => {
      const line = row
        .map((cell, column) => (column === row.length - 1 ? cell : cell.padEnd(widths[column] ?? 0)))
        .join('  ');
      return `${line.length > limit ? `${line.slice(0, limit - 1)}…` : line.trimEnd()}\n`;
    })
    .join('');
}

/** How long ago a time was: `12 s`, `5 min`, `3 h`, `8 days`. */
export function age(time: string | undefined, now: number): string {
  const { count, unit } = ageInUnit(now - Date.parse(time ?? ''));
  return Number.isNaN(count) ? '-' : `${Math.floor(count)} ${unit.short}`;
}

/** The beginning of a digest, enough to tell bundles apart. */
export function shortDigest(digest: string): string {
  return digest.slice(0, 'sha256-'.length + 12);
}

/** Formats a time in RFC 3339 for people: `2027-01-13 00:00 UTC`. */
export function minuteInUtc(time: string): string {
  return `${new Date(time).toISOString().slice(0, 16).replace('T', ' ')} UTC`;
}

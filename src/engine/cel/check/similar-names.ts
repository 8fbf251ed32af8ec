/** The names that cel-go suggests for an undeclared one (cel-go: common/env/catalog.go). */
import { utf8Length } from '#engine/values';
import { MACRO_NAMES } from '../syntax/macros.ts';
import type { Env } from './env.ts';

/** What cel-go knows besides the names of an environment: its standard types, and operators that it no longer declares. */
const STANDARD_NAMES: readonly string[] = [
  ...['bool', 'bytes', 'double', 'int', 'list', 'map', 'null_type', 'string', 'type', 'uint'],
  ...['google.protobuf.Duration', 'google.protobuf.Timestamp'],
  ...['in', '_in_', '__not_strictly_false__', '_?._'],
];

/**
 * Finds at most two known names: those with the fewest edits from `name`, or else those that begin with it. A name with
 * a dot is only compared with others that have one. For a known name, the result is that name.
 */
export function similarNames(name: string, { variables, functions, unlisted }: Env): readonly string[] {
  const listed = [...functions.keys()].filter((known) => !unlisted.has(known));
  const all = new Set([...variables.keys(), ...listed, ...STANDARD_NAMES, ...MACRO_NAMES]);
  if (all.has(name)) return [name];

  const candidates = [...all].filter((known) => known.includes('.') === name.includes('.'));
  const distances = candidates.map((known) => editDistance(name, known));
  const least = Math.min(...distances);
  const found =
    least <= mostEdits(utf8Length(name))
      ? candidates.filter((_, index) => distances[index] === least)
      : candidates.filter((known) => name.length >= 2 && known.startsWith(name));

  return found.sort((a, b) => a.length - b.length || (a < b ? -1 : 1)).slice(0, 2);
}

function mostEdits(length: number): number {
  if (length <= 3) return 1;
  return length <= 8 ? 2 : Math.floor(length / 3);
}

/** From this length on, cel-go does not compare a name with one that is a third shorter. */
const LONG_NAME = 16;

/**
 * The number of insertions, deletions, replacements and swaps of neighbours between two names. Like cel-go, it gives up
 * once a beginning of `a` is further away than a third of the longer name, and takes the difference of the lengths if
 * that is large.
 */
function editDistance(a: string, b: string): number {
  const [longer, shorter] = [Math.max(a.length, b.length), Math.min(a.length, b.length)];
  if (longer >= LONG_NAME && longer * 2 >= shorter * 3) return longer - shorter;

  // Each row has the distances from a beginning of `a` to each beginning of `b`.
  const rows = [Array.from({ length: b.length + 1 }, (_, column) => column)];
  const at = (row: number, column: number): number => rows[row]?.[column] ?? Infinity;
  for (let row = 1; row <= a.length; row++) {
    const distances = [row];
    rows.push(distances);
    for (let column = 1; column <= b.length; column++) {
      const isSwap = a[row - 1] === b[column - 2] && a[row - 2] === b[column - 1];
      const replaced = at(row - 1, column - 1) + (a[row - 1] === b[column - 1] ? 0 : 1);
      const swapped = isSwap ? at(row - 2, column - 2) + 1 : Infinity;
      distances.push(Math.min(at(row - 1, column) + 1, at(row, column - 1) + 1, replaced, swapped));
    }
    if (Math.min(...distances) > Math.floor(longer / 3)) return Infinity;
  }
  return at(a.length, b.length);
}

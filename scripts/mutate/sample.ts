/** Draws random lines to mutate. */
import { createHash } from 'node:crypto';
import type { Lines } from './targets.ts';

/** Returns how many mutants lie within each line of a file. A line without any is absent. */
export type CountMutants = (file: string) => Promise<ReadonlyMap<number, number>>;

/**
 * Draws lines until they have `count` mutants, or none is left. The same seed and sources give the same lines.
 * Only the files of drawn lines are parsed, so a small sample of all sources is quick.
 */
export async function drawSample(
  candidates: readonly Lines[],
  { count, seed }: { readonly count: number; readonly seed: number },
  countMutants: CountMutants,
): Promise<Lines[]> {
  const countsByFile = new Map<string, ReadonlyMap<number, number>>();
  const drawn: Lines[] = [];
  let mutants = 0;

  for (const line of shuffledLines(candidates, seed)) {
    if (mutants >= count) break;

    const counts = countsByFile.get(line.file) ?? (await countMutants(line.file));
    countsByFile.set(line.file, counts);

    const inLine = counts.get(line.from);
    if (inLine === undefined) continue;
    drawn.push(line);
    mutants += inLine;
  }
  return drawn;
}

/** Each single line of the ranges, once, in the order of a hash of its place and the seed. */
function shuffledLines(ranges: readonly Lines[], seed: number): Lines[] {
  const byHash = new Map<string, Lines>();
  for (const { file, from, to } of ranges)
    for (let line = from; line <= to; line++)
      byHash.set(createHash('sha256').update(`${seed} ${file}:${line}`).digest('hex'), { file, from: line, to: line });

  return [...byHash].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, line]) => line);
}

/** The lines that differ between two texts, each with some of the lines around it. */

export interface DiffLine {
  readonly kind: 'added' | 'removed' | 'same' | 'gap';
  readonly text: string;
}

/** So many lines around a change are shown. */
const CONTEXT = 3;
/** Longer texts are compared without looking for common lines in their middle. */
const MAX_CELLS = 4_000_000;

/** Compares two texts line by line. Empty when they are equal. */
export function diffLines(before: string, after: string): readonly DiffLine[] {
  if (before === after) return [];
  const [old, now] = [before.split('\n'), after.split('\n')];
  let head = 0;
  while (head < old.length && head < now.length && old[head] === now[head]) head++;
  let tail = 0;
  while (tail < old.length - head && tail < now.length - head && old.at(-1 - tail) === now.at(-1 - tail)) tail++;
  const lines: DiffLine[] = [
    ...old.slice(0, head).map(same),
    ...middle(old.slice(head, old.length - tail), now.slice(head, now.length - tail)),
    ...old.slice(old.length - tail).map(same),
  ];
  return withoutDistant(lines);
}

const same = (text: string): DiffLine => ({ kind: 'same', text });
const added = (text: string): DiffLine => ({ kind: 'added', text });
const removed = (text: string): DiffLine => ({ kind: 'removed', text });

/** By the longest common subsequence. */
function middle(old: readonly string[], now: readonly string[]): readonly DiffLine[] {
  const width = now.length + 1;
  if ((old.length + 1) * width > MAX_CELLS) return [...old.map(removed), ...now.map(added)];
  const common = new Uint32Array((old.length + 1) * width);
  const at = (i: number, j: number): number => common[i * width + j] ?? 0;
  for (let i = old.length - 1; i >= 0; i--) {
    for (let j = now.length - 1; j >= 0; j--) {
      common[i * width + j] = old[i] === now[j] ? at(i + 1, j + 1) + 1 : Math.max(at(i + 1, j), at(i, j + 1));
    }
  }
  const lines: DiffLine[] = [];
  let [i, j] = [0, 0];
  while (i < old.length || j < now.length) {
    const [left, right] = [old[i], now[j]];
    if (left !== undefined && left === right) {
      lines.push(same(left));
      i++;
      j++;
    } else if (left !== undefined && (right === undefined || at(i + 1, j) >= at(i, j + 1))) {
      lines.push(removed(left));
      i++;
    } else if (right !== undefined) {
      lines.push(added(right));
      j++;
    }
  }
  return lines;
}

/** Replaces equal lines that are far from any change by a gap. */
function withoutDistant(lines: readonly DiffLine[]): readonly DiffLine[] {
  const changed = lines.map(({ kind }) => kind !== 'same');
  const isNear = (index: number): boolean =>
    changed.slice(Math.max(0, index - CONTEXT), index + CONTEXT + 1).includes(true);
  const shown: DiffLine[] = [];
  for (const [index, line] of lines.entries()) {
    if (isNear(index)) shown.push(line);
    else if (shown.at(-1)?.kind !== 'gap' && shown.length > 0) shown.push({ kind: 'gap', text: '' });
  }
  return shown.at(-1)?.kind === 'gap' ? shown.slice(0, -1) : shown;
}

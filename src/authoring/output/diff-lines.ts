/** The lines that differ between two texts, each with some of the lines around it. */
import { structuredPatch } from 'diff';

export interface DiffLine {
  readonly kind: 'added' | 'removed' | 'same' | 'gap';
  readonly text: string;
}

/** So many lines around a change are shown. */
const CONTEXT = 3;
/** With more changed lines than this, the search for common lines would take seconds. */
const MAX_EDITS = 2_000;

/** By the first character of a line in a patch. */
const KINDS: Readonly<Record<string, DiffLine['kind']>> = { '+': 'added', '-': 'removed', ' ': 'same' };
const GAP: DiffLine = { kind: 'gap', text: '' };

/** Compares two texts line by line. Empty when they are equal. Texts that differ too much are shown whole. */
export function diffLines(before: string, after: string): readonly DiffLine[] {
  const options = { context: CONTEXT, maxEditLength: MAX_EDITS };
  // Without a final line break, the patch would have a remark on that.
  const patch = structuredPatch('', '', `${before}\n`, `${after}\n`, undefined, undefined, options);
  if (!patch) return [...linesOf(before, 'removed'), ...linesOf(after, 'added')];

  const hunks = patch.hunks.map(({ lines }) => lines.map(readPatchLine));
  return hunks.flatMap((lines, index) => (index === 0 ? lines : [GAP, ...lines]));
}

function readPatchLine(line: string): DiffLine {
  return { kind: KINDS[line.charAt(0)] ?? 'same', text: line.slice(1) };
}

function linesOf(whole: string, kind: DiffLine['kind']): readonly DiffLine[] {
  return whole.split('\n').map((text) => ({ kind, text }));
}

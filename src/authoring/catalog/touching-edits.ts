/**
 * Git sees a conflict if two edits only touch. In a policy that is the usual case: a team adds a namespace to the last
 * match condition, and a release adds the next condition. This resolves the conflicts in which no line has two edits.
 */
import { diffArrays } from 'diff';

/** A conflict of `git merge-file --diff3`: the team's lines, the old ones, and the new ones. */
const CONFLICT = /^<{7} .*\n([\s\S]*?)^\|{7} .*\n([\s\S]*?)^={7}\n([\s\S]*?)^>{7} .*\n/gm;

/** Lines that begin so stand by themselves: a list item, a comment or a paragraph. */
const START_OF_ITEM = /^\s*(?:- |#|$)/;

/** A field whose value is in its line. */
const FIELD = /^ *\w+: [^>|]/;

/** Replaces the old lines from `start` up to, but without, `end`. */
interface Edit {
  readonly start: number;
  readonly end: number;
  readonly lines: readonly string[];
}

/** The text of a merge without its markers; `undefined` if a real conflict remains. */
export function withTouchingEdits(marked: string): string | undefined {
  let isResolved = true;
  const text = marked.replace(CONFLICT, (_, yours: string, old: string, theirs: string) => {
    const merged = bothEdits(linesOf(old), linesOf(yours), linesOf(theirs));
    isResolved &&= merged !== undefined;
    return merged ?? '';
  });
  return isResolved ? text : undefined;
}

function bothEdits(old: string[], yours: string[], theirs: string[]): string | undefined {
  const shipped = editsOf(old, theirs);
  const own = editsOf(old, yours).filter((edit) => !shipped.some((other) => isAnticipated(edit, other)));
  if (own.some((one) => shipped.some((other) => collide(one, other)))) return undefined;

  // Of two insertions in one place, the team's comes first.
  const edits = [...own, ...shipped].sort((a, b) => a.start - b.start || a.end - b.end);
  const lines = [...old];
  for (const { start, end, lines: added } of edits.reverse()) lines.splice(start, end - start, ...added);
  return lines.join('');
}

/** Whether the team has only inserted fields, such as `reason: Forbidden`, that the release writes in the same place. */
function isAnticipated(own: Edit, shipped: Edit): boolean {
  const isInside = own.start === own.end && shipped.start <= own.start && own.start <= shipped.end;
  const plain = (line: string): string => line.replace(/ #.*|["']/g, '').trimEnd();
  return isInside && own.lines.every((line) => FIELD.test(line) && shipped.lines.map(plain).includes(plain(line)));
}

function collide(a: Edit, b: Edit): boolean {
  const areInsertions = a.start === a.end && b.start === b.end;
  if (!areInsertions) return a.start < b.end && b.start < a.end;
  if (a.start !== b.start) return false;

  // A team that has taken the new lines by hand must not get them twice.
  const isRepeated = a.lines.join('').includes(b.lines.join(''));
  return isRepeated || ![a, b].every(({ lines: [first = ''] }) => START_OF_ITEM.test(first));
}

function editsOf(old: string[], edited: string[]): readonly Edit[] {
  const edits: Edit[] = [];
  let position = 0;
  let isInEdit = false;

  for (const { added, removed, value } of diffArrays(old, edited)) {
    const next = position + (added ? 0 : value.length);
    if (added || removed) {
      const { start = position, lines = [] } = (isInEdit && edits.pop()) || {};
      edits.push({ start, end: next, lines: added ? [...lines, ...value] : lines });
    }
    isInEdit = added || removed;
    position = next;
  }
  return edits;
}

function linesOf(text: string): string[] {
  return text.match(/.*\n/g) ?? [];
}

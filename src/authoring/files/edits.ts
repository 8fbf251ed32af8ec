/** Replaces parts of a text. Everything around them, comments and format, stays as it is. */

export interface TextChange {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

/** The text with changes that do not overlap. */
export function applyChanges(text: string, changes: readonly TextChange[]): string {
  const fromEnd = changes.toSorted((a, b) => b.start - a.start);
  return fromEnd.reduce(
    (before, { start, end, text: part }) => before.slice(0, start) + part + before.slice(end),
    text,
  );
}

export function changesOverlap(a: Omit<TextChange, 'text'>, b: Omit<TextChange, 'text'>): boolean {
  return a.start <= b.end && b.start <= a.end;
}

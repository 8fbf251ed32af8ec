/** A text with its place: a CEL expression knows where it is in its YAML file. */
export interface Source {
  /** The name that diagnostics show: the file name, or `-` for standard input. */
  readonly name: string;
  readonly text: string;
  /** The text that contains this one; `offset` converts an offset in this text to one in the parent. */
  readonly parent?: { readonly source: Source; readonly offset: (offset: number) => number };
}

/** A range of UTF-16 offsets in a source; `end` is exclusive. */
export interface Span {
  readonly source: Source;
  readonly start: number;
  readonly end: number;
}

export interface Position {
  /** From 1. */
  readonly line: number;
  /** From 1, in code points. */
  readonly column: number;
  /** The text of the line, without its line break. */
  readonly text: string;
}

/** The span of a range, or of a single offset. */
export function spanAt(source: Source, start: number, end: number = start): Span {
  return { source, start, end };
}

/** The offsets at which the lines of a source begin. Files can have many places that somebody asks for. */
const lineStarts = new WeakMap<Source, readonly number[]>();

function lineStartsOf(source: Source): readonly number[] {
  const known = lineStarts.get(source);
  if (known) return known;
  const starts = [0];
  for (let end = source.text.indexOf('\n'); end >= 0; end = source.text.indexOf('\n', end + 1)) starts.push(end + 1);
  lineStarts.set(source, starts);
  return starts;
}

/** The line of an offset in the outermost source, from 1. */
export function lineOf(source: Source, offset: number): number {
  if (source.parent) return lineOf(source.parent.source, source.parent.offset(offset));
  const starts = lineStartsOf(source);
  let [low, high] = [0, starts.length];
  while (high - low > 1) {
    const middle = (low + high) >> 1;
    if ((starts[middle] ?? 0) <= offset) low = middle;
    else high = middle;
  }
  return low + 1;
}

/** The place of an offset in the outermost source. */
export function position(source: Source, offset: number): Position {
  if (source.parent) return position(source.parent.source, source.parent.offset(offset));
  const bounded = Math.max(0, Math.min(offset, source.text.length));
  const line = lineOf(source, bounded);
  const lineStart = lineStartsOf(source)[line - 1] ?? 0;
  const lineEnd = source.text.indexOf('\n', bounded);
  const text = source.text.slice(lineStart, lineEnd < 0 ? undefined : lineEnd);
  return { line, column: [...source.text.slice(lineStart, bounded)].length + 1, text };
}

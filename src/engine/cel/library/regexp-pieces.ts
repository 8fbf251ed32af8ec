/** Takes patterns apart, as far as it matters for rewriting them and for their size. */

export interface PatternPiece {
  /**
   * The piece's source, such as `a`, `\n`, `\p{Lu}`, `(`, `(?P<name>`, `{2,5}`; the start of a class (`[`, `[^`, `[^]`)
   * and each part of it; quoted text with its `\Q` and without its `\E`.
   */
  readonly text: string;
  /** Whether it is inside of a class, which ends with the piece `]`. */
  readonly inClass: boolean;
}

const ESCAPE = String.raw`\\[pP](?:\{[^}]{0,99}\}|[^{])|\\x\{[^}]{0,9}\}|\\?[^]`;
const OUTSIDE = new RegExp(
  String.raw`\\Q[^]*?(?=\\E|$)|\[\^?\]?|\(\?P?<[0-9A-Za-z_]+>|\{\d{1,4}(?:,\d{0,4})?\}|${ESCAPE}`,
  'y',
);
const INSIDE = new RegExp(String.raw`\[:\^?[a-z]*:\]|${ESCAPE}`, 'y');

export function* patternPieces(pattern: string): Generator<PatternPiece> {
  let inClass = false;
  for (let position = 0; position < pattern.length; ) {
    const next: RegExp = inClass ? INSIDE : OUTSIDE;
    next.lastIndex = position;
    const text: string = next.exec(pattern)?.[0] ?? '';
    position += text.length;
    yield { text, inClass };
    inClass = inClass ? text !== ']' : text.startsWith('[');
  }
}

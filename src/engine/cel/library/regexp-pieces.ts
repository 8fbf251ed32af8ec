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

// The bounds are beyond any valid piece. They keep a brace without an end from being searched for through the whole pattern.

/** `\pL` or `\p{Greek}`. */
const UNICODE_CLASS = String.raw`\\[pP](?:\{[^}]{0,99}\}|[^{])`;
/** `\x{10FFFF}`. */
const HEX_ESCAPE = String.raw`\\x\{[^}]{0,9}\}`;
/** `a` or `\n`. It matches anywhere, so it comes last. */
const ANY_CHARACTER = String.raw`\\?[^]`;
/** `\Qa.b`, up to its `\E` or to the end. */
const QUOTED_TEXT = String.raw`\\Q[^]*?(?=\\E|$)`;
/** `[` or `[^`, and a `]` just after that, which does not end the class. */
const CLASS_START = String.raw`\[\^?\]?`;
/** `(?P<name>` or `(?<name>`. */
const NAMED_GROUP_START = String.raw`\(\?P?<[0-9A-Za-z_]+>`;
/** `{2}`, `{2,}` or `{2,5}`. */
const REPETITION = String.raw`\{\d{1,4}(?:,\d{0,4})?\}`;
/** `[:alpha:]` or `[:^alpha:]`. */
const ASCII_CLASS = String.raw`\[:\^?[a-z]*:\]`;

const ANYWHERE = [UNICODE_CLASS, HEX_ESCAPE, ANY_CHARACTER];
const OUTSIDE = new RegExp([QUOTED_TEXT, CLASS_START, NAMED_GROUP_START, REPETITION, ...ANYWHERE].join('|'), 'y');
const INSIDE = new RegExp([ASCII_CLASS, ...ANYWHERE].join('|'), 'y');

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

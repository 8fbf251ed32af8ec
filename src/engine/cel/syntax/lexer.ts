/** Splits an expression into tokens. */
import { groupBy } from '#engine/values';
import type { Issue } from '../issues.ts';
import { TOKEN_KINDS, type Token, type TokenKind } from './tokens.ts';

/** By their first character, and the longest first, so that `<=` is not read as `<`. */
const OPERATORS = groupBy<TokenKind>(
  TOKEN_KINDS.filter((kind) => !/\w/.test(kind)).sort((a, b) => b.length - a.length),
  (kind) => kind.charAt(0),
);

const KEYWORDS: readonly TokenKind[] = ['in', 'true', 'false', 'null'];

const SPACE = /[\t \r\n\f]+|\/\/[^\n]*/y;
const IDENTIFIER = /[A-Za-z_][A-Za-z0-9_]*/y;
const ESCAPED_IDENTIFIER = /`[A-Za-z0-9_./\- ]+`/y;
const UNCLOSED_IDENTIFIER = /`[A-Za-z0-9_./\- ]*/y;
const FLOAT = /[0-9]+\.[0-9]+(?:[eE][+-]?[0-9]+)?|[0-9]+[eE][+-]?[0-9]+|\.[0-9]+(?:[eE][+-]?[0-9]+)?/y;
const INTEGER = /(?:0x[0-9a-fA-F]+|[0-9]+)([uU]?)/y;
const STRING_START = /([bB]?[rR]?)("""|'''|"|')/y;
const ESCAPE = /\\(?:[abfnrtv"'\\?`]|[xX][0-9a-fA-F]{2}|u[0-9a-fA-F]{4}|U[0-9a-fA-F]{8}|[0-3][0-7]{2})/y;

/** Text that is no token. `badAt` is the offset of the first character that cannot belong to one. */
interface BadText {
  readonly badAt: number;
}

/** Returns the tokens of an expression, `EOF` last. Text that is not a token is reported and skipped. */
export function tokenize(source: string, issues: Issue[]): Token[] {
  const tokens: Token[] = [];
  let at = 0;
  while (at < source.length) {
    const space = matchAt(SPACE, source, at);
    if (space) {
      at += space[0].length;
      continue;
    }
    const token = readToken(source, at);
    if ('badAt' in token) {
      const { badAt } = token;
      const text = source.slice(at, badAt + 1);
      issues.push({ offset: at, code: 'unrecognized-text', text });
      at = badAt + ((source.codePointAt(badAt) ?? 0) > 0xffff ? 2 : 1);
      continue;
    }
    tokens.push(token);
    at += token.text.length;
  }
  tokens.push({ kind: 'EOF', text: '<EOF>', start: source.length });
  return tokens;
}

function readToken(source: string, at: number): Token | BadText {
  const operator = OPERATORS.get(source.charAt(at))?.find((candidate) => source.startsWith(candidate, at));
  // A dot can begin a number, as in `.5`.
  if (operator && (operator !== '.' || !matchAt(FLOAT, source, at)))
    return { kind: operator, text: operator, start: at };
  const string = readString(source, at);
  if (string !== undefined) return string;
  const word = matchAt(IDENTIFIER, source, at)?.[0];
  if (word !== undefined)
    return { kind: KEYWORDS.find((keyword) => keyword === word) ?? 'IDENTIFIER', text: word, start: at };
  const float = matchAt(FLOAT, source, at)?.[0];
  if (float !== undefined) return { kind: 'NUM_FLOAT', text: float, start: at };
  const integer = matchAt(INTEGER, source, at);
  if (integer) return { kind: integer[1] ? 'NUM_UINT' : 'NUM_INT', text: integer[0], start: at };
  const escaped = matchAt(ESCAPED_IDENTIFIER, source, at)?.[0];
  if (escaped !== undefined) return { kind: 'ESC_IDENTIFIER', text: escaped, start: at };
  const unclosed = matchAt(UNCLOSED_IDENTIFIER, source, at)?.[0];
  if (unclosed !== undefined) return { badAt: Math.min(at + unclosed.length, source.length - 1) };
  const first = source[at];
  return { badAt: (first === '&' || first === '|' || first === '=') && at + 1 < source.length ? at + 1 : at };
}

/** Reads a string or bytes. `undefined` if none begins here: the `r` of a broken `r'a` is then an identifier. */
function readString(source: string, at: number): Token | BadText | undefined {
  const start = matchAt(STRING_START, source, at);
  if (!start) return undefined;
  const [opening, prefix = '', quote = ''] = start;
  const raw = /[rR]/.test(prefix);
  const kind: TokenKind = /[bB]/.test(prefix) ? 'BYTES' : 'STRING';
  let index = at + opening.length;
  while (index < source.length) {
    if (source.startsWith(quote, index)) {
      return { kind, text: source.slice(at, index + quote.length), start: at };
    }
    const char = source[index];
    if (quote.length === 1 && (char === '\n' || char === '\r')) break;
    if (char === '\\' && !raw) {
      const sequence = matchAt(ESCAPE, source, index);
      if (!sequence) {
        index += brokenEscape(source, index);
        break;
      }
      index += sequence[0].length;
    } else index += 1;
  }
  if (quote.length === 3) {
    // without a closing triple quote, its first two quotes are an empty string
    return { kind, text: source.slice(at, at + opening.length - 1), start: at };
  }
  return prefix === '' ? { badAt: index } : undefined;
}

/** The length of an invalid escape sequence, without the character that makes it invalid. */
function brokenEscape(source: string, at: number): number {
  const start = matchAt(/\\(?:[xXuU][0-9a-fA-F]*|[0-3][0-7]?|)/y, source, at);
  return start?.[0].length ?? 1;
}

function matchAt(pattern: RegExp, source: string, at: number): RegExpExecArray | null {
  pattern.lastIndex = at;
  return pattern.exec(source);
}

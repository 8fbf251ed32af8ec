/** The values of literal tokens. */
import { Double, double, encodeUtf8, MAX_INT64, MAX_UINT64, MIN_INT64, normalizeInt } from '#engine/values';
import type { Fault } from '../issues.ts';
import { Uint, type Value } from '../values/values.ts';
import type { Token } from './tokens.ts';

/** The value of a literal, or what is wrong with it. */
type Literal = { readonly value: Value } | { readonly fault: Fault };

/** The value of a literal's token; `undefined` when it is none. `negative`: a minus stands before the number. */
export function readLiteralToken(token: Token, negative: boolean): Literal | undefined {
  switch (token.kind) {
    case 'NUM_INT':
      return intLiteral(token.text, negative);
    case 'NUM_UINT':
      return uintLiteral(token.text);
    case 'NUM_FLOAT':
      return doubleLiteral(token.text, negative);
    case 'STRING':
      return stringLiteral(token.text);
    case 'BYTES':
      return bytesLiteral(token.text);
    case 'true':
      return { value: true };
    case 'false':
      return { value: false };
    case 'null':
      return { value: null };
    default:
      return undefined;
  }
}

/** An int literal. The sign is part of the value, so that the smallest int can be written. */
function intLiteral(text: string, negative: boolean): Literal {
  const magnitude = BigInt(text.startsWith('0x') ? text : text.replace(/^0+(?=\d)/, ''));
  const value = negative ? -magnitude : magnitude;
  if (value < MIN_INT64 || value > MAX_INT64) return outOfRange('int');
  return { value: normalizeInt(value) };
}

/** A uint literal, with its `u` or `U`. */
function uintLiteral(text: string): Literal {
  const digits = text.slice(0, -1);
  const value = BigInt(digits.startsWith('0x') ? digits : digits.replace(/^0+(?=\d)/, ''));
  return value > MAX_UINT64 ? outOfRange('uint') : { value: new Uint(value) };
}

/** A double literal. A value that is too large is an error; one that is too small is zero, with its sign. */
function doubleLiteral(text: string, negative: boolean): Literal {
  const magnitude = Number(text);
  if (!Number.isFinite(magnitude)) return outOfRange('double');
  const value = negative ? -magnitude : magnitude;
  return { value: Object.is(value, -0) ? new Double(-0) : double(value) };
}

function outOfRange(type: 'int' | 'uint' | 'double'): Literal {
  return { fault: { code: 'number-out-of-range', type } };
}

const SIMPLE_ESCAPES: ReadonlyMap<string, number> = new Map(
  Object.entries({
    a: 7,
    b: 8,
    f: 12,
    n: 10,
    r: 13,
    t: 9,
    v: 11,
    '\\': 92,
    "'": 39,
    '"': 34,
    '`': 96,
    '?': 63,
  }),
);

/**
 * The value of a string token: without prefix and quotes, with `\n` as its line breaks and with its escapes resolved.
 */
function stringLiteral(token: string): Literal {
  const { body, raw } = unquote(token);
  if (raw || !body.includes('\\')) return { value: body };
  let out = '';
  for (const part of escapes(body)) {
    if (part.escape === undefined) {
      out += part.text;
      continue;
    }
    const code = part.escape;
    if (code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff)) {
      return { fault: { code: 'invalid-code-point' } };
    }
    out += String.fromCodePoint(code);
  }
  return { value: out };
}

/** The value of a bytes token: text is UTF-8, `\x` and octal escapes are single bytes, `\u` and `\U` are errors. */
function bytesLiteral(token: string): Literal {
  const { body, raw } = unquote(token.slice(1));
  const out: number[] = [];
  for (const part of raw ? [{ text: body, escape: undefined, unicode: false }] : escapes(body)) {
    if (part.escape === undefined) for (const byte of encodeUtf8(part.text)) out.push(byte);
    else if (part.unicode) return { fault: { code: 'unicode-escape-in-bytes' } };
    else out.push(part.escape);
  }
  return { value: Uint8Array.from(out) };
}

function unquote(token: string): { body: string; raw: boolean } {
  const raw = token.startsWith('r') || token.startsWith('R');
  const quoted = raw ? token.slice(1) : token;
  const width = quoted.length >= 6 && (quoted.startsWith('"""') || quoted.startsWith("'''")) ? 3 : 1;
  return { body: quoted.slice(width, quoted.length - width).replace(/\r\n?/g, '\n'), raw };
}

interface Part {
  readonly text: string;
  readonly escape: number | undefined;
  readonly unicode: boolean;
}

function* escapes(body: string): Generator<Part> {
  let at = 0;
  while (at < body.length) {
    const next = body.indexOf('\\', at);
    if (next < 0) {
      yield { text: body.slice(at), escape: undefined, unicode: false };
      return;
    }
    if (next > at) yield { text: body.slice(at, next), escape: undefined, unicode: false };
    const kind = body[next + 1] ?? '';
    const simple = SIMPLE_ESCAPES.get(kind);
    const width = simple !== undefined ? 2 : (ESCAPE_WIDTH[kind] ?? 4);
    const digits = body.slice(next + (width === 4 && /[0-3]/.test(kind) ? 1 : 2), next + width);
    const code = simple ?? Number.parseInt(digits, /[0-3]/.test(kind) ? 8 : 16);
    yield { text: '', escape: code, unicode: kind === 'u' || kind === 'U' };
    at = next + width;
  }
}

const ESCAPE_WIDTH: Readonly<Record<string, number>> = { x: 4, X: 4, u: 6, U: 10 };

/** UTF-8 as Go counts, cuts and decodes it. `TextDecoder` replaces a wrong sequence as a whole, and Go each of its bytes. */

const ENCODER = new TextEncoder();

/** The bytes of a well-formed string. */
export function encodeUtf8(text: string): Uint8Array {
  return ENCODER.encode(text);
}

const BEYOND_ASCII = /[^\u0000-\u007f]/;

/** Length of a string in UTF-8 bytes. */
export function utf8Length(text: string): number {
  if (!BEYOND_ASCII.test(text)) return text.length;
  let bytes = 0;
  for (let index = 0; index < text.length; index++) {
    const width = widthOf(text.codePointAt(index) ?? 0);
    if (width === 4) index++;
    bytes += width;
  }
  return bytes;
}

/**
 * The first `limit` UTF-8 bytes of a string. Where the limit cuts a character, each byte that is left of it becomes
 * U+FFFD, as in Go's JSON encoder.
 */
export function cutUtf8(text: string, limit: number): string {
  let bytes = 0;
  let units = 0;
  for (const character of text) {
    const next = bytes + widthOf(character.codePointAt(0) ?? 0);
    if (next > limit) return text.slice(0, units) + '\ufffd'.repeat(limit - bytes);
    bytes = next;
    units += character.length;
  }
  return text;
}

/** Decodes bytes; `undefined` when they are not UTF-8. Overlong forms and surrogates are not. */
export function decodeUtf8(bytes: ArrayLike<number>): string | undefined {
  const { text, faults } = decode(bytes);
  return faults === 0 ? text : undefined;
}

/** Decodes bytes; each byte that is not UTF-8 becomes U+FFFD. */
export function decodeUtf8Lossy(bytes: ArrayLike<number>): string {
  return decode(bytes).text;
}

function decode(bytes: ArrayLike<number>): { readonly text: string; readonly faults: number } {
  const codes: number[] = [];
  let faults = 0;
  for (let index = 0; index < bytes.length; ) {
    const code = codePointAt(bytes, index);
    if (code < 0) faults += 1;
    codes.push(code < 0 ? 0xfffd : code);
    index += code < 0 ? 1 : widthOf(code);
  }
  return { text: textOfCodes(codes), faults };
}

/** The most arguments that are safe in one call. */
const CHUNK = 4_096;

/** The text of some code points. To add them one by one would take 30 times the memory, and to spread them 10 times as long. */
export function textOfCodes(codes: readonly number[] | Uint8Array): string {
  let text = '';
  for (let at = 0; at < codes.length; at += CHUNK) {
    text += Reflect.apply(String.fromCodePoint, String, codes.slice(at, at + CHUNK));
  }
  return text;
}

/** The code point that starts at an index, or -1. */
function codePointAt(bytes: ArrayLike<number>, index: number): number {
  const first = bytes[index] ?? 0;
  if (first < 0x80) return first;
  if (first < 0xc2 || first > 0xf4) return -1;
  const length = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
  let code = first & (0x7f >> length);
  for (let offset = 1; offset < length; offset++) {
    const next = bytes[index + offset] ?? 0;
    if ((next & 0xc0) !== 0x80) return -1;
    code = (code << 6) | (next & 0x3f);
  }
  if (length === 3 && (code < 0x800 || (code >= 0xd800 && code <= 0xdfff))) return -1;
  return length === 4 && (code < 0x10000 || code > 0x10ffff) ? -1 : code;
}

function widthOf(code: number): number {
  return code < 0x80 ? 1 : code < 0x800 ? 2 : code < 0x10000 ? 3 : 4;
}

/**
 * Standard base64 as Go reads it: padding required, line breaks ignored, left-over bits dropped.
 *
 * API server: encoding/base64 StdEncoding, through which every []byte field passes.
 */
import { textOfCodes } from './utf8.ts';

/** The canonical text, or the offset of the first wrong byte. */
export type Base64Result = { readonly text: string } | { readonly offset: number };

const ALPHABET = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';
/** The text without line breaks. Its length must be a multiple of 4. */
const VALID = /^[A-Za-z0-9+/]*={0,2}$/;

/** Reads a base64 text and writes it again. */
export function canonicalBase64(text: string): Base64Result {
  const digits = text.replace(/[\r\n]+/g, '');
  if (digits.length % 4 !== 0 || !VALID.test(digits)) return { offset: faultIn(text) };
  const end = digits.indexOf('=', digits.length - 2);
  if (end < 0) return { text: digits };
  const used = digits.length - end === 2 ? 0b110000 : 0b111100;
  const last = ALPHABET.charAt(ALPHABET.indexOf(digits.charAt(end - 1)) & used);
  return { text: digits.slice(0, end - 1) + last + digits.slice(end) };
}

/** The offset that Go reports for a text that is not base64. */
function faultIn(text: string): number {
  let digits = 0;
  for (let at = 0; at < text.length; at += 1) {
    const character = text.charAt(at);
    if (character === '\n' || character === '\r') continue;
    if (character === '=') return faultInPadding(text, at, digits % 4);
    if (!ALPHABET.includes(character)) return at;
    digits += 1;
  }
  return text.length - (digits % 4);
}

/** `digits` is the number of digits in the last group. */
function faultInPadding(text: string, start: number, digits: number): number {
  if (digits < 2) return start;
  let at = start + 1;
  if (digits === 2) {
    at = skipBreaks(text, at);
    if (at === text.length) return at;
    if (text[at] !== '=') return at - 1;
    at += 1;
  }
  return skipBreaks(text, at);
}

function skipBreaks(text: string, start: number): number {
  let at = start;
  while (text[at] === '\n' || text[at] === '\r') at += 1;
  return at;
}

/** The base64 text of some bytes. */
export function encodeBase64(bytes: readonly number[] | Uint8Array): string {
  return btoa(textOfCodes(bytes));
}

/** Byte strings: each character is one byte. Go's URL code works with bytes that are not always UTF-8. */
import { decodeUtf8, decodeUtf8Lossy, encodeUtf8, goQuote, textOfCodes } from '#engine/values';

const ASCII = /^[\0-\x7f]*$/;

/** The UTF-8 bytes of a text. */
export function bytesOf(text: string): string {
  return ASCII.test(text) ? text : textOfCodes(encodeUtf8(text));
}

function codes(bytes: string): Uint8Array {
  const result = new Uint8Array(bytes.length);
  for (let index = 0; index < bytes.length; index++) result[index] = bytes.charCodeAt(index);
  return result;
}

/** Decodes UTF-8; invalid bytes become U+FFFD. */
export function decodeByteString(bytes: string): string {
  return ASCII.test(bytes) ? bytes : decodeUtf8Lossy(codes(bytes));
}

/** `%q` of bytes: those that are not UTF-8 are written like `\xff`. */
export function quoteBytes(bytes: string): string {
  const whole = ASCII.test(bytes) ? bytes : decodeUtf8(codes(bytes));
  if (whole !== undefined) return goQuote(whole);
  let quoted = '';
  let position = 0;
  while (position < bytes.length) {
    let length = 1;
    let text = decodeUtf8(codes(bytes.slice(position, position + 1)));
    while (text === undefined && length < 4) {
      length++;
      text = decodeUtf8(codes(bytes.slice(position, position + length)));
    }
    if (text === undefined) {
      quoted += `\\x${bytes.charCodeAt(position).toString(16).padStart(2, '0')}`;
      position++;
    } else {
      quoted += goQuote(text).slice(1, -1);
      position += length;
    }
  }
  return `"${quoted}"`;
}

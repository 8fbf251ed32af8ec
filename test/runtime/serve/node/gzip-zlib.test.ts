/** Lambda's gzip must behave as that of the other platforms. */
import { expect, it } from 'vitest';
import * as streams from '#runtime/bundle/gzip-streams.ts';
import * as zlib from '#runtime/serve/node/gzip-zlib.ts';

const TEXT = 'policy '.repeat(10_000);
const PACKED = Buffer.concat(await zlib.deflate(Buffer.from(TEXT)));

it.each([
  ['at the limit', PACKED, TEXT.length, TEXT],
  ['without a limit', PACKED, Number.POSITIVE_INFINITY, TEXT],
  ['beyond the limit', PACKED, TEXT.length - 1, 'too-large'],
  ['cut short', PACKED.subarray(0, -1), TEXT.length, 'corrupt'],
  ['that are not gzip', Buffer.from(TEXT), TEXT.length, 'corrupt'],
])('bytes %s', async (_, bytes, maxBytes, expected) => {
  for (const { inflate } of [streams, zlib]) {
    const chunks = [];
    const error = await inflate(bytes, maxBytes, (chunk) => void chunks.push(chunk)).catch(({ code }) => code);
    expect(error ?? String(Buffer.concat(chunks))).toBe(expected);
  }
});

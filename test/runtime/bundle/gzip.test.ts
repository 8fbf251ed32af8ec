import { expect, it } from 'vitest';
import { toBytes } from '#runtime/bundle/document.ts';
import { gunzip, gunzipText, gzip, platformGzip, unpackedSize } from '#runtime/bundle/gzip.ts';

const TEXT = '€'.repeat(100_000);

it('characters that span two chunks are decoded whole, and the limit counts bytes', async () => {
  const packed = gzip(toBytes(TEXT));
  expect(await gunzipText(packed, 300_000)).toBe(TEXT);
  await expect(gunzipText(packed, 299_999)).rejects.toMatchObject({ code: 'too-large' });
  await expect(gunzipText(packed.slice(0, -9), 300_000)).rejects.toMatchObject({ code: 'corrupt' });
});

it('what the platform compresses comes back whole, from several chunks', async () => {
  const bytes = await gunzip(await platformGzip(toBytes(TEXT)), 300_000);
  expect(new TextDecoder().decode(bytes)).toBe(TEXT);
});

it.each([
  { name: 'gzip', bytes: gzip(new Uint8Array(300)), size: 300 },
  { name: 'the end of a larger buffer', bytes: Uint8Array.of(9, 9, 7, 0, 0, 0).subarray(2), size: 7 },
  { name: 'too few bytes', bytes: Uint8Array.of(1, 2, 3), size: 0 },
])('the unpacked size of $name is known without unpacking', ({ bytes, size }) => {
  expect(unpackedSize(bytes)).toBe(size);
});

import { expect, it } from 'vitest';
import { gunzipText, gzip, toBytes } from '#runtime/bundle';
import { createDecider } from '#runtime/serve';

it('a snapshot above the limit of the platform is refused and not kept', async () => {
  const decider = createDecider({ maxFactsBytes: 1_000 });
  const snapshot = (size) => gzip(toBytes('{"facts":1,"time":"1970-01-01T00:00:01Z"}'.padEnd(size)));
  expect(await decider.loadFacts('fits', snapshot(1_000))).toEqual({ time: 1_000 });
  await expect(decider.loadFacts('large', snapshot(1_001))).rejects.toThrow('more than the 1000 bytes');
  expect(decider.bytesOf('large')).toBeUndefined();
});

it('characters that span two chunks are decoded whole, and the limit counts bytes', async () => {
  const text = '€'.repeat(100_000);
  const packed = gzip(toBytes(text));
  expect(await gunzipText(packed, 300_000)).toBe(text);
  await expect(gunzipText(packed, 299_999)).rejects.toMatchObject({ code: 'too-large' });
  await expect(gunzipText(packed.slice(0, -9), 300_000)).rejects.toMatchObject({ code: 'corrupt' });
});

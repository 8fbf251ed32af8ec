/** Gatekeeper's answers behind a real API server. `npm run fuzz -- gatekeeper --record` writes them. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { importOf, replay, VECTORS } from '../../fuzz/gatekeeper-vectors.ts';

const vectors = gunzipSync(readFileSync(VECTORS))
  .toString()
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line));

it('the vectors have denials, warnings and sets of mutators', () => {
  const results = vectors.flatMap(({ requests }) => requests.map(({ expected }) => expected));
  expect(results.filter(({ isDenied }) => isDenied).length).toBeGreaterThan(20);
  expect(results.filter(({ isWarned }) => isWarned).length).toBeGreaterThan(3);
  expect(vectors.filter(({ documents }) => documents.length > 2).length).toBeGreaterThan(20);
});

it.each(vectors)('set-up %# is imported whole, and does what Gatekeeper did', async (vector) => {
  const { reasons, compiled } = importOf(vector.documents);
  expect([...reasons, ...(await replay(vector, compiled))]).toEqual([]);
});

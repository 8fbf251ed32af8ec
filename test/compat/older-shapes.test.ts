/** Each frozen channel and cluster opens in today's shape. */
import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { decodeChannel, decodeCluster, encodeChannel, encodeCluster, toBytes } from '#runtime/bundle';

it.each([
  { folder: 'channels', decode: decodeChannel, encode: encodeChannel },
  { folder: 'clusters', decode: decodeCluster, encode: encodeCluster },
])('the frozen $folder of each release lose nothing when they are written anew', ({ folder, decode, encode }) => {
  const files = readdirSync('test/compat/fixtures', { recursive: true }).filter(
    (path) => path.includes(`store/${folder}/`) && path.endsWith('.json'),
  );
  expect(files.length).toBeGreaterThan(20);

  for (const file of files) {
    // A signed document begins with a line of signatures.
    const lines = readFileSync(`test/compat/fixtures/${file}`, 'utf8').trim().split('\n');
    const document = decode(toBytes(lines.at(-1)));

    expect(JSON.stringify(document), file).not.toMatch(/"(pointer|narrowings|excludedPatterns)":/);
    expect(decode(encode(document)), file).toEqual(document);
  }
});

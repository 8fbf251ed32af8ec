import { expect, it } from 'vitest';
import { packWithin } from '#snapshots/pack.ts';
import { ObjectTable } from '#snapshots/table.ts';
import { namespace } from '../support/fixtures/manifests.ts';

it('a snapshot that compresses well is brought under the limit for gzip in a few rounds', () => {
  const table = new ObjectTable({ subject: { kind: 'namespaces' }, source: 'namespaces', cut: (object) => object });
  for (let index = 0; index < 400; index++) table.put(namespace(`team-${index}`, { owner: 'a'.repeat(60) }));

  let rounds = 0;
  const { bytes } = packWithin([table], { held: Infinity, read: Infinity, packed: 700 }, () => {
    rounds += 1;
    expect(rounds).toBeLessThan(15);
    return [...table.entries()].map(([, text]) => text);
  });

  expect(bytes.byteLength).toBeLessThanOrEqual(700);
  expect(table.leftOut.size).toBeLessThan(400);
});

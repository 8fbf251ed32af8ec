import { expect, it } from 'vitest';
import { withSuspensionsApart, withSuspensionsInPlace } from '#runtime/bundle/older-formats/suspensions.ts';

const suspensions = [{ policy: 'p' }];

it.each([
  { name: 'no suspensions', cluster: { connection: {} }, stored: { connection: {} } },
  { name: 'no connection', cluster: { suspensions }, stored: { connection: { suspensions } } },
  {
    name: 'both',
    cluster: { suspensions, connection: { url: 'u' } },
    stored: { connection: { url: 'u', suspensions } },
  },
])('a cluster with $name is stored so that older readers accept it, and comes back whole', ({ cluster, stored }) => {
  expect(withSuspensionsApart(cluster)).toStrictEqual(stored);
  expect(withSuspensionsInPlace(stored)).toStrictEqual(cluster);
});

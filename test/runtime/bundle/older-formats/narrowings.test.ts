import { expect, it } from 'vitest';
import { withNarrowingsApart, withNarrowingsInPlace } from '#runtime/bundle/older-formats/narrowings.ts';

const narrowing = { annotations: ['team'] };

it.each([
  { name: 'no routings', cluster: { channel: 'a' }, stored: { channel: 'a' } },
  { name: 'no narrowing', cluster: { routings: [{ routing: 'a' }] }, stored: { routings: [{ routing: 'a' }] } },
  {
    name: 'a narrowing in one of two routings',
    cluster: {
      routings: [{ routing: 'a' }, { routing: 'b', facts: { access: true, narrowing } }],
      connection: { url: 'u' },
    },
    stored: {
      routings: [{ routing: 'a' }, { routing: 'b', facts: { access: true } }],
      connection: { url: 'u', narrowings: { b: narrowing } },
    },
  },
])('a cluster with $name is stored so that older readers accept it, and comes back whole', ({ cluster, stored }) => {
  expect(withNarrowingsApart(cluster)).toStrictEqual(stored);
  expect(withNarrowingsInPlace(stored)).toStrictEqual(cluster);
});

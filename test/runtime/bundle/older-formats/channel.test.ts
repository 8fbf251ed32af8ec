import { expect, it } from 'vitest';
import { unwrapPointer } from '#runtime/bundle/older-formats/channel.ts';

it.each([
  { name: 'an unsigned store', stored: { pointer: '{"revision":2,"previous":"x"}' } },
  { name: 'a later store', stored: { revision: 2 } },
])('the channel of $name opens', ({ stored }) => {
  expect(unwrapPointer(stored)).toEqual({ revision: 2 });
});

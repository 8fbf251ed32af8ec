import { expect, it } from 'vitest';
import { addWarnings } from '#runtime/serve/steps/add-warnings.ts';

it.each([
  { had: undefined, added: [], has: undefined },
  { had: undefined, added: ['b'], has: ['b'] },
  { had: ['a'], added: ['b'], has: ['a', 'b'] },
])('a response with the warnings $had gets $added after them', ({ had, added, has }) => {
  const body = JSON.stringify({ response: { allowed: false, warnings: had } });
  expect(JSON.parse(addWarnings(body, added))).toEqual({ response: { allowed: false, warnings: has } });
});

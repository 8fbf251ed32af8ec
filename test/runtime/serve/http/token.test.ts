import { describe, expect, it, vi } from 'vitest';
import { digestOf, toBytes } from '#runtime/bundle';
import { createTokenCheck, equalText } from '#runtime/serve/http/token.ts';

const digest = (token: string): Promise<string> => digestOf(toBytes(token));

describe('a token', () => {
  it('is accepted when its digest is in the list, the first time and later', async () => {
    const check = createTokenCheck();
    const digests = [await digest('old'), await digest('new')];
    for (const token of ['new', 'old', 'new', 'old']) expect(await check(token, digests)).toBe(true);
    for (const token of ['', 'other', 'newold', digests[0] ?? '']) expect(await check(token, digests)).toBe(false);
  });

  it('is refused as soon as its digest is gone', async () => {
    const check = createTokenCheck();
    const digests = [await digest('a'), await digest('b')];
    expect(await check('a', digests)).toBe(true);
    expect(await check('a', digests.slice(1))).toBe(false);
    expect(await check('a', [])).toBe(false);
  });
});

it.each([
  { name: 'the same text', other: 'secret', isEqual: true },
  { name: 'another first letter', other: 'Secret', isEqual: false },
  { name: 'another last letter', other: 'secreT', isEqual: false },
  { name: 'its beginning', other: 'secre', isEqual: false },
  { name: 'a longer text', other: 'secrets', isEqual: false },
])('a token equals $name: $isEqual', ({ other, isEqual }) => {
  expect(equalText('secret', other)).toBe(isEqual);
});

it('5,000 tokens are cached, and an evicted one is still accepted', { timeout: 120_000 }, async () => {
  const check = createTokenCheck();
  const digests = await Promise.all(Array.from({ length: 5_001 }, (_, index) => digestOf(toBytes(`t${index}`))));
  const accepts = (index) => check(`t${index}`, [digests[index]]);
  for (const index of digests.keys()) await accepts(index);
  const hash = vi.spyOn(crypto.subtle, 'digest');
  expect([await accepts(1), await accepts(0)]).toEqual([true, true]);
  expect(hash).toHaveBeenCalledOnce();
  hash.mockRestore();
});

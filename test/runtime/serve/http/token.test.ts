import { describe, expect, it } from 'vitest';
import { digestOf, toBytes } from '#runtime/bundle';
import { createTokenCheck } from '#runtime/serve/http/token.ts';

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

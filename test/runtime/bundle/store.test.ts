import { expect, it } from 'vitest';
import { abortable, checkedKey, checkSize } from '#runtime/bundle/store.ts';

it('a key may have 512 characters', () => {
  expect(checkedKey('a'.repeat(512))).toHaveLength(512);
  expect(() => checkedKey('a'.repeat(513))).toThrow(/^invalid key `a{80}`$/);
});

it.each(['../a', 'a/../b', '/a', 'a//b', 'A', ''])('the key "%s" is refused', (key) => {
  expect(() => checkedKey(key)).toThrow('invalid key');
});

it('an object may reach its limit, and not exceed it', () => {
  expect(() => checkSize('a', 10, 10)).not.toThrow();
  expect(() => checkSize('a', 11, undefined)).not.toThrow();
  expect(() => checkSize('a', 11, 10)).toThrow('`a` has 11 bytes, more than the 10 allowed');
});

it('a wait ends with its work, or with a signal that comes before or during it', async () => {
  const never = new Promise(() => undefined);
  const later = new AbortController();

  expect(await abortable(Promise.resolve('done'), undefined)).toBe('done');
  expect(await abortable(Promise.resolve('done'), later.signal)).toBe('done');
  await expect(abortable(Promise.resolve('done'), AbortSignal.abort('before'))).rejects.toBe('before');

  const waiting = abortable(never, later.signal).catch((reason) => reason);
  later.abort('during');
  expect(await Promise.race([waiting, new Promise((resolve) => setTimeout(resolve))])).toBe('during');
});

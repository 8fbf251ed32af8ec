import { expect, it } from 'vitest';
import { checkPatch } from '#authoring/check/judge/check-patch.ts';

const adding = (path, object) => ({ verdict: { allowed: true }, patch: [{ op: 'add', path, value: 1 }], object });

it('throws if the patch gives another object', () => {
  expect(() => checkPatch({}, adding('/a', { a: 2 }))).toThrow('does not lead to the mutated object');
});

it('takes a valid patch whose path the second implementation refuses', () => {
  const outcome = adding('/constructor/prototype', { constructor: { prototype: 1 } });

  expect(() => checkPatch({ constructor: {} }, outcome)).not.toThrow();
});

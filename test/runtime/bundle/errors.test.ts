import { expect, it } from 'vitest';
import { BundleError, StoreError } from '#runtime/bundle/errors.ts';

it.each([BundleError, StoreError])('a $name keeps its cause, and has none without one', (Kind) => {
  expect(new Kind('too-large', 'why', 'first').cause).toBe('first');
  expect(new Kind('too-large', 'why')).not.toHaveProperty('cause');
});

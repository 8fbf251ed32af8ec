import { expect, it } from 'vitest';
import { fuzzAdmission } from './fuzz-admission.ts';

it('with random policies nothing throws, failed policies deny, and patches fit', async () => {
  expect(await fuzzAdmission(1, 200, undefined, undefined, () => undefined)).toEqual([]);
});

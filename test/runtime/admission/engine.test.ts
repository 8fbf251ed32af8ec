import { expect, it } from 'vitest';
import { loadEngine } from '#runtime/admission/engine.ts';

it('policies that the engine cannot load are a refused bundle', () => {
  expect(() => loadEngine({ version: 99 })).toThrow(
    expect.objectContaining({ code: 'refused', message: expect.stringContaining('the engine refuses the bundle') }),
  );
});

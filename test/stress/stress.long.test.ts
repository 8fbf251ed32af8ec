import { expect, it } from 'vitest';
import { SCENARIOS } from './scenarios.ts';

it.each(Object.keys(SCENARIOS))(
  '%s: nothing wrong in a short run',
  async (name) => {
    expect(await SCENARIOS[name]?.(0.02)).toMatchObject({ wrong: [] });
  },
  60_000,
);

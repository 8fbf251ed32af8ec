import { describe, expect, it } from 'vitest';
import { FAULTS, runFault } from './faults.ts';

describe.concurrent('a store that fails leaves the last good bundle in use', () => {
  it.each(Object.keys(FAULTS))('%s', async (name) => {
    const { responses } = await runFault(name);
    const { 'first bundle': first = 0, 'second bundle': second = 0, ...others } = responses;
    expect(others).toEqual({});
    expect(first).toBeGreaterThan(0);
    expect(second).toBeGreaterThan(0);
  });
});

import { describe, expect, it } from 'vitest';
import { clusterVersion, DIFFERENCES, exactVersion, functionSince, versionRulesOf } from '#engine/kubernetes';

it.each([
  ['1.30', '1.36'],
  ['1.36', '1.36'],
  ['1.37', '1.37'],
  ['1.38', '1.38'],
  ['1.99', '1.38'],
])('a cluster with %s has the types of %s', (version, exact) => {
  expect(exactVersion(version)).toBe(exact);
});

describe('the rules of a version', () => {
  it('has none of a newer one', () => {
    expect(Object.values(versionRulesOf({ kubernetes: '1.36' }))).toEqual(Object.keys(DIFFERENCES).map(() => false));
  });

  it('can have the costs of another one, and nothing else of it', () => {
    const rules = versionRulesOf({ kubernetes: '1.36', celCosts: '1.37' });
    expect(rules.affixCosts).toBe(true);
    expect(rules.strictOptionals).toBe(false);
  });
});

describe('the version that a cluster states', () => {
  it('is unknown without `kubernetes`', () => {
    expect(clusterVersion({})).toBeUndefined();
  });

  it('is the nearest known one', () => {
    expect(clusterVersion({ kubernetes: '1.33', celCosts: '1.39' })).toEqual({ kubernetes: '1.33', celCosts: '1.38' });
  });

  it('is the default where the API server has no policies', () => {
    expect(clusterVersion({ kubernetes: '1.29' })).toEqual({ kubernetes: '1.36' });
  });
});

it.each([
  ['size', 0],
  ['includes', 37],
  ['isMask', 38],
])('the function %s can be evaluated since 1.%i', (name, minor) => {
  expect(functionSince(name)).toBe(minor);
});

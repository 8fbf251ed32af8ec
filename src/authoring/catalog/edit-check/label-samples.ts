/** Sets of labels that tell selectors apart. */
import { type Labels, type Selector, selectorMatches } from '#engine/kubernetes';
import { groupsOf } from '#engine/values';

/** Selectors with n independent keys have 2^n combinations. Those with the fewest labels are kept. */
const MOST_COMBINATIONS = 32;

/**
 * Gives one set of labels for each combination of the selectors that can match together, the empty set first.
 * For `env=prod` and `env!=dev`, that is `{}`, `{env: prod}` and `{env: dev}`.
 */
export function labelSamples(selectors: readonly Selector[]): readonly Labels[] {
  // Past the limit, each selector is still tried alone.
  const samples = [selectors, ...selectors.map((selector) => [selector])].flatMap(combinationsOf);
  return distinctFor(selectors, samples);
}

/** Adds one key after the other, and drops the sets that the selectors cannot tell apart so far. */
function combinationsOf(selectors: readonly Selector[]): readonly Labels[] {
  const requirements = selectors.flatMap((selector) => selector.requirements);
  const seenKeys = new Set<string>();
  let samples: readonly Labels[] = [{}];

  for (const ofKey of groupsOf(requirements, ({ key }) => key)) {
    const { key } = ofKey[0];
    const values = [...new Set(ofKey.flatMap((requirement) => requirement.values)), 'other'];
    const extended = samples.flatMap((labels) => values.map((value) => ({ ...labels, [key]: value })));

    seenKeys.add(key);
    const soFar = selectors.map((selector) => ({
      requirements: selector.requirements.filter((requirement) => seenKeys.has(requirement.key)),
    }));
    const bySize = [...samples, ...extended].sort((a, b) => Object.keys(a).length - Object.keys(b).length);
    samples = distinctFor(soFar, bySize).slice(0, MOST_COMBINATIONS);
  }
  return samples;
}

function distinctFor(selectors: readonly Selector[], samples: readonly Labels[]): readonly Labels[] {
  const matchesOf = (labels: Labels): string => selectors.map((selector) => selectorMatches(selector, labels)).join();
  return groupsOf(samples, matchesOf).map(([first]) => first);
}

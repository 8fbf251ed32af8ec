/**
 * Set operations on label selectors: can two hold together, what is left of one without another, and do several cover
 * one? They decide which webhooks one request can match, and split namespaces among webhooks (order/split-requests.ts).
 *
 * A selector is a list of requirements that must all hold, so the empty list selects everything. The results are exact.
 */
import { type LabelSelectorRequirement, type Selector, selectorMatches } from '#engine/kubernetes';
import { groupsOf } from '#engine/values';

export type LabelRequirements = readonly LabelSelectorRequirement[];

/** k8s: `NotIn` also holds where the label is missing, so each operator is the exact opposite of its partner. */
const OPPOSITES: Readonly<Record<string, string>> = {
  In: 'NotIn',
  NotIn: 'In',
  Exists: 'DoesNotExist',
  DoesNotExist: 'Exists',
};

/** Stands for any value that no requirement names. No label can have it. */
const OTHER_VALUE = ' ';

/**
 * Whether some labels meet all requirements. `tier in (gold)` with `tier in (silver)` is not satisfiable.
 *
 * Keys are independent of each other. For each key it tries no label, each value that is named, and one other value.
 */
export function isSatisfiable(requirements: LabelRequirements): boolean {
  return groupsOf(requirements, ({ key }) => key).every((ofKey) => {
    const [{ key }] = ofKey;
    const values = [OTHER_VALUE, ...ofKey.flatMap((requirement) => requirement.values ?? [])];
    const selector = { requirements: ofKey.map((requirement) => ({ values: [], ...requirement })) } as Selector;

    return [{}, ...values.map((value) => ({ [key]: value }))].some((labels) => selectorMatches(selector, labels));
  });
}

/**
 * Returns disjoint selectors for what `whole` selects and `removed` does not. A selector has no "or", so there is one
 * for each requirement that can be the first to fail. Removing `a, b` from everything leaves `not a` and `a, not b`.
 */
export function subtractSelector(whole: LabelRequirements, removed: LabelRequirements): readonly LabelRequirements[] {
  if (!isSatisfiable([...whole, ...removed])) return [whole];

  return removed
    .map((failing, index) => [...whole, ...removed.slice(0, index), opposite(failing)])
    .filter(isSatisfiable);
}

/** Whether each namespace that `wanted` selects is selected by one of `selectors`. */
export function isCoveredBySelectors(wanted: LabelRequirements, selectors: readonly LabelRequirements[]): boolean {
  let remaining = [wanted].filter(isSatisfiable);
  for (const selector of selectors) remaining = remaining.flatMap((part) => subtractSelector(part, selector));
  return remaining.length === 0;
}

function opposite(requirement: LabelSelectorRequirement): LabelSelectorRequirement {
  return { ...requirement, operator: OPPOSITES[requirement.operator] ?? requirement.operator };
}

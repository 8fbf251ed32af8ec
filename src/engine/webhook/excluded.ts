/** The namespaces without policies. A selector leaves out those with a name, and a match condition those with a pattern. */
import { type LabelSelectorRequirement, type MatchCondition, NAMESPACE_NAME } from '#engine/kubernetes';
import { isPattern, matchesName, regexOfName } from '#engine/policy';

export const NOT_EXCLUDED = 'postern/namespace-is-not-excluded';

export function isExcluded(excluded: readonly string[], namespace: string): boolean {
  return excluded.some((one) => matchesName(one, namespace));
}

/** The requirements of a `namespaceSelector` that leave out the excluded namespaces which are given by name. */
export function outsideOfNames(excluded: readonly string[]): readonly LabelSelectorRequirement[] {
  const values = excluded.filter((name) => !isPattern(name));
  return values.length === 0 ? [] : [{ key: NAMESPACE_NAME, operator: 'NotIn', values }];
}

/**
 * Builds the match condition that leaves out namespaces by patterns such as `openshift-*`. k8s: a request for a
 * Namespace has its name in `request.namespace`, so it is left out as well.
 */
export function outsideOfPatterns(excluded: readonly string[]): readonly MatchCondition[] {
  const patterns = excluded.filter(isPattern).map(regexOfName);
  if (patterns.length === 0) return [];
  const expression = `!has(request.namespace) || !request.namespace.matches(${JSON.stringify(`^(?:${patterns.join('|')})$`)})`;
  return [{ name: NOT_EXCLUDED, expression }];
}

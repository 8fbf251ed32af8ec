/**
 * Tells from a rule alone whether it can match objects for which namespace selectors are special. An object without a
 * namespace matches every selector, and a Namespace is matched by its own labels.
 *
 * Code that divides requests by namespace selectors, such as order/split-requests.ts, must treat those separately.
 */
import { BUILTIN_GROUPS } from '#compiler/compile/kinds/matched-kinds.ts';
import { BUILTIN_RESOURCES, splitResource } from '#engine/kubernetes';
import { commonRule, EVERYTHING, type Rule } from '#engine/webhook';

const NAMESPACED_RESOURCES = new Set(BUILTIN_RESOURCES.filter((row) => row.namespaced).map((row) => row.resource));

/**
 * Whether a rule can match an object without a namespace. It is true in doubt, as for wildcards and custom resources.
 */
export function mayMatchClusterScoped({ scope, apiGroups, resources }: Rule): boolean {
  if (scope !== '*') return scope === 'Cluster';

  const isBuiltIn = apiGroups.every((group) => BUILTIN_GROUPS.has(group));
  return !isBuiltIn || resources.some((entry) => !NAMESPACED_RESOURCES.has(splitResource(entry).resource));
}

/**
 * Whether a rule can match an object that passes every namespace selector: one without a namespace that is not a
 * Namespace itself. It is true in doubt.
 */
export function mayPassEverySelector(rule: Rule): boolean {
  const resources = rule.resources.filter((entry) => splitResource(entry).resource !== 'namespaces');
  return resources.length > 0 && mayMatchClusterScoped({ ...rule, resources });
}

/**
 * Whether a rule can match a Namespace. k8s: a namespace selector is matched against the object itself for each
 * resource named `namespaces`, in any API group.
 */
export function mayMatchNamespaces(rule: Rule): boolean {
  return commonRule(rule, { ...EVERYTHING, resources: ['namespaces/*'], scope: 'Cluster' }) !== undefined;
}

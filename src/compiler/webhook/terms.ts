/**
 * Describes the requests that a policy and its binding match, as *terms*. A term is a webhook rule, with selectors and
 * conditions for what a rule cannot say. The policy matches a request that meets at least one of its terms.
 *
 * Where a term cannot be exact it takes more requests, never fewer, since the function matches them again.
 *
 * This is the first step in planning webhooks. filter.ts merges the terms of an entry into the fields of one webhook.
 * Terms are also stored in routings, and covers.ts compares them as JSON with those of later policies. So keep the
 * order of their fields and the text of their conditions stable.
 */

import {
  BUILTIN_RESOURCES,
  type LabelSelectorRequirement,
  type MatchCondition,
  NAMESPACE_NAME,
  type NamedRule,
  splitResource,
} from '#engine/kubernetes';
import type { CompiledBinding, CompiledPolicy } from '#engine/policy';
import { memo } from '#engine/values';
import {
  commonRule,
  EVERYTHING,
  matchesOf,
  type Rule,
  requirementsOf,
  restOfRule,
  systemTraffic,
} from '#engine/webhook';
import { amongText, anyOfText, namedCondition, nameText, ruleText } from './condition-text.ts';
import { unlessJoiningNode } from './joining-nodes.ts';
import { safeCondition } from './safe-condition.ts';
import { mayPassEverySelector } from './scopes.ts';

/** The name of a condition that an entry must not drop: the function does not check it again. */
export const NOT_SYSTEM_TRAFFIC = 'not-system-traffic';

export interface MatchTerm {
  readonly rule: Rule;
  /** Requirements on the name of the namespace. */
  readonly namespaces: readonly LabelSelectorRequirement[];
  /** Label selectors that the object or the old object must match, each for itself. */
  readonly objects: readonly (readonly LabelSelectorRequirement[])[];
  /** Match conditions that never fail. */
  readonly conditions: readonly MatchCondition[];
}

/**
 * Returns the terms of a policy and one of its bindings, for requests outside of the excluded namespaces. They leave
 * out what `entryChecksOf` returns, because an entry checks that once for all its policies.
 *
 * For example, a policy for CREATE and UPDATE of Pods and Services, with a binding for CREATE of the Pod `web`, has one
 * term. Its rule is CREATE of `pods`, and its condition `object-name` tests for `web`, which a webhook's rule cannot.
 */
export function bindingTerms(
  policy: CompiledPolicy,
  binding: CompiledBinding,
  excluded: readonly string[],
): readonly MatchTerm[] {
  const conditions = policy.matchConditions.map(({ name, expression }) => [
    name,
    expression.source,
    'error' in expression,
  ]);

  // The key must hold all that `newTerms` reads.
  const lifted = policy.paramKind ? [] : conditions;
  const key = JSON.stringify(['mutations' in policy, matchesOf(policy, binding), lifted, excluded]);
  return knownTerms(key, () => newTerms(policy, binding, excluded));
}

/** Caches terms by content, since each cluster with its own exceptions or params has its own copy of every policy. */
const knownTerms = memo<readonly MatchTerm[]>(1_000);

/** Builds one term for each pair of a policy's rule and a binding's rule that have requests in common. */
function newTerms(policy: CompiledPolicy, binding: CompiledBinding, excluded: readonly string[]): readonly MatchTerm[] {
  const matches = matchesOf(policy, binding);
  // A binding for excluded namespaces still matches objects without a namespace. Its terms keep the excluded names, so
  // that they match no other Namespace.
  const isOnlyForExcluded = namesOnlyExcluded(policy, binding, excluded);
  const nameRequirements = nameRequirementsOf(policy, binding).map((requirement) =>
    isOnlyForExcluded ? requirement : withoutExcluded(excluded, requirement),
  );

  const shared = {
    // An empty `NotIn` always holds, and is dropped.
    namespaces: nameRequirements.filter(({ values }) => values?.length !== 0),
    objects: matches
      .map(({ objectSelector }) => requirementsOf(objectSelector))
      .filter((requirements) => requirements.length > 0),
  };

  const [policyRules = [], bindingRules = []] = matches.map(({ resourceRules = [] }) =>
    resourceRules.length === 0 ? [EVERYTHING] : resourceRules,
  );
  return policyRules.flatMap((policyRule) =>
    bindingRules.flatMap((bindingRule): readonly MatchTerm[] => {
      const both = commonRule(policyRule, bindingRule);
      const matched = both && 'mutations' in policy ? commonRule(both, MUTATED) : both;
      const rule = matched && isOnlyForExcluded ? clusterScopedPart(matched) : matched;
      if (!rule) return [];

      const conditions = [
        ...ruleConditions(rule, [policyRule, bindingRule], matches),
        ...liftedConditions(policy, rule),
      ];
      return [{ rule, ...shared, conditions }];
    }),
  );
}

/**
 * Writes the conditions for what a webhook's `rule` cannot say of the `sources` that it was made from: the names of
 * objects, exact versions, exclusions, and the system traffic that is spared. `matches` has the match of each source.
 */
function ruleConditions(
  rule: Rule,
  sources: readonly [NamedRule, NamedRule],
  matches: ReturnType<typeof matchesOf>,
): readonly MatchCondition[] {
  const names = sources.map(({ resourceNames = [] }) => nameText(resourceNames));

  const exact = sources.filter((_, index) => matches[index]?.matchPolicy === 'Exact');
  const versions = exact.flatMap(({ apiVersions = [] }) => amongText('request.resource.version', apiVersions));

  const exclusions = matches.flatMap(({ excludeResourceRules = [], matchPolicy }) =>
    excludeResourceRules
      .filter((excluded) => commonRule(rule, excluded))
      .map((excluded) => exclusionText(excluded, matchPolicy === 'Exact', rule)),
  );
  const spared = systemTraffic(rule, sources).map((traffic) => ruleText(restOfRule(traffic, rule), false));

  return [
    ...namedCondition('object-name', names),
    ...namedCondition('api-version', versions),
    ...namedCondition('not-excluded', [noneOf(exclusions)]),
    ...namedCondition(NOT_SYSTEM_TRAFFIC, [noneOf(spared)]),
    ...unlessJoiningNode(rule),
  ];
}

/** Whether the namespace selector of a policy or of its binding lists namespaces by name, and all are excluded. */
export function namesOnlyExcluded(
  policy: CompiledPolicy,
  binding: CompiledBinding,
  excluded: readonly string[],
): boolean {
  return nameRequirementsOf(policy, binding).some(
    ({ operator, values }) => operator === 'In' && values?.every((name) => excluded.includes(name)),
  );
}

/** Returns the requirements of a policy and its binding on the name of the namespace. */
function nameRequirementsOf(policy: CompiledPolicy, binding: CompiledBinding): readonly LabelSelectorRequirement[] {
  const selectors = matchesOf(policy, binding).map(({ namespaceSelector }) => namespaceSelector);
  return requirementsOf(...selectors).filter(({ key }) => key === NAMESPACE_NAME);
}

/** Narrows a rule to objects without a namespace. Returns `undefined` if it matches none of them but Namespaces. */
function clusterScopedPart(rule: Rule): Rule | undefined {
  return mayPassEverySelector(rule) ? { ...rule, scope: 'Cluster' } : undefined;
}

/** Removes the excluded namespaces from the values of a requirement on the namespace's name. */
function withoutExcluded(excluded: readonly string[], requirement: LabelSelectorRequirement): LabelSelectorRequirement {
  const { values } = requirement;
  return values ? { ...requirement, values: values.filter((name) => !excluded.includes(name)) } : requirement;
}

/** Mutating policies never see a DELETE (API server: plugin/policy/mutating/plugin.go). */
const MUTATED: NamedRule = { ...EVERYTHING, operations: ['CREATE', 'UPDATE', 'CONNECT'] };

/** Writes the condition that `excluded` surely excludes a request, given that the webhook gets it for `rule`. */
function exclusionText(excluded: NamedRule, isExact: boolean, rule: Rule): string {
  const leftToTest = restOfRule(excluded, rule);
  // A rule for Events also gets those of the other group, which an exact exclusion leaves in.
  const groups = isExact && rule.resources.includes('events') && { apiGroups: excluded.apiGroups ?? [] };
  return ruleText({ ...leftToTest, ...groups }, isExact || !isServed(excluded));
}

/** Writes the condition that none of these holds: `!(a || b)`. */
function noneOf(texts: readonly string[]): string {
  return texts.length === 0 ? 'true' : `!(${anyOfText(texts)})`;
}

/**
 * Whether the cluster surely serves all that a rule names. Then matchPolicy Equivalent makes the rule exclude these
 * resources in every version.
 */
function isServed({ apiGroups = [], apiVersions = [], resources = [] }: NamedRule): boolean {
  return apiGroups.every((group) =>
    apiVersions.every((version) =>
      resources.every((entry) =>
        BUILTIN_RESOURCES.some(
          (row) => row.group === group && row.version === version && row.resource === splitResource(entry).resource,
        ),
      ),
    ),
  );
}

/** Copies those of a policy's match conditions into the webhook that `safeCondition` can make safe: no access check. */
function liftedConditions(policy: CompiledPolicy, rule: Rule): readonly MatchCondition[] {
  // k8s: params are looked up before the conditions are evaluated, and a missing one can deny the request
  if (policy.paramKind) return [];
  return policy.matchConditions.flatMap(({ name, expression: compiled }) => {
    if ('error' in compiled) return [];
    const expression = safeCondition(compiled.source, rule.operations);
    return expression === undefined ? [] : namedCondition(name, [expression]);
  });
}

/**
 * Builds the fields of a webhook that decide which requests it gets. A request must pass if it meets at least one of
 * the terms. What all terms have in common becomes a selector, and the rest becomes match conditions.
 *
 * A term (terms.ts) is one rule of a binding, with its selectors and conditions. plain-entry.ts calls this with the
 * terms of all bindings of an entry. This is not the prefilter: it only selects requests, and does not look at what a
 * policy would decide. It may let more requests pass than the terms do, but never fewer.
 */
import type { LabelSelectorRequirement, MatchCondition } from '#engine/kubernetes';
import { groupsOf, memo } from '#engine/values';
import { coversRule, mergeRules, type Rule, restOfRule } from '#engine/webhook';
import { allOf, anyOfText, namedCondition, namespaceText, objectLabelsCondition, ruleText } from './condition-text.ts';
import { sendingNulls } from './null-metadata.ts';
import type { MatchTerm } from './terms.ts';

interface Selectors {
  /** The requirements of the `namespaceSelector`. */
  readonly namespaces: readonly LabelSelectorRequirement[];
  /** Those of the `objectSelector`. */
  readonly object: readonly LabelSelectorRequirement[];
}

export interface WebhookFilter extends Selectors {
  readonly rules: readonly Rule[];
  readonly conditions: readonly MatchCondition[];
}

/** The requests of a rule for which all conditions hold. */
interface ConditionalRule {
  readonly rule: Rule;
  readonly conditions: readonly MatchCondition[];
}

/** Caches `filterOf`. Clusters that differ only in their params or exceptions have the same terms. */
const filters = memo<WebhookFilter>(64);

/** Builds the rules, selectors and match conditions of a webhook that gets the requests of these terms. */
export function filterOf(terms: readonly MatchTerm[]): WebhookFilter {
  return filters(JSON.stringify(terms), () => {
    const selectors = sharedSelectors(terms);
    const rules = mergeRules(terms.map(({ rule }) => rule));
    const conditions = conditionsForAny(terms.map((term) => conditionalRuleOf(term, selectors)));
    return { rules, ...selectors, conditions };
  });
}

/**
 * Writes the condition that a request meets one of these terms. Unlike those of `filterOf`, it relies on no rule or
 * selector of its webhook.
 */
export function meetsAnyText(terms: readonly MatchTerm[]): string {
  const all = terms.map((term) => conditionalRuleOf(term, { namespaces: [], object: [] }));
  const alternatives = groupsOf(all, ({ conditions }) => JSON.stringify(conditions)).map((group) => {
    const rules = mergeRules(group.map(({ rule }) => rule));
    const matchesRule = anyOfText(rules.map((rule) => ruleText(rule, false)));
    return allOf([matchesRule, ...group[0].conditions.map(({ expression }) => expression)]);
  });
  return anyOfText(alternatives);
}

/** The requirements on namespaces that all terms have, and one object selector that all of them have. */
function sharedSelectors(terms: readonly MatchTerm[]): Selectors {
  const { namespaces = [], objects = [] } = terms[0] ?? {};
  return {
    namespaces: namespaces.filter((requirement) => terms.every((term) => includesEqual(term.namespaces, requirement))),
    object: objects.find((selector) => terms.every((term) => includesEqual(term.objects, selector))) ?? [],
  };
}

/** Turns what the webhook's selectors do not test for a term into match conditions. */
function conditionalRuleOf(term: MatchTerm, shared: Selectors): ConditionalRule {
  const namespaces = term.namespaces.filter((requirement) => !includesEqual(shared.namespaces, requirement));
  const objects = term.objects.filter((selector) => !includesEqual([shared.object], selector));

  const conditions = [
    ...term.conditions,
    ...namedCondition('namespace-name', [namespaceText(namespaces)]),
    ...namedCondition('object-labels', objects.map(objectLabelsCondition)),
  ];
  return { rule: term.rule, conditions: conditions.map(sendingNulls) };
}

/**
 * Builds the match conditions that let a request through if it meets at least one of the rules.
 *
 * The API server ANDs a webhook's conditions, so the alternatives must share one expression. For a policy on all
 * Services and one on Pods with a label, that is `(<is a Service>) || (<is a Pod> && <has the label>)`.
 */
function conditionsForAny(all: readonly ConditionalRule[]): readonly MatchCondition[] {
  const unconditionalRules = mergeRules(
    all.filter(({ conditions }) => conditions.length === 0).map(({ rule }) => rule),
  );
  const conditional = all.filter(({ rule }) => !unconditionalRules.some((wider) => coversRule(wider, rule)));
  const byConditions = groupsOf(conditional, ({ conditions }) => JSON.stringify(conditions));

  const [firstGroup] = byConditions;
  if (!firstGroup) return [];

  // With a single alternative, the webhook's rules already test the resource, and its conditions keep their names.
  if (unconditionalRules.length === 0 && byConditions.length === 1) return firstGroup[0].conditions;

  // An alternative need not test what holds for every request of the webhook, such as their common API group.
  const everyRequest = enclosingRule(all.map(({ rule }) => rule));
  const matchesAnyOf = (rules: readonly Rule[]): string =>
    anyOfText(rules.map((rule) => ruleText(restOfRule(rule, everyRequest), false)));

  const alternatives = [
    ...(unconditionalRules.length > 0 ? [matchesAnyOf(unconditionalRules)] : []),
    ...byConditions.map((group) => {
      const rules = mergeRules(group.map(({ rule }) => rule));
      return allOf([matchesAnyOf(rules), ...group[0].conditions.map(({ expression }) => expression)]);
    }),
  ];
  return [{ name: 'some-policy-matches', expression: alternatives.map((text) => `(${text})`).join(' ||\n') }];
}

/** A rule that covers all of these. It may cover more. */
function enclosingRule(rules: readonly Rule[]): Rule {
  return {
    operations: rules.flatMap(({ operations }) => operations),
    apiGroups: rules.flatMap(({ apiGroups }) => apiGroups),
    apiVersions: ['*'],
    resources: rules.flatMap(({ resources }) => resources),
    scope: '*',
  };
}

/** Compares by JSON, so the fields of equal items must have the same order. `requirementsOf` gives them one. */
function includesEqual(list: readonly unknown[], item: unknown): boolean {
  const text = JSON.stringify(item);
  return list.some((other) => JSON.stringify(other) === text);
}

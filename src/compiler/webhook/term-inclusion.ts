/** Compares terms (terms.ts) by the requests that meet them. In doubt, a term counts as not included. */
import { coversRule, mergeRules } from '#engine/webhook';
import type { MatchTerm } from './terms.ts';

/**
 * Whether each request of a term meets one of `terms`: those that require no more than this one must together cover
 * its rule.
 */
export function includesTerm(
  terms: readonly MatchTerm[],
  { rule, namespaces, objects, conditions }: MatchTerm,
): boolean {
  const expressions = (list: MatchTerm['conditions']): readonly string[] => list.map(({ expression }) => expression);
  const wider = terms.filter(
    (term) =>
      // Under `*` the API server does not convert the object to the version that the policy names.
      comparableJson(term.rule.apiVersions) === comparableJson(rule.apiVersions) &&
      isSubset(term.namespaces, namespaces) &&
      isSubset(term.objects, objects) &&
      isSubset(expressions(term.conditions), expressions(conditions)),
  );
  const rules = wider.map((term) => term.rule);
  return [...rules, ...mergeRules(rules)].some((candidate) => coversRule(candidate, rule));
}

/** Whether each item of `some` is in `all`, compared as JSON. */
function isSubset(some: readonly unknown[], all: readonly unknown[]): boolean {
  return some.every((item) => all.some((other) => comparableJson(item) === comparableJson(other)));
}

/**
 * Returns a text that is equal for equal values, without sorting their keys. INVARIANT: one generator makes both sides,
 * and routings are stored with the order of their fields.
 */
export function comparableJson(value: unknown): string {
  return JSON.stringify(value);
}

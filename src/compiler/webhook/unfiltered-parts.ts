/**
 * Divides the requests of an entry that fails closed, and has no prefilter, between a *closed* webhook
 * (`failurePolicy: Fail`) and an *open* one (`Ignore`).
 *
 * An entry has the failure policy of its policies, whatever their bindings do. But an outage may refuse only what a
 * binding would deny or patch. So the closed webhook gets the requests of those bindings, and the open one those of
 * `Warn` and `Audit` bindings, those of other revisions, and those that no outage may refuse (`sparedCondition`).
 * Both call the same entry, so the verdict is the same while the function answers.
 */
import { sparedCondition } from '#compiler/prefilter';
import { type LabelSelectorRequirement, type MatchCondition, NAMESPACE_NAME, type NamedRule } from '#engine/kubernetes';
import { allPolicies, type CompiledPolicies } from '#engine/policy';
import { commonRule, EVERYTHING, OWN_NAMESPACE, policiesOfEntry } from '#engine/webhook';
import { allOf } from './condition-text.ts';
import { boundIn, type EntryPlan } from './entries.ts';
import { meetsAnyText } from './filter.ts';
import { guardedParts } from './mixed-entries.ts';
import { OWN_NAMESPACE_PREFIX, refusableCondition, SPARED, sparesOwnNamespace } from './parts.ts';
import { checkableTerms, selectionOf, type WebhookSettings } from './plain-entry.ts';
import type { EntryShard, RoutingEntry } from './routing-entry.ts';
import { isEnforcing } from './subjects.ts';
import { includesTerm } from './term-inclusion.ts';
import type { MatchTerm } from './terms.ts';

/**
 * Gives an entry its closed and open webhooks. `main` is the view that decides in the cluster. An entry that fails open
 * or has a prefilter stays as it is.
 */
export function withUnfilteredParts(
  entry: RoutingEntry,
  plan: EntryPlan,
  main: CompiledPolicies,
  settings: WebhookSettings,
): RoutingEntry {
  const { name, failurePolicy, matchConditions } = entry.webhook;
  if (entry.parts || failurePolicy !== 'Fail') return entry;

  const closedTerms = closedTermsOf(entry, main, settings);
  if (closedTerms?.length === 0)
    return {
      ...entry,
      closedTerms,
      parts: [{ name, failurePolicy: 'Ignore', ...(matchConditions && { matchConditions }) }],
    };

  const parts =
    settings.lacks === 'conditions'
      ? partsBySelectors(entry, plan, closedTerms, settings)
      : partsByCondition(entry, closedTerms, settings);
  return { ...entry, ...(closedTerms && { closedTerms }), parts };
}

/** Returns the terms of the entry's bindings that deny or patch, or `undefined` if all its requests must fail closed. */
function closedTermsOf(
  { phase, name, terms, isMixed }: RoutingEntry,
  main: CompiledPolicies,
  settings: WebhookSettings,
): readonly MatchTerm[] | undefined {
  const inEntry = allPolicies(policiesOfEntry(main, phase, name)).flatMap(({ bindings }) => bindings);
  const enforcing = new Set(inEntry.filter(isEnforcing).map((binding) => binding.name));
  const wanted = boundIn(main, phase, settings).flatMap((bound) =>
    enforcing.has(bound.binding.name) && bound.failurePolicy === 'Fail' ? bound.terms : [],
  );
  if (wanted.length === 0) return [];

  // The patch of one webhook could make a request match the other too, and its mutations would then run twice.
  // Those of a mixed entry bear that.
  if (phase === 'mutate' && !isMixed) return undefined;

  const closedTerms = checkableTerms(wanted, settings);
  return terms.every((term) => includesTerm(closedTerms, term)) ? undefined : closedTerms;
}

/**
 * Builds two copies of the plain webhook, one with a further condition and one with its negation. The open webhook of a
 * mixed entry needs no such condition, because it gets all requests.
 */
function partsByCondition(
  { webhook: { name, matchConditions = [] }, isMixed }: RoutingEntry,
  closedTerms: readonly MatchTerm[] | undefined,
  { excluded }: WebhookSettings,
): readonly EntryShard[] {
  const refusable = refusableCondition(excluded);
  let closed: MatchCondition = refusable;
  let open: MatchCondition = { name: SPARED, expression: sparedCondition(sparesOwnNamespace(excluded)).text };

  if (closedTerms) {
    const expression = allOf([refusable.expression, meetsAnyText(closedTerms)]);
    closed = { name: 'postern/needs-a-verdict', expression };
    open = { name: 'postern/needs-no-verdict', expression: `!(${expression})` };
  }

  const closedPart: EntryShard = { name, failurePolicy: 'Fail', matchConditions: [...matchConditions, closed] };
  const openPart: EntryShard = { name: `open.${name}`, failurePolicy: 'Ignore' };
  if (isMixed) return guardedParts([openPart], [closedPart]);

  return [closedPart, { ...openPart, matchConditions: [...matchConditions, open] }];
}

/**
 * Builds the webhooks for a cluster without match conditions. Rules and selectors cannot be negated, so a request goes
 * to both webhooks if a `Deny` binding selects only some of the objects that another binding does.
 */
function partsBySelectors(
  entry: RoutingEntry,
  plan: EntryPlan,
  closedTerms: readonly MatchTerm[] | undefined,
  settings: WebhookSettings,
): readonly EntryShard[] {
  const { name } = entry.webhook;
  const isSpared = sparesOwnNamespace(settings.excluded);

  const partFor = (
    fields: Pick<EntryShard, 'name' | 'failurePolicy'>,
    terms: readonly MatchTerm[],
    operator: LabelSelectorRequirement['operator'],
  ): readonly EntryShard[] => {
    if (terms.length === 0) return [];
    const own = isSpared ? [{ key: NAMESPACE_NAME, operator, values: [OWN_NAMESPACE] }] : [];
    const narrowed = terms.map((term) => ({ ...term, namespaces: [...term.namespaces, ...own] }));
    // Without conditions, the webhook has only the selectors that all its terms share.
    const { matchConditions: _, matchPolicy: __, ...selection } = selectionOf(plan, narrowed, 0, settings);
    return [{ ...fields, ...selection }];
  };

  const openTerms = closedTerms
    ? entry.terms.flatMap(singleRequestTerms).filter((term) => !includesTerm(closedTerms, term))
    : [];
  const ownTerms = isSpared ? entry.terms.flatMap(termsWithNamespace) : [];
  return [
    ...partFor({ name, failurePolicy: 'Fail' }, closedTerms ?? entry.terms, 'NotIn'),
    ...partFor({ name: `open.${name}`, failurePolicy: 'Ignore' }, openTerms, 'NotIn'),
    ...partFor({ name: `${OWN_NAMESPACE_PREFIX}${name}`, failurePolicy: 'Ignore' }, ownTerms, 'In'),
  ];
}

/** Splits a term into one for each operation and resource, so that the open webhook can leave some of them out. */
function singleRequestTerms(term: MatchTerm): readonly MatchTerm[] {
  const { rule } = term;
  return rule.operations.flatMap((operation) =>
    rule.resources.map((resource) => ({ ...term, rule: { ...rule, operations: [operation], resources: [resource] } })),
  );
}

/** The requests that a namespace selector can leave out. Any other object matches every selector. */
const SELECTED_BY_NAMESPACE: readonly NamedRule[] = [
  { ...EVERYTHING, scope: 'Namespaced' },
  { ...EVERYTHING, apiGroups: [''], resources: ['namespaces/*'], scope: 'Cluster' },
];

function termsWithNamespace(term: MatchTerm): readonly MatchTerm[] {
  const rules = SELECTED_BY_NAMESPACE.flatMap((selected) => commonRule(term.rule, selected) ?? []);
  return rules.map((rule) => ({ ...term, rule }));
}

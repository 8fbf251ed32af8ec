/**
 * Splits the requests of a joined entry among webhooks with disjoint selectors, so that each request makes one call.
 *
 * Suppose that `a` and `c` are for all namespaces, `b` is for `env=prod`, and `c` has `reinvocationPolicy: IfNeeded`:
 *
 *     selector          name in the URL    runs     reinvocationPolicy
 *     env in (prod)     checked-<env>      a b c    Never
 *     env notin (prod)  not-<env>          a c      Never
 *                       ifneeded           c        IfNeeded
 *
 * In a name, `<env>` is the selector's digest. `checked-` tells the function that the API server has matched that
 * selector, and `not-` that it must leave out the bindings which have it.
 *
 * The last webhook exists because the API server reinvokes a whole webhook, and `a` must not run again.
 *
 * join-entries.ts makes the joined entries, and layout.ts calls this after it has sorted them. Each resulting entry has
 * a `Share`, which tells covers.ts and calls.ts that it belongs to one call with the others.
 */
import { queryExpressions } from '#compiler/compile/expressions/queries.ts';
import { type Checks, digestOfChecks, requirementsOf } from '#engine/webhook';
import { type EntryPlan, type PolicyWithBinding, UNCHECKED } from '../entries.ts';
import { isSatisfiable, type LabelRequirements, subtractSelector } from '../label-sets.ts';
import type { Share } from '../routing-entry.ts';
import { mayMatchClusterScoped } from '../scopes.ts';
import type { MatchTerm } from '../terms.ts';

/** Namespaces in which the same selectors hold. */
interface NamespaceSet {
  /** The selector for exactly this set. */
  readonly requirements: LabelRequirements;
  /** Those of the given selectors that match its namespaces. */
  readonly holding: readonly Checks[];
}

/**
 * Divides all namespaces into disjoint sets by which of the selectors hold. An independent selector doubles the number
 * of sets, and another value of the same label adds one.
 */
export function namespaceSets(selectors: readonly Checks[]): readonly NamespaceSet[] {
  let sets: readonly NamespaceSet[] = [{ requirements: [], holding: [] }];

  for (const selector of selectors)
    sets = sets.flatMap(({ requirements, holding }) => {
      const inside = { requirements: [...requirements, ...selector.namespace], holding: [...holding, selector] };
      const outside = subtractSelector(requirements, selector.namespace);
      return [
        ...(isSatisfiable(inside.requirements) ? [inside] : []),
        ...outside.map((part) => ({ requirements: part, holding })),
      ];
    });

  return sets;
}

/** Replaces each plan that has `splitBy` with the entries that share its requests. The order stays. */
export function splitRequests(plans: readonly EntryPlan[]): readonly EntryPlan[] {
  return plans.flatMap((plan, call) => {
    if (!plan.splitBy) return [plan];

    const reinvoked = plan.bound.filter(({ reinvocationPolicy }) => reinvocationPolicy === 'IfNeeded');
    if (reinvoked.length === 0) return sharesOf(plan, { call });
    if (reinvoked.length === plan.bound.length) return sharesOf({ ...plan, reinvocationPolicy: 'IfNeeded' }, { call });

    const again = { reinvocationPolicy: 'IfNeeded' } as const;
    const repeat = { ...plan, ...again, scope: { ...plan.scope, ...again }, bound: reinvoked };
    return [...sharesOf(plan, { call }), ...sharesOf(repeat, { call, repeats: true })];
  });
}

/** Makes one entry for each set of namespaces, with the bindings that can match there. */
function sharesOf({ splitBy = [], ...plan }: EntryPlan, share: Share): readonly EntryPlan[] {
  const used = new Set(plan.bound.map(({ checks }) => digestOfChecks(checks)));
  const selectors = splitBy.filter((checks) => used.has(digestOfChecks(checks)));

  const planFor = ({ requirements, holding }: NamespaceSet, entryShare: Share): EntryPlan => {
    const failing = selectors.filter((checks) => !holding.includes(checks)).map(digestOfChecks);
    const bound = plan.bound
      .filter(({ checks }) => !failing.includes(digestOfChecks(checks)))
      .map((member): PolicyWithBinding => ({ ...member, terms: termsOfShare(member.terms, entryShare) }))
      .filter(({ terms }) => terms.length > 0);

    return {
      ...plan,
      scope: { ...plan.scope, not: [...(plan.scope.not ?? []), ...failing], checked: holding.map(digestOfChecks) },
      checks: { ...UNCHECKED, namespace: requirementsOf({ matchExpressions: requirements }) },
      bound,
      share: entryShare,
    };
  };

  const everywhere = { requirements: [], holding: selectors };
  if (selectors.length === 0) return [planFor(everywhere, share)];

  // An object without a namespace matches every selector, so it gets a webhook of its own, in which all of them hold.
  return [
    ...namespaceSets(selectors).map((set) => planFor(set, { ...share, scope: 'Namespaced' })),
    planFor(everywhere, { ...share, scope: 'Cluster' }),
  ].filter(({ bound }) => bound.length > 0);
}

/**
 * Narrows a binding's terms to the requests that a webhook with this share must get. covers.ts uses it too, so that it
 * expects the same terms as were planned.
 */
export function termsOfShare(
  terms: readonly MatchTerm[],
  { scope, repeats }: Omit<Share, 'call'>,
): readonly MatchTerm[] {
  return terms.flatMap((term) => inScope(term, scope)).map((term) => (repeats ? withoutTestsOfObject(term) : term));
}

/**
 * Narrows a term to objects with a namespace, or to those without. Returns an empty list if it matches none of them.
 */
function inScope(term: MatchTerm, scope: Share['scope']): readonly MatchTerm[] {
  const { rule } = term;
  if (scope === undefined || rule.scope === scope) return [term];
  if (!mayMatchClusterScoped(rule)) return scope === 'Namespaced' ? [term] : [];

  return rule.scope === '*' ? [{ ...term, rule: { ...rule, scope } }] : [];
}

/**
 * Drops the conditions that read `object` from a term of the repeating webhook.
 *
 * The first call has patched the object, so a condition such as "a container lacks the variable" is false by now. The
 * API server would skip the webhook, and then not reinvoke it for a sidecar that another webhook adds.
 */
function withoutTestsOfObject(term: MatchTerm): MatchTerm {
  const conditions = term.conditions.filter(
    ({ expression }) => !queryExpressions([{ source: expression }]).reads('object'),
  );
  return { ...term, conditions };
}

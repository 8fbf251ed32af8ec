/**
 * Checks whether a cluster's installed webhooks (a stored routing, see routing.ts) are sufficient for other policies
 * than those they were made for, such as a new revision. If they are not, the cluster needs a sync first.
 *
 * A `PolicyWithBinding` is a policy with one of its bindings. Its *terms* (terms.ts) describe the requests that it matches, and its
 * *checks* (entries.ts) are its requirements on namespace labels and on the user's rights.
 *
 * In doubt a binding counts as not covered. A wrong "no" costs a sync, but a wrong "yes" lets requests bypass a policy.
 */

import { allPolicies, type CompiledPolicies, type Phase } from '#engine/policy';
import { digestOfChecks, policiesOfEntry } from '#engine/webhook';
import { needOtherConversions } from './conversions.ts';
import { boundIn, type PolicyWithBinding } from './entries.ts';
import { isCoveredBySelectors } from './label-sets.ts';
import { misplacedIn } from './order/inversions.ts';
import { termsOfShare } from './order/split-requests.ts';
import { PHASES, type Routing } from './routing.ts';
import type { RoutingEntry, Share } from './routing-entry.ts';
import { mayMatchNamespaces } from './scopes.ts';
import { subjectsOf } from './subjects.ts';
import { comparableJson, includesTerm } from './term-inclusion.ts';
import type { MatchTerm } from './terms.ts';

/**
 * Returns the names of the bindings that a routing does not cover. It covers a binding if every request that the
 * binding matches reaches exactly one call that evaluates it, with the right failure policy and reinvocation policy. If
 * the routing has `keepsOrder`, a mutation must also run at the right time.
 */
export function uncoveredBindings(routing: Routing, compiled: CompiledPolicies): readonly string[] {
  const byBinding = entriesByBinding(routing, compiled);
  const storedTerms = new Map(routing.entries.map((entry) => [entry, new Set(entry.terms.map(comparableJson))]));
  const filteredOut = new Map(
    routing.entries.map((entry) => [entry, bindingsMissingFromFilter(entry, compiled, routing)]),
  );
  const misplaced = new Set(routing.keepsOrder && misplacedIn(routing, compiled));

  // Whether the entry's prefilter was made for the binding, and the entry sends the requests of each of its terms.
  const getsRequests = (entry: RoutingEntry, { binding, terms }: PolicyWithBinding): boolean => {
    if (filteredOut.get(entry)?.has(binding.name)) return false;

    const neededTerms = entry.share ? termsOfShare(terms, entry.share) : terms;
    return neededTerms.every(
      (term) => storedTerms.get(entry)?.has(comparableJson(term)) || sendsWithSameConversion(entry, term, compiled),
    );
  };

  const isCovered = (phase: Phase, bound: PolicyWithBinding): boolean => {
    const entries = byBinding.get(`${phase} ${bound.binding.name}`) ?? [];
    const [first, second] = entries;
    if (!first || misplaced.has(bound)) return false;

    // A mixed entry has `failurePolicy: Fail`, and takes the bindings with `Ignore` too.
    const needed = first.isMixed ? { ...bound, failurePolicy: 'Fail' as const } : bound;
    const isOneCall = first.share ? fitsShares(entries, needed) : !second && suitsBinding(first, needed);
    return isOneCall && entries.every((entry) => getsRequests(entry, bound));
  };

  return PHASES.flatMap((phase) =>
    boundIn(compiled, phase, routing)
      .filter((bound) => bound.terms.length > 0 && !isCovered(phase, bound))
      .map(({ binding }) => binding.name),
  );
}

/** Maps `<phase> <binding name>` to the entries that evaluate the binding. It uses the same code as the function. */
function entriesByBinding(
  { entries }: Routing,
  compiled: CompiledPolicies,
): ReadonlyMap<string, readonly RoutingEntry[]> {
  const found = new Map<string, readonly RoutingEntry[]>();
  for (const entry of entries) {
    const { validating, mutating } = policiesOfEntry(compiled, entry.phase, entry.name);
    for (const { name } of allPolicies({ validating, mutating }).flatMap(({ bindings }) => bindings)) {
      const key = `${entry.phase} ${name}`;
      found.set(key, [...(found.get(key) ?? []), entry]);
    }
  }
  return found;
}

/**
 * Names the bindings that an entry's prefilter was not made for. It only compares digests, and does not try to prove
 * that one filter implies another.
 */
function bindingsMissingFromFilter(
  entry: RoutingEntry,
  compiled: CompiledPolicies,
  { excluded }: Routing,
): ReadonlySet<string> {
  if (!entry.prefilter) return new Set();
  const digests = new Set(entry.prefilter.bindings);
  return new Set(
    subjectsOf(entry, compiled, excluded).flatMap(({ digest, binding }) => (digests.has(digest) ? [] : binding.name)),
  );
}

/** Whether an entry has the binding's failure policy and reinvocation policy, and either no checks or the same ones. */
function suitsBinding({ checks, webhook }: RoutingEntry, bound: PolicyWithBinding): boolean {
  const { failurePolicy, reinvocationPolicy = 'Never' } = webhook;
  if (failurePolicy !== bound.failurePolicy || reinvocationPolicy !== bound.reinvocationPolicy) return false;
  return digestOfChecks(checks) === '' || comparableJson(checks) === comparableJson(bound.checks);
}

/**
 * Like `suitsBinding`, for entries that divide the requests of one mutating call among them (`Share`). They must belong
 * to the same call, have the binding's failure policy, and together get all of its requests. Those with `IfNeeded` must
 * get all requests too if the binding has `IfNeeded`, and otherwise there must be none.
 */
function fitsShares(entries: readonly RoutingEntry[], bound: PolicyWithBinding): boolean {
  const call = entries[0]?.share?.call;
  const hasSameCallAndFailurePolicy = ({ share, webhook }: RoutingEntry): boolean =>
    share?.call === call && webhook.failurePolicy === bound.failurePolicy;

  const firstPass = entries.filter(({ share }) => !share?.repeats);
  const reinvoked = entries.filter(({ webhook }) => webhook.reinvocationPolicy === 'IfNeeded');
  const isReinvokedRightly =
    bound.reinvocationPolicy === 'IfNeeded' ? reachAllRequests(reinvoked, bound) : reinvoked.length === 0;

  return entries.every(hasSameCallAndFailurePolicy) && reachAllRequests(firstPass, bound) && isReinvokedRightly;
}

/** Whether the entries leave out no namespace of the binding, nor its objects without a namespace. */
function reachAllRequests(entries: readonly RoutingEntry[], { terms, checks }: PolicyWithBinding): boolean {
  const entriesFor = (scope: Share['scope']): readonly RoutingEntry[] =>
    entries.filter(({ share }) => (share?.scope ?? scope) === scope);
  const hasTerms = (scope: 'Namespaced' | 'Cluster'): boolean => termsOfShare(terms, { scope }).length > 0;

  const selectors = entriesFor('Namespaced').map((entry) => entry.checks.namespace);
  if (hasTerms('Namespaced') && !isCoveredBySelectors(checks.namespace, selectors)) return false;
  if (!hasTerms('Cluster')) return true;

  const [entry] = entriesFor('Cluster');
  if (!entry) return false;

  // With `checked-<digest>` in the entry's name, the function takes that namespace selector as matched. That is right
  // for every object without a namespace, except for a Namespace, which is matched by its own labels.
  const isTakenAsMatched = entry.name.split('.').includes(`checked-${digestOfChecks(checks)}`);
  return !(isTakenAsMatched && terms.some(({ rule }) => mayMatchNamespaces(rule)));
}

/**
 * Whether an entry sends a term's requests, converted as they would be for that term alone. A rule for `v1` of all
 * groups sends an Event of `events.k8s.io`, but does not convert it for a policy of core Events.
 */
function sendsWithSameConversion(entry: RoutingEntry, term: MatchTerm, { customResources }: CompiledPolicies): boolean {
  return (
    includesTerm(entry.terms, term) &&
    !entry.terms.some(({ rule }) => needOtherConversions(rule, term.rule, customResources))
  );
}

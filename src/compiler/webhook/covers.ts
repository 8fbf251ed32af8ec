/** Whether policies can be served through a routing that was made for others. In doubt the answer is no. */
import type { CompiledPolicies } from '#engine/policy';
import { coversRule, digestOf, mergeRules, policiesOfEntry } from '#engine/webhook';
import { needOtherConversions } from './conversions.ts';
import { type Bound, boundIn } from './entries.ts';
import { misplacedIn } from './order/inversions.ts';
import { PHASES, type Routing } from './routing.ts';
import type { RoutingEntry } from './routing-entry.ts';
import { subjectsOf } from './subjects.ts';
import type { Term } from './terms.ts';

/**
 * The names of the bindings that a routing does not cover. It covers a binding if every request that the binding matches reaches
 * exactly one entry that evaluates it, with the right failure policy and reinvocation policy, and with `keepsOrder` at the right time.
 */
export function uncoveredBindings(routing: Routing, compiled: CompiledPolicies): readonly string[] {
  const entries = entriesByBinding(routing, compiled);
  const exact = new Map(routing.entries.map((entry) => [entry, new Set(entry.terms.map(textOf))]));
  const filteredOut = new Map(routing.entries.map((entry) => [entry, withoutFilter(entry, compiled, routing)]));
  const misplaced = new Set(routing.keepsOrder && misplacedIn(routing, compiled));

  return PHASES.flatMap((phase) =>
    boundIn(compiled, phase, routing).flatMap((bound) => {
      if (bound.terms.length === 0) return [];
      const [entry, second] = entries.get(`${phase} ${bound.binding.name}`) ?? [];
      const isCovered =
        entry &&
        !second &&
        !misplaced.has(bound) &&
        !filteredOut.get(entry)?.has(bound.binding.name) &&
        fits(entry, bound) &&
        bound.terms.every((term) => exact.get(entry)?.has(textOf(term)) || sendsAsItsOwn(entry, term, compiled));
      return isCovered ? [] : [bound.binding.name];
    }),
  );
}

/** By phase and name of a binding, the entries that evaluate it. It asks the code that the function asks. */
function entriesByBinding(
  { entries }: Routing,
  compiled: CompiledPolicies,
): ReadonlyMap<string, readonly RoutingEntry[]> {
  const found = new Map<string, readonly RoutingEntry[]>();
  for (const entry of entries) {
    const { validating, mutating } = policiesOfEntry(compiled, entry.phase, entry.name);
    for (const { name } of [...validating, ...mutating].flatMap(({ bindings }) => bindings)) {
      const key = `${entry.phase} ${name}`;
      found.set(key, [...(found.get(key) ?? []), entry]);
    }
  }
  return found;
}

/** The names of the bindings that the prefilter of an entry was not made for. Digests decide; no implication is proved. */
function withoutFilter(entry: RoutingEntry, compiled: CompiledPolicies, { excluded }: Routing): ReadonlySet<string> {
  if (!entry.prefilter) return new Set();
  const digests = new Set(entry.prefilter.bindings);
  return new Set(
    subjectsOf(entry, compiled, excluded).flatMap(({ digest, binding }) => (digests.has(digest) ? [] : binding.name)),
  );
}

function fits({ checks, webhook }: RoutingEntry, bound: Bound): boolean {
  const { failurePolicy, reinvocationPolicy = 'Never' } = webhook;
  if (failurePolicy !== bound.failurePolicy || reinvocationPolicy !== bound.reinvocationPolicy) return false;
  return digestOf(checks) === '' || textOf(checks) === textOf(bound.checks);
}

/** A rule for `v1` of all groups sends an Event of `events.k8s.io`, but does not convert it for a policy of core Events. */
function sendsAsItsOwn(entry: RoutingEntry, term: Term, { customResources }: CompiledPolicies): boolean {
  return sends(entry, term) && !entry.terms.some(({ rule }) => needOtherConversions(rule, term.rule, customResources));
}

/** Whether the terms of the entry that ask no more than this one cover its rule together. */
function sends({ terms }: RoutingEntry, { rule, namespaces, objects, conditions }: Term): boolean {
  const expressions = (list: Term['conditions']): readonly string[] => list.map(({ expression }) => expression);
  const wider = terms.filter(
    (term) =>
      // Under `*` the API server does not convert the object to the version that the policy names.
      textOf(term.rule.apiVersions) === textOf(rule.apiVersions) &&
      isSubset(term.namespaces, namespaces) &&
      isSubset(term.objects, objects) &&
      isSubset(expressions(term.conditions), expressions(conditions)),
  );
  const rules = wider.map((term) => term.rule);
  return [...rules, ...mergeRules(rules)].some((one) => coversRule(one, rule));
}

function isSubset(some: readonly unknown[], all: readonly unknown[]): boolean {
  return some.every((one) => all.some((other) => textOf(one) === textOf(other)));
}

/** INVARIANT: one generator makes both sides, and routings are stored with the order of their fields. */
function textOf(value: unknown): string {
  return JSON.stringify(value);
}

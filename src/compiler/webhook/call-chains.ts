/**
 * Finds the *chains* of calls: the sets of webhooks that one request can match together. The caller gives each webhook
 * a weight, to count calls (layout.ts), timeouts (timeouts.ts, and `lint`) or compile time (stall-warning.ts).
 *
 * Only rules and namespace selectors are followed. Match conditions and object selectors count as true, so the weight
 * is an upper bound, unless the search ends at `MAX_STEPS`.
 */
import { singleRules } from '#compiler/prefilter';
import { groupsOf, memo } from '#engine/values';
import { commonRule, coversRule, type Rule } from '#engine/webhook';
import { isSatisfiable, type LabelRequirements } from './label-sets.ts';
import { mayMatchClusterScoped } from './scopes.ts';

/** A webhook, reduced to what the search needs. */
export interface PossibleCall {
  readonly rules: readonly Rule[];
  /** The requirements of its namespace selector. */
  readonly namespaces: LabelRequirements;
  /** What the call adds to a chain, such as its timeout. */
  readonly weight: number;
  /** A request meets at most one of the calls that have the same key and the same selector. */
  readonly key: string;
}

export interface CallChain<Call> {
  /** One kind of request that can make these calls, as a rule with one operation and one resource. */
  readonly request: Rule;
  /** In the order of the input. */
  readonly calls: readonly Call[];
  readonly weight: number;
}

/** The search among selectors can take exponential time. After so many steps it keeps the best chain so far. */
const MAX_STEPS = 20_000;

/**
 * Finds, for each kind of request, the calls with the largest total weight that one request can make. The heaviest of
 * these chains comes first.
 */
export function heaviestChains<Call extends PossibleCall>(calls: readonly Call[]): readonly CallChain<Call>[] {
  const chains = distinctRequests(calls.map(({ rules }) => rules)).map(({ request, matches }) => {
    const possible = withoutAlternatives(calls.filter((_, index) => matches[index]));
    // An object without a namespace matches every selector.
    const chain = request.scope === 'Cluster' ? possible : heaviestInOneNamespace(possible);
    return { request, calls: calls.filter((call) => chain.includes(call)), weight: chainWeight(chain) };
  });
  return chains.sort((a, b) => b.weight - a.weight);
}

interface MatchedRequest {
  readonly request: Rule;
  /** For each webhook, whether its rules match. */
  readonly matches: readonly boolean[];
}

/** Most clusters of a fleet have webhooks with the same rules. */
const knownRequests = memo<readonly MatchedRequest[]>(32);

/**
 * Returns one example request for each scope and each combination of webhooks that some request matches. `webhooks` has
 * the rules of each webhook.
 */
function distinctRequests(webhooks: readonly (readonly Rule[])[]): readonly MatchedRequest[] {
  return knownRequests(JSON.stringify(webhooks), () => {
    const matched = kindsOfRequests(webhooks.flat()).map((request) => ({
      request,
      matches: webhooks.map((rules) => rules.some((rule) => coversRule({ ...rule, apiVersions: ['*'] }, request))),
    }));
    return groupsOf(matched, ({ request, matches }) => `${request.scope} ${matches}`).map(([first]) => first);
  });
}

/**
 * Lists the kinds of requests that the rules match, each as a rule with one operation, group, resource and scope. Pods
 * come first, because they make the best example.
 */
function kindsOfRequests(rules: readonly Rule[]): readonly Rule[] {
  const distinct = (list: readonly Rule[]): readonly Rule[] =>
    groupsOf(list, (rule) => JSON.stringify(rule)).map(([rule]) => rule);
  const singles = distinct(distinct(rules.map((rule) => ({ ...rule, apiVersions: ['*'] }))).flatMap(singleRules));

  // One rule for `pods` of all groups and one for all resources of `apps` meet in a request that neither names.
  const wildcards = singles.filter(({ apiGroups, resources }) => String([apiGroups, resources]).includes('*'));
  const crossed = wildcards.flatMap((rule) => wildcards.flatMap((other) => commonRule(rule, other) ?? []));

  const isForPods = ({ resources }: Rule): number => Number(resources[0] === 'pods');
  return distinct([...singles, ...crossed].flatMap(inEachScope)).toSorted((a, b) => isForPods(b) - isForPods(a));
}

/**
 * Splits a rule by the scopes that its resource can have. It may name another scope, but no request comes from that.
 */
function inEachScope(rule: Rule): readonly Rule[] {
  const possible = mayMatchClusterScoped({ ...rule, scope: '*' }) ? ['Namespaced', 'Cluster'] : ['Namespaced'];
  return possible.filter((scope) => [scope, '*'].includes(rule.scope)).map((scope) => ({ ...rule, scope }));
}

/** Keeps only the heaviest of the calls that have the same key and selector, since a request meets at most one. */
function withoutAlternatives<Call extends PossibleCall>(calls: readonly Call[]): readonly Call[] {
  return groupsOf(calls, ({ key, namespaces }) => JSON.stringify([key, namespaces])).map((alternatives) =>
    alternatives.reduce((heaviest, call) => (call.weight > heaviest.weight ? call : heaviest)),
  );
}

/**
 * Finds the heaviest set of calls whose selectors can all hold for one namespace. It is a branch-and-bound search that
 * takes or skips each group of calls with the same selector.
 */
function heaviestInOneNamespace<Call extends PossibleCall>(calls: readonly Call[]): readonly Call[] {
  let best: readonly Call[] = [];
  let steps = 0;

  const search = (chosen: readonly Call[], candidates: readonly (readonly Call[])[]): void => {
    const required = chosen.flatMap(({ namespaces }) => namespaces);
    const possible = candidates.filter(([call]) => isSatisfiable([...required, ...(call?.namespaces ?? [])]));
    if (chainWeight(chosen) > chainWeight(best)) best = chosen;

    const [next, ...undecided] = possible;
    const canImprove = chainWeight(chosen) + chainWeight(possible.flat()) > chainWeight(best);
    if (!next || !canImprove || ++steps > MAX_STEPS) return;

    search([...chosen, ...next], undecided);
    search(chosen, undecided);
  };

  const bySelector = groupsOf(calls, ({ namespaces }) => JSON.stringify(namespaces));
  search([], bySelector);
  return best;
}

function chainWeight(calls: readonly PossibleCall[]): number {
  return calls.reduce((sum, { weight }) => sum + weight, 0);
}

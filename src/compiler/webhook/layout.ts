/**
 * Chooses which bindings of a phase share an entry. More entries can save calls, and keep more `Deny` bindings in
 * force during an outage, but a configuration has a size limit. So the best layout that fits is taken.
 *
 * An entry is a set of bindings that the function evaluates in one call (entries.ts). routing.ts calls `layOutEntries` once
 * for each phase, and adds the prefilters afterwards. The bindings are divided by access checks, then by API versions,
 * and then by `planEntries`. With `mutateFirst`, the files in order/ also join and sort the mutating entries.
 *
 * A binding's *checks* are its requirements on namespace labels and on the user's rights. The API server can make them
 * only for a whole webhook, which is why each further selector needs a further entry.
 */
import type { CompiledPolicies, Phase } from '#engine/policy';
import { groupsOf, order } from '#engine/values';
import { digestOfChecks } from '#engine/webhook';
import { planByAccess } from './access-variants.ts';
import { heaviestChains } from './call-chains.ts';
import { planByConversions } from './conversions.ts';
import { distinctBound } from './distinct-bound.ts';
import {
  boundIn,
  type EntryPlan,
  MOST_CHECKED,
  MOST_DENY_SELECTORS,
  type PolicyWithBinding,
  planEntries,
} from './entries.ts';
import { mixedVersions } from './generation-warnings.ts';
import { planMixedEntries } from './mixed-entries.ts';
import { joinEntries } from './order/join-entries.ts';
import { sortEntries } from './order/sort-entries.ts';
import { splitRequests } from './order/split-requests.ts';
import { plainEntries, type WebhookSettings } from './plain-entry.ts';
import { type AddressLimits, leavesRoomForFilters } from './room.ts';
import { type RoutingEntry, scopedRules } from './routing-entry.ts';
import { isEnforcing } from './subjects.ts';

export interface LayoutOptions extends WebhookSettings, AddressLimits {
  /** These four are as in `RoutingOptions`. */
  readonly lacksGuards: boolean;
  readonly mutateFirst: boolean;
  readonly splitsVersions: boolean;
  readonly carriesAccess: boolean;
  /** Whether the entries will get a prefilter. */
  readonly isFiltered: boolean;
}

/** The entries of one phase, in the order of their webhooks. */
export interface EntryLayout {
  readonly plans: readonly EntryPlan[];
  /** One for each plan. */
  readonly entries: readonly RoutingEntry[];
}

/**
 * The sets of policies that the entries must serve. The first is enforced in the cluster. The others are a previous
 * revision, a canary or a shadow.
 */
type Views = readonly [CompiledPolicies, ...CompiledPolicies[]];

/** Divides bindings that need the same conversions and access checks. */
type Grouping = (bound: readonly PolicyWithBinding[]) => readonly EntryPlan[];

/**
 * With a prefilter, how many namespace selectors of `Deny` bindings get a webhook. The first number that fits is taken,
 * so the list must descend.
 */
const DENY_SELECTOR_LIMITS = [MOST_DENY_SELECTORS, 56, 48, 40, 32, 24, 16, 14, 12, 10];

/** Mutating entries are joined if a request could otherwise make more calls. A joined entry needs up to three. */
const MOST_MUTATING_CALLS = 3;

/** Into how many webhooks a joined entry may be split. The first number that fits is taken. */
const SPLIT_LIMITS = [16, 8, 4, 2];

/**
 * Chooses the entries of a phase. With `mutateFirst`, mutations of both failure policies share entries
 * (mixed-entries.ts) if that makes fewer calls.
 */
export function layOutEntries(phase: Phase, views: Views, options: LayoutOptions): EntryLayout {
  const layOut = layoutMaker(phase, views, options);
  if (phase === 'validate') return validatingLayout(layOut, views[0], options);

  const unmixed = mutatingLayout(layOut, planEntries, views[0], options);
  const canGuard = !options.lacksGuards && options.lacks !== 'conditions';
  if (!options.mutateFirst || !canGuard || unmixed.entries.length < 2) return unmixed;

  // Even without a prefilter, an entry with `IfNeeded` is called again after the patch of the next one.
  const calls = (layout: EntryLayout): number => mostCalls(layout, { isFiltered: true });
  const mixed = mutatingLayout(layOut, planMixedEntries, views[0], options);
  return mixed.entries.some(({ isMixed }) => isMixed) && calls(mixed) < calls(unmixed) ? mixed : unmixed;
}

/**
 * Lays out the mutating entries of a grouping. With `mutateFirst`, they are joined if a request could otherwise make
 * too many calls, and if the joined layout fits and makes fewer.
 */
function mutatingLayout(
  layOut: (grouping: Grouping) => EntryLayout,
  grouping: Grouping,
  main: CompiledPolicies,
  options: LayoutOptions,
): EntryLayout {
  const separate = layOut(grouping);
  const calls = options.mutateFirst ? mostCalls(separate, options) : 0;
  if (calls <= MOST_MUTATING_CALLS) return separate;

  const exceptions = main.activeExceptions ?? [];
  for (const mostWebhooks of SPLIT_LIMITS) {
    const joined = layOut((bound) => joinEntries(grouping(bound), { ...options, mostWebhooks, exceptions }));
    if (leavesRoomForFilters(joined.entries, options)) return mostCalls(joined, options) < calls ? joined : separate;
  }
  return separate;
}

/**
 * Chooses the validating entries, so that as many namespace selectors of `Deny` bindings as fit get their own webhook.
 * The prefilter is exact for a binding only if the API server matches its selector. Without a prefilter, only the first
 * `MOST_CHECKED - 1` selectors are preferred.
 */
function validatingLayout(
  layOut: (grouping: Grouping) => EntryLayout,
  main: CompiledPolicies,
  options: LayoutOptions,
): EntryLayout {
  const selectors = denySelectors(main, options);
  const layoutPreferring = (count: number): EntryLayout =>
    layOut((bound) => planEntries(bound, selectors.slice(0, count)));

  const fewest = MOST_CHECKED - 1;
  const limits = options.isFiltered && selectors.length > fewest ? DENY_SELECTOR_LIMITS : [];
  for (const count of new Set(limits.map((limit) => Math.min(limit, selectors.length)))) {
    const layout = layoutPreferring(count);
    if (leavesRoomForFilters(layout.entries, options)) return layout;
  }
  return layoutPreferring(fewest);
}

/**
 * Lists the digests of the checks of `Deny` bindings. Those with the most bindings that an outage can enforce come
 * first.
 */
function denySelectors(main: CompiledPolicies, settings: WebhookSettings): readonly string[] {
  const denying = boundIn(main, 'validate', settings).filter(
    ({ binding, terms, checks }) => isEnforcing(binding) && terms.length > 0 && digestOfChecks(checks) !== '',
  );

  return groupsOf(denying, ({ checks }) => digestOfChecks(checks))
    .map((members) => ({
      digest: digestOfChecks(members[0].checks),
      closing: members.filter(({ policy }) => policy.failurePolicy !== 'Ignore').length,
    }))
    .sort((a, b) => b.closing - a.closing || order(a.digest, b.digest))
    .map(({ digest }) => digest);
}

/**
 * Returns a function that lays out the bindings of all views with a given grouping. It first separates them by access
 * checks and by conversions, so the grouping only divides further.
 */
function layoutMaker(phase: Phase, views: Views, options: LayoutOptions): (grouping: Grouping) => EntryLayout {
  const [main] = views;
  const isSorted = phase === 'mutate' && options.mutateFirst;
  const matching = views.flatMap((view) => boundIn(view, phase, options)).filter(({ terms }) => terms.length > 0);
  const bound = distinctBound(matching, isSorted);
  const isMixed = views.some((view) => mixedVersions(bound, view).length > 0);

  return (grouping) => {
    const byConversions: Grouping = (members) =>
      options.splitsVersions ? planByConversions(members, main.customResources, isMixed, grouping) : grouping(members);
    const grouped = options.carriesAccess ? planByAccess(bound, options.lacks, byConversions) : byConversions(bound);

    const plans = isSorted ? splitRequests(sortEntries(grouped, main.activeExceptions ?? [])) : grouped;
    return { plans, entries: plainEntries(phase, plans, options) };
  };
}

/**
 * Counts the most calls that one request can make. With a prefilter, an entry with `IfNeeded` counts twice, since it is
 * in the late configuration too. Without one, a mixed entry does, since its guard is called too.
 */
function mostCalls({ entries }: EntryLayout, { isFiltered }: Pick<LayoutOptions, 'isFiltered'>): number {
  const calls = entries.map(({ webhook, isMixed }, index) => ({
    rules: scopedRules(webhook),
    namespaces: webhook.namespaceSelector?.matchExpressions ?? [],
    weight: (isFiltered || isMixed) && webhook.reinvocationPolicy === 'IfNeeded' ? 2 : 1,
    key: String(index),
  }));
  return heaviestChains(calls)[0]?.weight ?? 0;
}

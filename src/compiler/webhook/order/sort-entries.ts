/**
 * Orders mutating entries so that policies run by name wherever that matters. If `a` and `c` share an entry, and `b`
 * must run between them in another, the first entry is split into two ranges of names. That costs a call, so it is
 * done only where no order of whole entries is right.
 *
 * An entry is a set of bindings that the function evaluates in one call (../entries.ts). layout.ts calls this with
 * `mutateFirst`. A range becomes part of the entry's name, by which the function selects the policies
 * (src/engine/webhook/name-range.ts).
 */
import type { CompiledException } from '#engine/policy';
import { groupsOf, order } from '#engine/values';
import { entryName } from '#engine/webhook';
import type { EntryPlan, PolicyWithBinding } from '../entries.ts';
import { LONGEST_ENTRY_NAME } from '../plain-entry.ts';
import { mustPrecede, selectsByLabelOf } from './dependencies.ts';

/** Policies of one entry that are consecutive by name. The slices and their predecessors form an acyclic graph. */
interface Slice {
  readonly plan: EntryPlan;
  /** Its bindings, sorted by the names of their policies. */
  readonly bound: PolicyWithBinding[];
  /** The slices that must be called before it. */
  readonly predecessors: Set<Slice>;
}

/**
 * Sorts the entries, and splits one into ranges of names where it must. If the names of the ranges get too long, it
 * begins again without `maySplit`, and some policies can stay out of order.
 */
export function sortEntries(
  plans: readonly EntryPlan[],
  exceptions: readonly CompiledException[],
  maySplit = true,
): readonly EntryPlan[] {
  if (plans.length < 2) return plans;

  const slices = slicesOf(plans, exceptions, maySplit);
  const sorted = topologicalOrder(slices).map((slice) => planOf(slice, slices));
  const isTooLong = sorted.some(({ scope }) => scope.range && entryName(scope).length > LONGEST_ENTRY_NAME);
  return isTooLong ? sortEntries(plans, exceptions, false) : sorted;
}

/**
 * Divides the entries into slices. In the order of names, each policy joins the last slice of its entry, unless that
 * makes a cycle. The result has the order of `plans`.
 */
function slicesOf(
  plans: readonly EntryPlan[],
  exceptions: readonly CompiledException[],
  maySplit: boolean,
): readonly Slice[] {
  const policies = plans
    .flatMap((plan) => groupsOf(plan.bound, ({ policy }) => policy.name).map((bindings) => ({ plan, bindings })))
    .sort((a, b) => order(a.bindings[0].policy.name, b.bindings[0].policy.name));
  const slices: Slice[] = [];

  for (const { plan, bindings } of policies) {
    const { earlier, later } = placeAmong(slices, bindings, exceptions);
    const last = slices.findLast((slice) => slice.plan === plan);
    const makesCycle = (joined: Slice): boolean =>
      earlier.some((slice) => slice !== joined && follows(slice, joined)) ||
      later.some((slice) => slice !== joined && follows(joined, slice));
    const isNew = !last || (maySplit && makesCycle(last));

    const slice: Slice = isNew ? { plan, bound: [], predecessors: new Set() } : last;
    if (isNew) slices.push(slice);
    slice.bound.push(...bindings);
    for (const predecessor of earlier) orderIfPossible(predecessor, slice);
    for (const successor of later) orderIfPossible(slice, successor);
  }

  return plans.flatMap((plan) => slices.filter((slice) => slice.plan === plan));
}

/**
 * The slices that must run before and after the bindings of the next policy.
 *
 * k8s: the selectors of all native policies are matched before any policy runs, and that of a webhook when its
 * turn comes. So a binding also runs before those that write the labels of its selector, unless it depends on them.
 */
function placeAmong(
  slices: readonly Slice[],
  bindings: readonly PolicyWithBinding[],
  exceptions: readonly CompiledException[],
): Readonly<Record<'earlier' | 'later', readonly Slice[]>> {
  const precedes = (first: PolicyWithBinding, second: PolicyWithBinding): boolean =>
    mustPrecede(first, second, exceptions);
  const earlier = slices.filter(
    ({ bound }) => somePair(bound, bindings, precedes) || somePair(bound, bindings, selectsByLabelOf),
  );
  const labelling = slices.filter(({ bound }) => somePair(bindings, bound, selectsByLabelOf));
  return { earlier, later: labelling.filter((slice) => !earlier.some((other) => follows(other, slice))) };
}

function somePair(
  firsts: readonly PolicyWithBinding[],
  seconds: readonly PolicyWithBinding[],
  holds: typeof selectsByLabelOf,
): boolean {
  return firsts.some((first) => seconds.some((second) => holds(first, second)));
}

/** Records that `first` runs before `second`, unless that would make a cycle. */
function orderIfPossible(first: Slice, second: Slice): void {
  if (!follows(first, second)) second.predecessors.add(first);
}

/** Whether `slice` must run after `other`, directly or through others. It is also true for a slice and itself. */
function follows(slice: Slice, other: Slice): boolean {
  return topologicalOrder([slice]).includes(other);
}

/**
 * Returns the slices and all their predecessors, each after its own predecessors. Apart from that, the given order
 * stays.
 */
function topologicalOrder(slices: readonly Slice[]): readonly Slice[] {
  const sorted = new Set<Slice>();
  const visit = (slice: Slice): void => {
    if (sorted.has(slice)) return;
    slice.predecessors.forEach(visit);
    sorted.add(slice);
  };

  slices.forEach(visit);
  return [...sorted];
}

/** Turns a slice into an entry. If its entry has several slices, each gets a range of policy names. */
function planOf(slice: Slice, all: readonly Slice[]): EntryPlan {
  const { plan, bound } = slice;
  const siblings = all.filter((other) => other.plan === plan);
  if (siblings.length === 1) return plan;

  const index = siblings.indexOf(slice);
  const previous = siblings[index - 1];
  const next = siblings[index + 1];
  const range = {
    ...(previous && { from: separatingPrefix(previous, slice) }),
    ...(next && { before: separatingPrefix(slice, next) }),
  };
  return { ...plan, bound, scope: { ...plan.scope, range } };
}

/**
 * Finds the shortest prefix of a name that separates two slices: `pools-3` between `pools-1-gold` and `pools-3-rest`.
 *
 * The result is the inclusive `from` of the upper slice, and the exclusive `before` of the lower one.
 */
function separatingPrefix(lower: Slice, upper: Slice): string {
  const below = lower.bound.at(-1)?.policy.name ?? '';
  const name = upper.bound[0]?.policy.name ?? '';
  const prefixes = Array.from(name, (_, index) => name.slice(0, index + 1));
  // A word of a DNS name cannot end in a dash.
  return prefixes.find((prefix) => prefix > below && !prefix.endsWith('-')) ?? name;
}

/**
 * Divides bindings into the *entries* of one webhook configuration. An entry is a set of bindings that the function
 * evaluates in one call.
 *
 * Each entry is a further call, and mutating ones run one after the other. So bindings share an entry unless they need
 * different values in one of the webhook's fields, or the function would have to ask the cluster for something that the
 * API server can check for a separate entry (`Checks`).
 *
 * A binding's *checks* are those two things: its requirements on the labels of the namespace, and its match conditions
 * that ask `authorizer`. They are not the glossary's named validations. `digestOfChecks` gives `''` if there are none.
 *
 * layout.ts calls `planEntries`, and plain-entry.ts turns each plan into a webhook. The function never sees a plan: it
 * selects the bindings again from the entry's name in the URL (`policiesOfEntry` in src/engine/webhook/entry.ts). So a
 * plan's `scope` must describe the bindings in its `bound`, and no binding of another entry.
 */

import type { CompiledBinding, CompiledPolicies, CompiledPolicy, Phase } from '#engine/policy';
import { groupBy, memoFor } from '#engine/values';
import { type Checks, classOf, digestOfChecks, type EntryScope, entryChecksOf, type Lacking } from '#engine/webhook';
import type { Share } from './routing-entry.ts';
import { bindingTerms, type MatchTerm, namesOnlyExcluded } from './terms.ts';

/** An entry before it becomes a webhook. */
export interface EntryPlan {
  /** What tells its bindings from those of other entries. It becomes the entry's name. */
  readonly scope: EntryScope;
  readonly failurePolicy: 'Fail' | 'Ignore';
  readonly reinvocationPolicy: 'Never' | 'IfNeeded';
  /** What the entry checks for all its policies. */
  readonly checks: Checks;
  readonly bound: readonly PolicyWithBinding[];
  /** Set for a joined entry (order/join-entries.ts): the namespace selectors by which to split its requests later. */
  readonly splitBy?: readonly Checks[];
  /** Set for each of the entries that such a split produces. */
  readonly share?: Share;
  /** Set if it is for mutations of both failure policies (mixed-entries.ts). Its own is then `Fail`. */
  readonly isMixed?: true;
}

export interface PolicyWithBinding {
  readonly policy: CompiledPolicy;
  readonly binding: CompiledBinding;
  /** The requests that both match, apart from `checks`. Empty if there are none. */
  readonly terms: readonly MatchTerm[];
  /** Whether they name only excluded namespaces. Any terms are then for objects without a namespace. */
  readonly isOnlyForExcluded: boolean;
  readonly checks: Checks;
  /** The failure policy and the reinvocation policy that its entry must have. */
  readonly failurePolicy: EntryPlan['failurePolicy'];
  readonly reinvocationPolicy: EntryPlan['reinvocationPolicy'];
}

/** What the entries of a cluster depend on besides the policies. */
export interface EntrySettings {
  /** Namespaces that no policy is enforced in. */
  readonly excluded: readonly string[];
  /** Whether entries may fail closed. Otherwise all ignore failures. */
  readonly failClosed: boolean;
  /** What the cluster cannot evaluate in a webhook: any match `conditions`, or `selectors` in access checks. */
  readonly lacks?: Lacking;
}

/**
 * The most entries into which checks divide the bindings of one failure policy and reinvocation policy. Only preferred
 * checks (`planEntries`) can exceed it. For the remaining bindings the function makes the checks itself, and so needs
 * facts such as the labels of namespaces.
 */
export const MOST_CHECKED = 8;

/** The most selectors of `Deny` bindings that get an entry with a prefilter. docs/reference/limits.md states it. */
export const MOST_DENY_SELECTORS = 64;

/** The checks of an entry for which the API server checks nothing. */
export const UNCHECKED: Checks = { namespace: [], access: [] };

/**
 * These two lists give the order of the entries. `IfNeeded` comes last: fewer changes then follow its call, so it is
 * reinvoked less often.
 */
const FAILURE_POLICIES = ['Fail', 'Ignore'] as const;
const REINVOCATION_POLICIES = ['Never', 'IfNeeded'] as const;

const boundSets = memoFor<readonly PolicyWithBinding[]>();

/** Pairs each policy of a phase with each of its bindings. */
export function boundIn(
  compiled: CompiledPolicies,
  phase: Phase,
  settings: EntrySettings,
): readonly PolicyWithBinding[] {
  const policies = phase === 'validate' ? compiled.validating : compiled.mutating;
  const { excluded, failClosed, lacks } = settings;
  return boundSets(policies, JSON.stringify([excluded, failClosed, lacks]), () => boundPolicies(policies, settings));
}

/** Builds a `PolicyWithBinding` for each binding of these policies, for requests outside of the excluded namespaces. */
function boundPolicies(
  policies: readonly CompiledPolicy[],
  { excluded, failClosed, lacks }: EntrySettings,
): readonly PolicyWithBinding[] {
  return policies.flatMap((policy) =>
    policy.bindings.map((binding) => ({
      policy,
      binding,
      terms: bindingTerms(policy, binding, excluded),
      isOnlyForExcluded: namesOnlyExcluded(policy, binding, excluded),
      checks: entryChecksOf(policy, binding, lacks),
      // `classOf` gives the failure policy and the reinvocation policy.
      ...classOf(policy, lacks),
      ...(!failClosed && { failurePolicy: 'Ignore' as const }),
    })),
  );
}

/**
 * Groups the bindings of one phase into entries: first by failure policy and reinvocation policy, then by their checks.
 * The API server makes all checks whose digests are in `preferred`.
 *
 * Take two bindings without checks, and one with a namespace selector whose digest is `d`. If they have the same
 * failure policy, that gives two entries, with the scopes `{ not: [d] }` and `{ only: d }`.
 */
export function planEntries(
  bound: readonly PolicyWithBinding[],
  preferred: readonly string[] = [],
): readonly EntryPlan[] {
  const classes = REINVOCATION_POLICIES.flatMap((reinvocationPolicy) =>
    FAILURE_POLICIES.map((failurePolicy) => ({ reinvocationPolicy, failurePolicy })),
  );
  const groups = classes.map((policyClass) => ({
    ...policyClass,
    members: bound.filter(
      ({ failurePolicy, reinvocationPolicy }) =>
        failurePolicy === policyClass.failurePolicy && reinvocationPolicy === policyClass.reinvocationPolicy,
    ),
  }));

  const used = groups.filter(({ members }) => members.length > 0);

  return used.flatMap(({ members, failurePolicy, reinvocationPolicy }) => {
    // A scope names a field only if it tells entries apart.
    const failurePoliciesDiffer = used.some((other) => other.failurePolicy !== failurePolicy);
    const reinvocationsDiffer = used.some((other) => other.reinvocationPolicy !== reinvocationPolicy);
    const classScope = {
      ...(failurePoliciesDiffer && { failurePolicy }),
      ...(reinvocationsDiffer && { reinvocationPolicy }),
    };

    return planByChecks(members, preferred).map(({ scope, ...plan }) => ({
      ...plan,
      failurePolicy,
      reinvocationPolicy,
      scope: { ...classScope, ...scope },
    }));
  });
}

type PartialPlan = Pick<EntryPlan, 'scope' | 'checks' | 'bound'>;

/** Bindings with the same checks. */
interface CheckGroup {
  readonly digest: string;
  readonly members: readonly PolicyWithBinding[];
}

/**
 * Makes one entry for each group that `separateGroups` chooses, and before them one for the rest. The API server makes
 * the checks of the rest only if that is a single group.
 */
function planByChecks(bound: readonly PolicyWithBinding[], preferred: readonly string[]): readonly PartialPlan[] {
  const groups = [...groupBy(bound, ({ checks }) => digestOfChecks(checks))]
    .map(([digest, members]): CheckGroup => ({ digest, members }))
    .sort(uncheckedThenLargest);
  const separate = separateGroups(groups, preferred).toSorted(byDigest);
  const remaining = groups.filter((group) => !separate.includes(group));

  const [first] = remaining;
  const isChecked = first !== undefined && first.digest !== '' && remaining.length === 1;
  const ofRemaining = {
    scope: {
      ...(separate.length > 0 && { not: separate.map(({ digest }) => digest) }),
      ...(isChecked && { checked: [first.digest] }),
    },
    checks: isChecked ? sharedChecks(first.members) : UNCHECKED,
    bound: remaining.flatMap(({ members }) => members),
  };

  return [
    ...(first ? [ofRemaining] : []),
    ...separate.map(({ digest, members }) => ({
      scope: { only: digest },
      checks: sharedChecks(members),
      bound: members,
    })),
  ];
}

/**
 * Chooses the groups that get an entry of their own: all but the first, which stays in the entry for the rest. If there
 * are too many, it chooses the preferred ones, leaves the first other group in that entry, and fills up with the next.
 *
 * `groups` must start with the group without checks, if there is one, and continue from largest to smallest.
 */
function separateGroups(groups: readonly CheckGroup[], preferred: readonly string[]): readonly CheckGroup[] {
  if (groups.length <= MOST_CHECKED) return groups.slice(1);

  const chosen = groups.filter(({ digest }) => preferred.includes(digest));
  const notPreferred = groups.filter((group) => !chosen.includes(group));
  return [...chosen, ...notPreferred.slice(1, Math.max(1, MOST_CHECKED - chosen.length))];
}

function uncheckedThenLargest(a: CheckGroup, b: CheckGroup): number {
  return Number(b.digest === '') - Number(a.digest === '') || b.members.length - a.members.length || byDigest(a, b);
}

function byDigest(a: CheckGroup, b: CheckGroup): number {
  return a.digest < b.digest ? -1 : 1;
}

/** Returns the checks of bindings that all have the same. */
function sharedChecks([first]: readonly PolicyWithBinding[]): Checks {
  return first?.checks ?? UNCHECKED;
}

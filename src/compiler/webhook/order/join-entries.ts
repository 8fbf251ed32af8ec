/**
 * Joins mutating entries that differ only in namespace selector or `reinvocationPolicy`, so that one call runs all
 * their policies by name. split-requests.ts then gives each combination of the selectors a webhook.
 *
 * An entry is a set of bindings that the function evaluates in one call (../entries.ts). layout.ts tries this with
 * `mutateFirst`, if a request could otherwise make too many calls. An entry's *checks* are its requirements on
 * namespace labels and its access conditions, and their digest is `''` if it has none.
 */
import type { CompiledException } from '#engine/policy';
import { groupsOf } from '#engine/values';
import { type Checks, digestOfChecks, entryChecksOf, type Lacking } from '#engine/webhook';
import { type EntryPlan, type PolicyWithBinding, UNCHECKED } from '../entries.ts';
import { mayMatchNamespaces } from '../scopes.ts';
import { mustPrecede } from './dependencies.ts';
import { namespaceSets } from './split-requests.ts';

export interface JoinOptions {
  /** How many webhooks one call may get. Selectors that would need more keep an entry of their own. */
  readonly mostWebhooks: number;
  readonly exceptions: readonly CompiledException[];
  readonly lacks?: Lacking;
}

/**
 * Joins the entries from `planEntries` that have the same failure policy. The API server still matches each selector
 * that it would have matched for the separate entries.
 */
export function joinEntries(plans: readonly EntryPlan[], options: JoinOptions): readonly EntryPlan[] {
  // No name selects all `Fail` mutations together with only the `IfNeeded` ones among those with `Ignore`.
  if (plans.some(({ isMixed }) => isMixed) && !plans.every(({ isMixed }) => isMixed)) return plans;

  return groupsOf(plans, ({ failurePolicy }) => failurePolicy).flatMap((sameMode) =>
    sameMode.length > 1 ? joinPlans(sameMode, options) : sameMode,
  );
}

/**
 * Joins entries with one failure policy. Returns the joined entry, followed by entries for the checks that cannot be
 * joined. The joined one has `reinvocationPolicy: Never`, and split-requests.ts later restores the reinvocation of its
 * policies.
 */
function joinPlans(plans: readonly [EntryPlan, ...EntryPlan[]], options: JoinOptions): readonly EntryPlan[] {
  const [{ failurePolicy, scope, isMixed }] = plans;
  // The new names have the failure policy only if the old ones did, that is, if it tells entries apart.
  const failureScope = scope.failurePolicy && { failurePolicy };
  const bound = plans.flatMap((plan) => plan.bound);

  const checked = groupsOf(plans, ({ checks }) => digestOfChecks(checks))
    .map(([{ checks }]) => checks)
    .filter((checks) => digestOfChecks(checks) !== '');
  const splitBy = selectorsToJoin(checked, bound, options);
  const separateDigests = checked.filter((checks) => !splitBy.includes(checks)).map(digestOfChecks);
  const staysSeparate = ({ checks }: PolicyWithBinding): boolean => separateDigests.includes(digestOfChecks(checks));

  const joined: EntryPlan = {
    scope: { ...failureScope, not: separateDigests },
    failurePolicy,
    reinvocationPolicy: 'Never',
    checks: UNCHECKED,
    bound: bound.filter((member) => !staysSeparate(member)),
    splitBy,
  };
  const separatePlans = groupsOf(
    bound.filter(staysSeparate),
    (member) => member.reinvocationPolicy + digestOfChecks(member.checks),
  ).map((members): EntryPlan => {
    const [{ reinvocationPolicy, checks }] = members;
    const separateScope = { ...failureScope, reinvocationPolicy, only: digestOfChecks(checks) };
    return { scope: separateScope, failurePolicy, reinvocationPolicy, checks, bound: members };
  });

  const used = [joined, ...separatePlans].filter((plan) => plan.bound.length > 0);
  return used.map((plan) => ({ ...plan, ...(isMixed && { isMixed }) }));
}

/**
 * Chooses as many selectors as fit into `mostWebhooks`. Those whose mutations depend on others come first: left apart,
 * they could force an entry to be split into ranges of names (sort-entries.ts).
 */
function selectorsToJoin(
  checked: readonly Checks[],
  bound: readonly PolicyWithBinding[],
  options: JoinOptions,
): readonly Checks[] {
  const excluded = unjoinableDigests(checked, bound, options.lacks);
  const candidates = checked.filter((checks) => !excluded.has(digestOfChecks(checks)));
  const dependent = candidates.filter((checks) => hasDependency(digestOfChecks(checks), bound, options.exceptions));

  const chosen: Checks[] = [];
  for (const checks of new Set([...dependent, ...candidates]))
    if (namespaceSets([...chosen, checks]).length <= options.mostWebhooks) chosen.push(checks);
  return chosen;
}

/** Returns the digests of the checks that must keep an entry of their own. */
function unjoinableDigests(
  checked: readonly Checks[],
  bound: readonly PolicyWithBinding[],
  lacks: Lacking | undefined,
): ReadonlySet<string> {
  // A patch can change the labels of a Namespace, and its request could then match two of the webhooks.
  const isUnstable = ({ terms }: PolicyWithBinding): boolean => terms.some(({ rule }) => mayMatchNamespaces(rule));
  const unjoinable = bound.filter((member) => member.checks.access.length > 0 || isUnstable(member));

  // The function skips a policy's selectors only if the API server has matched those of all its bindings in the call.
  // So if the function has to match one binding of a policy, none of that policy's bindings is joined.
  const checkedDigests = checked.map(digestOfChecks);
  const siblingChecks = bound
    .filter(({ checks }) => !checkedDigests.includes(digestOfChecks(checks)))
    .flatMap(({ policy }) => policy.bindings.map((binding) => entryChecksOf(policy, binding, lacks)));

  return new Set([...unjoinable.map(({ checks }) => checks), ...siblingChecks].map(digestOfChecks));
}

/** Whether the order matters between some binding with these checks and some binding with others. */
function hasDependency(
  digest: string,
  bound: readonly PolicyWithBinding[],
  exceptions: readonly CompiledException[],
): boolean {
  const withChecks = bound.filter(({ checks }) => digestOfChecks(checks) === digest);
  const withOtherChecks = bound.filter((member) => !withChecks.includes(member));

  return withChecks.some((member) =>
    withOtherChecks.some((other) => mustPrecede(member, other, exceptions) || mustPrecede(other, member, exceptions)),
  );
}

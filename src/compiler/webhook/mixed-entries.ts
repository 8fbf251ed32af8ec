/**
 * Lets mutations with `failurePolicy: Fail` and with `Ignore` share an entry, so that one call applies all their
 * patches. Such an entry is *mixed*.
 *
 * Its closed webhook has the filters of the `Fail` policies, so an outage refuses the same requests as without mixing.
 * Its open webhook gets the requests that only an `Ignore` policy needs. Either call runs all the policies.
 *
 * An entry is a set of bindings that the function evaluates in one call (entries.ts). layout.ts mixes entries where
 * that saves calls.
 */
import { extensionsOf } from '#compiler/compile/expressions/extension-calls.ts';
import { casesOf } from '#compiler/prefilter';
import { type CompiledPolicies, expressionsOf, isAlwaysBundled, readsName } from '#engine/policy';
import { groupsOf } from '#engine/values';
import { digestOfChecks } from '#engine/webhook';
import { type EntryPlan, MOST_CHECKED, type PolicyWithBinding, planEntries } from './entries.ts';

/**
 * Whether a binding can be in a mixed entry. `view` has its params.
 *
 * The patch of the open webhook's call can make the closed one's condition true, so a policy must bear running twice.
 * And the function fails a closed webhook's call if any policy is undecided, which an `Ignore` policy must not cause.
 */
export function canMix(bound: PolicyWithBinding, view: CompiledPolicies): boolean {
  return bound.reinvocationPolicy === 'IfNeeded' && (bound.failurePolicy === 'Fail' || isAlwaysDecided(bound, view));
}

/** Whether the function needs nothing but the request and the bundle: no facts, no registry, and no custom schema. */
function isAlwaysDecided({ policy, binding, terms }: PolicyWithBinding, { params }: CompiledPolicies): boolean {
  const { paramKind } = policy;
  const { paramRef } = binding;
  const ofKind = params.filter(
    ({ apiVersion, kind }) => apiVersion === paramKind?.apiVersion && kind === paramKind?.kind,
  );

  const hasParams = !paramKind || !paramRef || isAlwaysBundled(paramKind, paramRef, ofKind);
  const readsFacts = ['namespaceObject', 'authorizer'].some((name) => readsName(expressionsOf(policy), name));
  const hasKnownKinds = terms.flatMap(({ rule }) => casesOf(rule)).every(({ version }) => version !== undefined);
  return hasParams && hasKnownKinds && !readsFacts && extensionsOf(policy).length === 0;
}

/**
 * Like `planEntries`, but it mixes the bindings that have `reinvocationPolicy: IfNeeded`. It mixes all of them or
 * none, because an entry's name cannot tell some `Ignore` policies from others. `unmixable` has the names of the
 * bindings for which `canMix` is false.
 */
export function planMixedEntries(
  bound: readonly PolicyWithBinding[],
  unmixable: ReadonlySet<string>,
): readonly EntryPlan[] {
  const reinvoked = bound.filter(({ reinvocationPolicy }) => reinvocationPolicy === 'IfNeeded');
  const hasBothPolicies = groupsOf(reinvoked, ({ failurePolicy }) => failurePolicy).length > 1;
  // With more selectors than that, the function would need facts to match some of them.
  const fitsSelectors = groupsOf(reinvoked, ({ checks }) => digestOfChecks(checks)).length <= MOST_CHECKED;
  if (!hasBothPolicies || !fitsSelectors || reinvoked.some(({ binding }) => unmixable.has(binding.name)))
    return planEntries(bound);

  const asFailing = bound.map((member) =>
    reinvoked.includes(member) ? { ...member, failurePolicy: 'Fail' as const } : member,
  );
  return planEntries(asFailing).map((plan) => {
    if (plan.reinvocationPolicy === 'Never') return plan;

    const { failurePolicy: _, ...scope } = plan.scope;
    return { ...plan, scope, isMixed: true };
  });
}

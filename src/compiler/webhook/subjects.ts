/**
 * Converts the bindings of an entry into the input of the prefilter's compiler. A *subject* is one binding with all
 * that its filter depends on (../prefilter/subject.ts).
 *
 * prefilter.ts compiles subjects into webhooks. covers.ts and outage.ts build them again for later policies, and look
 * for their digests in the stored routing. The text that `selectorsOf` writes is in those digests, so it must stay
 * stable.
 */

import {
  type BindingSubject,
  bindingFilter,
  bindingSubject,
  type EntryMember,
  isWildcardRule,
  versionObstacle,
} from '#compiler/prefilter';
import type { CompiledBinding, CompiledPolicies, CompiledValidatingBinding } from '#engine/policy';
import { allPolicies, type CompiledPolicy } from '#engine/policy';
import { memoFor } from '#engine/values';
import { CACHED_ENTRIES, EVERYTHING, policiesOfEntry } from '#engine/webhook';
import { allOf, namespaceText, objectLabelsCondition, ruleText } from './condition-text.ts';
import { isForJoiningNodes } from './joining-nodes.ts';
import { type RoutingEntry, scopedRules } from './routing-entry.ts';
import { mayMatchClusterScoped } from './scopes.ts';
import { bindingTerms } from './terms.ts';

const subjects = memoFor<readonly BindingSubject[]>(CACHED_ENTRIES);
const knownSelectors = memoFor<BindingSubject['selectors']>();

/**
 * Returns a subject for each binding that an entry evaluates. The subjects lack the namespace selectors and access
 * checks that the entry's webhook already tests.
 */
export function subjectsOf(
  { phase, name, share }: Pick<RoutingEntry, 'phase' | 'name' | 'share'>,
  compiled: CompiledPolicies,
  excluded: readonly string[],
): readonly BindingSubject[] {
  const all = subjects(compiled, JSON.stringify([phase, name, excluded]), () =>
    subjectsIn(policiesOfEntry(compiled, phase, name), excluded),
  );
  if (share?.scope !== 'Cluster') return all;

  // This entry gets only the objects without a namespace (order/split-requests.ts).
  return all.filter(({ selectors }) => selectors.some(({ rule }) => mayMatchClusterScoped(rule)));
}

/** Builds a subject for each binding that can match a request outside of the excluded namespaces. */
function subjectsIn(compiled: CompiledPolicies, excluded: readonly string[]): readonly BindingSubject[] {
  return allPolicies(compiled).flatMap((policy) =>
    policy.bindings.flatMap((binding, index) => {
      const selectors = knownSelectors(policy, `${index} ${excluded}`, () => selectorsOf(policy, binding, excluded));
      return selectors.length === 0 ? [] : [bindingSubject(compiled, policy, binding, selectors)];
    }),
  );
}

/**
 * Writes each term of a binding as a rule and one CEL condition. The policy's match conditions are left out, since the
 * prefilter translates them itself.
 */
function selectorsOf(
  policy: CompiledPolicy,
  binding: CompiledBinding,
  excluded: readonly string[],
): BindingSubject['selectors'] {
  const terms = bindingTerms({ ...policy, matchConditions: [] }, binding, excluded);

  return terms.map(({ rule, namespaces, objects, conditions }) => {
    // The prefilter is compiled separately for each operation and resource (../prefilter/cases.ts). So the condition
    // need not test the operation nor, without wildcards, the group and resource.
    const leftToTest = isWildcardRule(rule) ? { ...rule, operations: ['*'] } : { ...EVERYTHING, scope: rule.scope };
    const ofRule = conditions.filter(isForJoiningNodes).map(({ expression }) => expression);
    const texts = [
      ruleText(leftToTest, false),
      ...conditions.filter((condition) => !isForJoiningNodes(condition)).map(({ expression }) => expression),
      namespaceText(namespaces),
    ];
    const condition = allOf([...texts, ...objects.map(objectLabelsCondition)]);
    return { rule, condition, ...(ofRule.length > 0 && { ruleCondition: allOf(ofRule) }) };
  });
}

/**
 * Returns the filter of a binding within its entry. It can get a further obstacle there, because the rules of other
 * policies can change the version in which objects arrive.
 *
 * An *obstacle* is a reason why the filter can be true for a compliant request too.
 */
export function filterIn(
  { webhook }: RoutingEntry,
  subject: BindingSubject,
  { customResources }: CompiledPolicies,
  kubernetes: string | undefined,
): EntryMember['filter'] {
  const filter = bindingFilter(subject, kubernetes);
  const obstacle = filter.obstacle ?? versionObstacle(subject, scopedRules(webhook), customResources);
  return { ...filter, obstacle };
}

/**
 * Decides which effects of a binding fail closed. The denials of a validating policy with `failurePolicy: Fail` do so
 * if the binding is filtered. Warnings never do. Other denials and patches follow the entry's failure policy, or in
 * a mixed entry that of their policy.
 *
 * In the result, `actions` is what the binding's actions cause, or a patch. `denial` is an error that denies whatever
 * the actions are. For a `Warn` binding it fails closed only if the filter is exact, and so tells that there is one.
 */
export function failModeOf(
  { policy, binding }: BindingSubject,
  { webhook, isMixed }: RoutingEntry,
): Pick<EntryMember, 'closes' | 'closesIfFiltered'> {
  const blocking: EntryMember['closes'] = isEnforcing(binding) ? ['actions', 'denial'] : ['denial'];
  const failsClosed = webhook.failurePolicy === 'Fail' && !(isMixed && policy.failurePolicy === 'Ignore');
  const closes = failsClosed && isEnforcing(binding) ? blocking : [];
  const isStrictValidation = 'validations' in policy && policy.failurePolicy !== 'Ignore';
  return { closes, closesIfFiltered: isStrictValidation ? blocking : closes };
}

/** Keeps only the bindings that can fail closed: those that deny or patch, of policies with `failurePolicy: Fail`. */
export function closingView(view: CompiledPolicies): CompiledPolicies {
  const closing = <Policy extends CompiledPolicy>(policies: readonly Policy[]): readonly Policy[] =>
    policies
      .filter(({ failurePolicy }) => failurePolicy !== 'Ignore')
      .map((policy) => ({ ...policy, bindings: policy.bindings.filter(isEnforcing) }))
      .filter(({ bindings }) => bindings.length > 0);
  return { ...view, validating: closing(view.validating), mutating: closing(view.mutating) };
}

/** Whether a binding denies or patches. */
export function isEnforcing(binding: CompiledBinding | CompiledValidatingBinding): boolean {
  return !('validationActions' in binding) || binding.validationActions.includes('Deny');
}

/** The bindings of an entry, as the prefilter's compiler takes them. */

import { bindingFilter, hasWildcard, type Member, type Subject, subjectOf, versionObstacle } from '#compiler/prefilter';
import type { CompiledBinding, CompiledPolicies, CompiledValidatingBinding } from '#engine/policy';
import { memoFor } from '#engine/values';
import { type BoundPolicy, CACHED_ENTRIES, EVERYTHING, policiesOfEntry } from '#engine/webhook';
import { allOf, namespaceText, objectText, ruleText } from './condition-text.ts';
import { type RoutingEntry, rulesOf } from './routing-entry.ts';
import { mayMatchClusterScoped } from './scopes.ts';
import { termsOf } from './terms.ts';

const subjects = memoFor<readonly Subject[]>(CACHED_ENTRIES);
const knownSelectors = memoFor<Subject['selectors']>();

/** The bindings that an entry evaluates, without what it has checked. */
export function subjectsOf(
  { phase, name, share }: Pick<RoutingEntry, 'phase' | 'name' | 'share'>,
  compiled: CompiledPolicies,
  excluded: readonly string[],
): readonly Subject[] {
  const all = subjects(compiled, JSON.stringify([phase, name, excluded]), () =>
    subjectsIn(policiesOfEntry(compiled, phase, name), excluded),
  );
  if (share?.scope !== 'Cluster') return all;

  return all.filter(({ selectors }) => selectors.some(({ rule }) => mayMatchClusterScoped(rule)));
}

function subjectsIn(compiled: CompiledPolicies, excluded: readonly string[]): readonly Subject[] {
  const { validating, mutating } = compiled;
  return [...validating, ...mutating].flatMap((policy) =>
    policy.bindings.flatMap((binding, index) => {
      const selectors = knownSelectors(policy, `${index} ${excluded}`, () => selectorsOf(policy, binding, excluded));
      return selectors.length === 0 ? [] : [subjectOf(compiled, policy, binding, selectors)];
    }),
  );
}

function selectorsOf(policy: BoundPolicy, binding: CompiledBinding, excluded: readonly string[]): Subject['selectors'] {
  const terms = termsOf({ ...policy, matchConditions: [] }, binding, excluded);

  return terms.map(({ rule, namespaces, objects, conditions }) => {
    const open = hasWildcard(rule) ? { ...rule, operations: ['*'] } : { ...EVERYTHING, scope: rule.scope };
    const texts = [ruleText(open, false), ...conditions.map(({ expression }) => expression), namespaceText(namespaces)];
    return { rule, condition: allOf([...texts, ...objects.map(objectText)]) };
  });
}

/** The filter of a binding in its entry, where the rules of other policies can change the version in which objects arrive. */
export function filterIn(
  { webhook }: RoutingEntry,
  subject: Subject,
  { customResources }: CompiledPolicies,
  kubernetes: string | undefined,
): Member['filter'] {
  const filter = bindingFilter(subject, kubernetes);
  const obstacle = filter.obstacle ?? versionObstacle(subject, rulesOf(webhook), customResources);
  return { ...filter, obstacle };
}

/** Denials of policies with `failurePolicy: Fail` fail closed if they are filtered. Warnings never do. The rest follows the entry. */
export function failModeOf(
  { policy, binding }: Subject,
  { webhook }: RoutingEntry,
): Pick<Member, 'closes' | 'closesIfFiltered'> {
  const blocking: Member['closes'] = isEnforcing(binding) ? ['actions', 'denial'] : ['denial'];
  const closes = webhook.failurePolicy === 'Fail' ? blocking : [];
  return { closes, closesIfFiltered: 'validations' in policy && policy.failurePolicy !== 'Ignore' ? blocking : closes };
}

/** Whether a binding denies or patches. */
export function isEnforcing(binding: CompiledBinding | CompiledValidatingBinding): boolean {
  return !('validationActions' in binding) || binding.validationActions.includes('Deny');
}

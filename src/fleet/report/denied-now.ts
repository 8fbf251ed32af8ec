/**
 * Whether a recorded request would be denied today. A record has no labels, so the answer is yes only where that is
 * certain: `report` then leaves the object out of those that a switch to `Deny` would hit.
 */
import {
  type LabelSelector,
  type MatchResources,
  NAMESPACE_NAME,
  type NamedRule,
  parseSelector,
  ruleCovers,
  ruleNames,
  type Selector,
  selectorMatches,
} from '#engine/kubernetes';
import type { CompiledValidatingBinding, CompiledValidatingPolicy } from '#engine/policy';
import { canonicalJson, type Violation } from '#runtime/bundle';

/** The validating policies of one cluster, with its bindings. */
export interface PolicyVersions {
  /** Those of today that are not suspended. */
  readonly enforced?: readonly CompiledValidatingPolicy[] | undefined;
  /** All versions that can have answered in the period. Absent if some are not known. */
  readonly earlier?: readonly CompiledValidatingPolicy[] | undefined;
}

export function isDeniedNow(violation: Violation, { enforced = [], earlier = [] }: PolicyVersions): boolean {
  const policy = enforced.find(({ name }) => name === violation.policy);
  if (!policy) return false;

  // One of these has matched the request. So the request has all that each of them asks for.
  const witnesses = earlier
    .filter(({ name }) => name === violation.policy)
    .flatMap(({ matchConstraints, bindings }) =>
      bindings
        .filter((binding) => canHaveMade(binding, violation))
        .map((binding) => ({ ...binding, matchConstraints })),
    );
  const heldForAll = (test: (witness: (typeof witnesses)[number]) => boolean): boolean =>
    witnesses.length > 0 && witnesses.every(test);

  const selects = (field: 'namespaceSelector' | 'objectSelector', match: MatchResources = {}): boolean =>
    requirementsIn(match[field]).every((requirement) => {
      if (field === 'namespaceSelector' && requirement.key === NAMESPACE_NAME && violation.namespace)
        return selectorMatches({ requirements: [requirement] }, { [NAMESPACE_NAME]: violation.namespace });

      return heldForAll(({ matchResources, matchConstraints }) =>
        [matchResources, matchConstraints]
          .flatMap((known) => requirementsIn(known?.[field]))
          .some((known) => implies(known, requirement)),
      );
    });
  const matches = (match: MatchResources | undefined): boolean =>
    hasRuleFor(violation, match) && selects('namespaceSelector', match) && selects('objectSelector', match);

  // With another param, the object may comply.
  const hasSameParam = (binding: CompiledValidatingBinding): boolean =>
    !policy.paramKind || heldForAll((witness) => paramOf(witness) === paramOf(binding));

  return (
    matches(policy.matchConstraints) &&
    denyingBindings(policy).some((binding) => matches(binding.matchResources) && hasSameParam(binding))
  );
}

/** Whether the rules of a binding that denies today cover the request. Only then can earlier versions matter. */
export function mayBeDeniedNow(violation: Violation, enforced: readonly CompiledValidatingPolicy[]): boolean {
  return enforced
    .filter(({ name }) => name === violation.policy)
    .flatMap(denyingBindings)
    .some(({ matchResources }) => hasRuleFor(violation, matchResources));
}

function denyingBindings({ bindings }: CompiledValidatingPolicy): readonly CompiledValidatingBinding[] {
  return bindings.filter(({ validationActions }) => validationActions.includes('Deny'));
}

/** Under a binding that denies, an exception or a suspension gives a warning too. So any action fits. */
function canHaveMade({ name, matchResources }: CompiledValidatingBinding, violation: Violation): boolean {
  const named = requirementsIn(matchResources?.namespaceSelector).filter(({ key }) => key === NAMESPACE_NAME);
  const { namespace } = violation;
  return (
    name === violation.binding &&
    (!namespace || selectorMatches({ requirements: named }, { [NAMESPACE_NAME]: namespace }))
  );
}

/** A record has no API version. A rule for one version also gets the others, unless its `matchPolicy` is `Exact`. */
function hasRuleFor(
  { operation, resource: path, namespace = '', name = '' }: Violation,
  match: MatchResources = {},
): boolean {
  const { resourceRules = [], excludeResourceRules = [] } = match;
  const [qualified = '', subresource = ''] = path.split('/');
  const [resource = '', ...groupParts] = qualified.split('.');
  const subject = { operation, group: groupParts.join('.'), version: '', resource, subresource, namespace, name };
  const covers = (rule: NamedRule): boolean =>
    ruleCovers({ ...rule, apiVersions: ['*'] }, subject) && ruleNames(rule, name);

  return !excludeResourceRules.some(covers) && (resourceRules.length === 0 || resourceRules.some(covers));
}

type Requirement = Selector['requirements'][number];

function requirementsIn(selector: LabelSelector = {}): readonly Requirement[] {
  const parsed = parseSelector(selector);
  // INVARIANT: the compiler refuses a selector that does not parse.
  return 'error' in parsed ? [] : parsed.requirements;
}

/** Whether all labels that meet `known` also meet `wanted`, as `env in (prod)` does for `env notin (dev)`. */
function implies(known: Requirement, wanted: Requirement): boolean {
  if (known.key !== wanted.key) return false;

  // No label has a value with a space, so that one stands for all that neither names.
  const samples = [{}, ...[...known.values, ...wanted.values, ' '].map((value) => ({ [known.key]: value }))];
  const meets = (requirement: Requirement, labels: Record<string, string>): boolean =>
    selectorMatches({ requirements: [requirement] }, labels);
  return samples.every((labels) => !meets(known, labels) || meets(wanted, labels));
}

function paramOf({ paramRef = {} }: CompiledValidatingBinding): string {
  const { parameterNotFoundAction: _, ...reference } = paramRef;
  return canonicalJson(reference);
}

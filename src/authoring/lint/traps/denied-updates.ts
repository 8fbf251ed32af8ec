/** What the traps about denied updates ask of a policy. */
import { type NamedRule, splitResource, type Validation } from '#engine/kubernetes';
import type { TrapPolicy } from './trap.ts';

/** Whether a policy can deny the update of an apply. One without a binding among the documents may get one. */
export function canDenyApply(policy: TrapPolicy): boolean {
  const { bindings } = policy;
  const denies = bindings.length === 0 || bindings.some(({ validationActions }) => validationActions?.includes('Deny'));

  // An apply updates only the resource itself.
  return denies && updatedResources(policy).some(({ subresource }) => subresource === '' || subresource === '*');
}

function updatedResources(policy: TrapPolicy): readonly ReturnType<typeof splitResource>[] {
  return resourceRulesOf(policy)
    .filter(({ operations = [] }) => operations.includes('UPDATE') || operations.includes('*'))
    .flatMap(({ resources = [] }) => resources.map(splitResource));
}

export function validationsOf({ spec }: TrapPolicy): readonly Partial<Validation>[] {
  return ('validations' in spec && spec.validations) || [];
}

export function resourceRulesOf({ spec }: Pick<TrapPolicy, 'spec'>): readonly NamedRule[] {
  return spec.matchConstraints?.resourceRules ?? [];
}

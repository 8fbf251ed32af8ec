/** Words the changes of a revision for people: one line for a policy, with its bindings and params. */

import { someOf } from '#authoring/output';
import type { CompiledBinding, CompiledPolicies, CompiledValidatingBinding } from '#engine/policy';
import { allPolicies } from '#engine/policy';
import { groupBy, order, stringAt } from '#engine/values';
import { type BundleChange, changeText, formatParamName, listDenyBindings } from './changes.ts';

/** An object of a bundle that belongs to a policy. `object` and `policy` have the form of `BundleChange.object`. */
interface PolicyPart {
  readonly object: string;
  readonly policy: string;
  /** What the line of its policy calls it. */
  readonly title: string;
}

/**
 * Returns lines like `+ ValidatingAdmissionPolicy a: + Deny binding a, + ConfigMap shop/a`. An object that changes alone,
 * or that does not belong to exactly one policy, has a line of its own. A line is never cut if it has a removed object,
 * or a binding that denied before.
 */
export function formatChangesByPolicy(
  changes: readonly BundleChange[],
  before: CompiledPolicies | undefined,
  after: CompiledPolicies,
): readonly string[] {
  const parts = groupBy([...listParts(after), ...(before ? listParts(before) : [])], ({ object }) => object);
  const findOwner = ({ object }: BundleChange): string => {
    const [policy = object, ...others] = new Set(parts.get(object)?.map((part) => part.policy));
    return others.length === 0 ? policy : object;
  };

  const denyBindings = listDenyBindings(before);
  const groups = [...groupBy(changes, findOwner)].sort(([first], [second]) => order(first, second));
  return groups.flatMap(([policy, group]) => {
    if (group.length === 1) return group.map(changeText);

    const policySign = group.find(({ object }) => object === policy)?.sign;
    const details = group
      .filter(({ object }) => object !== policy)
      .sort((a, b) => Number(b.decides) - Number(a.decides))
      .map(({ sign, object }) => `${sign} ${parts.get(object)?.[0]?.title}`);
    if (policySign === '~') details.unshift('~ the policy itself');

    const mayBeLoss = group.some(({ sign, object }) => sign === '-' || denyBindings.has(object));
    return `${policySign ?? '~'} ${policy}: ${mayBeLoss ? details.join(', ') : someOf(details, 'objects')}`;
  });
}

function listParts({ validating, mutating, params }: CompiledPolicies): readonly PolicyPart[] {
  const paramsByName = groupBy(params, (param) => `${stringAt(param, 'kind')} ${stringAt(param, 'metadata', 'name')}`);

  return allPolicies({ validating, mutating }).flatMap((owner) => {
    const { name, bindings, paramKind } = owner;
    const kind = 'mutations' in owner ? 'MutatingAdmissionPolicy' : 'ValidatingAdmissionPolicy';
    const part = (object: string, title = object): PolicyPart => ({ object, policy: `${kind} ${name}`, title });
    const ownParams = bindings.flatMap(
      ({ paramRef }) => paramsByName.get(`${paramKind?.kind} ${paramRef?.name}`) ?? [],
    );

    return [
      ...bindings.map((binding) => part(`${kind}Binding ${binding.name}`, formatBinding(binding))),
      ...ownParams.map((param) => part(formatParamName(param))),
      ...('mutations' in owner
        ? []
        : [part(`Help ${name}`, 'help'), part(`Severity and category of ${name}`, 'severity and category')]),
    ];
  });
}

function formatBinding(binding: CompiledBinding | CompiledValidatingBinding): string {
  return `${'validationActions' in binding ? `${binding.validationActions.join('+')} ` : ''}binding ${binding.name}`;
}

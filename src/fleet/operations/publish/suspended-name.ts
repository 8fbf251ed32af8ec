/**
 * Resolves and checks the name in `postern suspend --policy`. Users copy it from a denial, so that of a native copy is
 * accepted too. That of a binding is refused, with the name of its policy as a hint.
 */

import { someOf } from '#authoring/output';
import { withInlineParams } from '#compiler/native';
import { InputError } from '#engine/diagnostics';
import { nearest } from '#engine/kubernetes';
import { allPolicies, type CompiledPolicies } from '#engine/policy';

/** An element is `undefined` if the store has lost that bundle. */
export type Bundles = readonly (CompiledPolicies | undefined)[];

/**
 * Resolves a name to a policy: the one of that name, or the one whose native copy has it, as
 * `<policy>.<namespace>.<param>`. Any other name is returned unchanged.
 */
export function policyNamed(bundles: Bundles, name: string): string {
  const found = bundles.filter((bundle) => bundle !== undefined);
  if (found.some((compiled) => allPolicies(compiled).some((policy) => policy.name === name))) return name;

  // `backstop` marks a policy that asks for a native copy.
  const [copied] = found.flatMap(({ validating, params }) =>
    validating.filter(
      (policy) => policy.backstop && withInlineParams(policy, params).some((copy) => copy.name === name),
    ),
  );
  return copied?.name ?? name;
}

/** Warns of what else a suspension of `policy` switches off, besides the denial that showed the name `typedName`. */
export function extentWarnings(bundles: Bundles, policy: string, typedName: string): readonly string[] {
  const validations = bundles.flatMap((bundle) => bundle?.validating ?? []).filter(({ name }) => name === policy);
  const mutations = bundles.flatMap((bundle) => bundle?.mutating ?? []).filter(({ name }) => name === policy);
  const bindings = new Set([...validations, ...mutations].flatMap((found) => found.bindings.map(({ name }) => name)));

  const warnings: string[] = [];
  if (typedName !== policy)
    warnings.push(`${typedName} is a native copy of ${policy}, so that whole policy is suspended`);
  if (validations.length > 0 && mutations.length > 0)
    warnings.push(
      `a validating and a mutating policy have the name ${policy}, and both are suspended: the validation now admits its violators`,
    );
  if (bindings.size > 1)
    warnings.push(`the suspension holds for all bindings of the policy: ${someOf([...bindings], 'bindings')}`);
  if (mutations.length > 0)
    warnings.push('objects no longer get its patch, so a validation that relies on that can deny them');
  return warnings;
}

/**
 * Throws `InputError` if no bundle has a policy of this name. If a bundle is lost, it returns a warning instead,
 * because a running function may still deny with it.
 */
export function checkPolicyName(bundles: Bundles, name: string): readonly string[] {
  const policies = bundles.flatMap((bundle) => (bundle ? allPolicies(bundle) : []));
  const names = policies.map((policy) => policy.name);
  if (names.includes(name)) return [];
  if (bundles.includes(undefined))
    return ['a bundle is missing or damaged, so the name of the policy is not checked; `postern doctor` says more'];

  // A denial names the binding too.
  const policyOfBinding = policies.find(({ bindings }) => bindings.some((binding) => binding.name === name));
  throw new InputError(
    `no policy \`${name}\` is published for these clusters; ${nameHint(name, names, policyOfBinding?.name)}`,
  );
}

function nameHint(name: string, names: readonly string[], policyOfBinding: string | undefined): string {
  // An imported Kyverno policy has one policy for each rule.
  const longer = [...new Set(names)].filter((other) => other.startsWith(name)).map((other) => `\`${other}\``);
  if (policyOfBinding === undefined && longer.length > 1)
    return `these begin with that name, and each needs its own command: ${longer.join(', ')}`;

  const meant = policyOfBinding ?? nearest(name, names);
  return meant === undefined ? 'a denial and `postern why` name the policy' : `did you mean \`${meant}\`?`;
}

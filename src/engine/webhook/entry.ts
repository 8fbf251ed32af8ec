/**
 * An entry of a webhook configuration has a name in its URL, `/validate/<entry>`. The name says which policies the entry
 * is for, and what the API server has checked before it calls. The function needs no facts for what is checked.
 *
 * The name describes policies; it does not list them. So it also fits later bundles, as long as its routing covers them
 * (`covers.ts`).
 *
 * This module is for the function as well: it needs neither a parser nor YAML.
 */

import { type LabelSelectorRequirement, type MatchResources, NAMESPACE_NAME, type NamedRule } from '#engine/kubernetes';
import type { CompiledBinding, CompiledPolicies, CompiledPolicy, Phase } from '#engine/policy';
import { memoFor } from '#engine/values';
import { CONVERSION_WORDS, type ConversionWord } from './conversions.ts';
import { hashOf } from './hash.ts';
import { isInRange, type NameRange, rangeOf, rangeWords } from './name-range.ts';
import { accessCheck, carriedChecksOf, type Lacking } from './policy-access.ts';
import { requirementsOf } from './requirements.ts';
import { systemTraffic } from './system-traffic.ts';

/** Which bindings an entry is for. Absent fields do not restrict. A `ConversionWord` has the digest of its policies. */
export interface EntryScope extends Readonly<Partial<Record<ConversionWord, string>>> {
  readonly failurePolicy?: 'Fail' | 'Ignore';
  readonly reinvocationPolicy?: 'Never' | 'IfNeeded';
  /** Digest of the checks of all bindings of the entry. */
  readonly only?: string;
  /** Digests of the checks that have entries of their own. */
  readonly not?: readonly string[];
  /** Digests of checks that the API server makes, for the bindings that have them. */
  readonly checked?: readonly string[];
  /** `asksOf` its policies, in a routing whose webhooks carry the answers of access checks. */
  readonly asks?: string;
  readonly range?: NameRange;
  readonly lacks?: Lacking;
}

/** The name of an entry: lower-case words between dots, as paths of a Service allow. Empty for an entry for all policies. */
export function entryName({
  failurePolicy,
  reinvocationPolicy,
  only,
  not = [],
  checked = [],
  asks,
  range = {},
  lacks,
  ...conversions
}: EntryScope): string {
  return [
    ...[failurePolicy, reinvocationPolicy].flatMap((word) => word?.toLowerCase() ?? []),
    ...(only === undefined ? [] : [`only-${only}`]),
    ...not.map((digest) => `not-${digest}`),
    ...checked.map((digest) => `checked-${digest}`),
    ...CONVERSION_WORDS.flatMap(([word]) => (conversions[word] === undefined ? [] : `${word}-${conversions[word]}`)),
    ...(asks === undefined ? [] : [`asks-${asks}`]),
    ...rangeWords(range),
    ...(lacks === undefined ? [] : [`lacks-${lacks}`]),
  ].join('.');
}

/**
 * The policies that a request to this entry is for, without what the API server has checked already. Names that are not
 * made by `entryName` stand for all policies.
 */
export function policiesOfEntry(compiled: CompiledPolicies, phase: Phase, name = ''): CompiledPolicies {
  const select = <Policy extends CompiledPolicy>(policies: readonly Policy[]): readonly Policy[] =>
    selections(policies, name, () => selectedBy(name, policies)) as readonly Policy[];

  return phase === 'validate'
    ? { ...compiled, validating: select(compiled.validating), mutating: [] }
    : { ...compiled, validating: [], mutating: select(compiled.mutating) };
}

/** A size for caches by the name of an entry. It holds the entries of a few routings, each with many selectors. */
export const CACHED_ENTRIES = 256;

/** Views that share a list of policies also share its selection for an entry. */
const selections = memoFor<readonly CompiledPolicy[]>(CACHED_ENTRIES);

function selectedBy(name: string, policies: readonly CompiledPolicy[]): readonly CompiledPolicy[] {
  const words = name.split('.');
  const digests = (word: string): readonly string[] =>
    words.flatMap((text) => (text.startsWith(`${word}-`) ? [text.slice(word.length + 1)] : []));
  const [only, not, checked] = [digests('only'), digests('not'), digests('checked')];
  const lacks = lackingIn(name);
  const range = rangeOf(name);
  const takes = (digest: string): boolean => !not.includes(digest) && (only.length === 0 || only.includes(digest));

  return policies.flatMap(<Policy extends CompiledPolicy>(policy: Policy): readonly Policy[] => {
    if (!hasClass(policy, words, lacks) || !isInRange(policy.name, range)) return [];
    if (CONVERSION_WORDS.some(([word, of]) => digests(word).some((digest) => digest !== of(policy)))) return [];
    if (digests('asks').some((digest) => digest !== asksOf(policy, lacks))) return [];

    const checksDigest = (binding: CompiledBinding): string => digestOfChecks(entryChecksOf(policy, binding, lacks));
    const kept = policy.bindings.filter((binding) => takes(checksDigest(binding)));
    if (kept.length === 0) return [];

    const isChecked = kept.every((binding) => [...only, ...checked].includes(checksDigest(binding)));
    const bindings = lacks === 'conditions' ? kept.map((binding) => withoutSystemTraffic(policy, binding)) : kept;
    return [isChecked ? withoutChecks({ ...policy, bindings }, lacks) : { ...policy, bindings }];
  });
}

export function lackingIn(name: string): Lacking | undefined {
  return (['conditions', 'selectors'] as const).find((lacking) => name.split('.').includes(`lacks-${lacking}`));
}

function hasClass(policy: CompiledPolicy, words: readonly string[], lacks: Lacking | undefined): boolean {
  const { failurePolicy, reinvocationPolicy } = classOf(policy, lacks);
  const fits = (all: readonly string[], own: string): boolean =>
    words.includes(own.toLowerCase()) || !all.some((word) => words.includes(word));
  return fits(['fail', 'ignore'], failurePolicy) && fits(['never', 'ifneeded'], reinvocationPolicy);
}

/** What decides about fields of the entry that can have one value only. */
export function classOf(
  policy: CompiledPolicy,
  lacks?: Lacking,
): Required<Pick<EntryScope, 'failurePolicy' | 'reinvocationPolicy'>> {
  const again = 'mutations' in policy && policy.reinvocationPolicy === 'IfNeeded';
  // Without conditions the entry gets system traffic too, and that must never wait for the function.
  const getsSystemTraffic = lacks === 'conditions' && policy.bindings.some((one) => sparedBy(policy, one).length > 0);
  return {
    failurePolicy: policy.failurePolicy === 'Ignore' || getsSystemTraffic ? 'Ignore' : 'Fail',
    reinvocationPolicy: again ? 'IfNeeded' : 'Never',
  };
}

/** What a request must match: the policy's part and the binding's. */
export function matchesOf(policy: CompiledPolicy, binding: CompiledBinding): readonly [MatchResources, MatchResources] {
  // k8s: a paramKind that does not exist is an error of the policy, whatever its bindings match
  const isFaulty = policy.paramKind !== undefined && policy.paramKind.resource === undefined;
  return [policy.matchConstraints ?? {}, (isFaulty ? undefined : binding.matchResources) ?? {}];
}

/** What the function could only check with facts of the cluster, and an entry can check instead. */
export interface Checks {
  /** Requirements on labels of the namespace. Not its name: the request has that. */
  readonly namespace: readonly LabelSelectorRequirement[];
  /** Sources of the matchConditions that ask the authorizer. */
  readonly access: readonly string[];
}

export function entryChecksOf(policy: CompiledPolicy, binding: CompiledBinding, lacks?: Lacking): Checks {
  const selectors = matchesOf(policy, binding).map(({ namespaceSelector }) => namespaceSelector);
  return {
    namespace: requirementsOf(...selectors).filter(({ key }) => key !== NAMESPACE_NAME),
    // k8s: params are looked up before the conditions are evaluated, and a missing one can deny the request
    access: policy.paramKind
      ? []
      : policy.matchConditions.flatMap(({ expression }) => accessCheck(expression.source, lacks)),
  };
}

export const NO_CHECKS = 'none';

/** Equal for policies with the same carried checks in the same order. */
export function asksOf(policy: CompiledPolicy, lacks: Lacking | undefined): string {
  const checks = carriedChecksOf(policy, lacks);
  return checks.length === 0 ? NO_CHECKS : hashOf(checks);
}

/** Equal checks have equal digests. Empty when there is nothing to check. */
export function digestOfChecks({ namespace, access }: Checks): string {
  return namespace.length + access.length === 0 ? '' : hashOf([namespace, access]);
}

/** The system traffic that a binding matches only by a wildcard. */
function sparedBy(policy: CompiledPolicy, binding: CompiledBinding): readonly NamedRule[] {
  const [ofPolicy = [], ofBinding = []] = matchesOf(policy, binding).map(({ resourceRules }) => resourceRules);
  return ofPolicy.flatMap((rule) => systemTraffic(rule, [...ofPolicy, ...ofBinding]));
}

function withoutSystemTraffic(policy: CompiledPolicy, binding: CompiledBinding): CompiledBinding {
  const { excludeResourceRules = [], ...rest }: MatchResources = binding.matchResources ?? {
    namespaceSelector: {},
    objectSelector: {},
  };
  return {
    ...binding,
    matchResources: { ...rest, excludeResourceRules: [...excludeResourceRules, ...sparedBy(policy, binding)] },
  };
}

function withoutChecks<Policy extends CompiledPolicy>(policy: Policy, lacks: Lacking | undefined): Policy {
  const access = new Set(policy.bindings.flatMap((binding) => entryChecksOf(policy, binding, lacks).access));
  return {
    ...policy,
    ...(policy.matchConstraints ? { matchConstraints: byNameOnly(policy.matchConstraints) } : {}),
    matchConditions: policy.matchConditions.filter(({ expression }) => !access.has(expression.source)),
    bindings: policy.bindings.map((binding) =>
      binding.matchResources ? { ...binding, matchResources: byNameOnly(binding.matchResources) } : binding,
    ),
  };
}

function byNameOnly(resources: MatchResources): MatchResources {
  const names = requirementsOf(resources.namespaceSelector).filter(({ key }) => key === NAMESPACE_NAME);
  return { ...resources, namespaceSelector: names.length === 0 ? {} : { matchExpressions: names } };
}

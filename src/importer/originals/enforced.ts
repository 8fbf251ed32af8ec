/**
 * Decides whether a cluster can do without a rule of the old engine. `import`, `sync` and `doctor` all ask this. They
 * differ only in the `Enforcement` that they pass: that of the import's files, or that of the store.
 */

import { NAMESPACE_NAME } from '#engine/kubernetes';
import { type CompiledPolicies, type CompiledPolicy, isAlwaysBundled } from '#engine/policy';
import { stringAt } from '#engine/values';
import type { ImportEntry, ImportInventory } from '../entry.ts';
import { NO_CHOICES, type ParamChoices } from '../errors/param-or-look-up.ts';
import { isMutatingPolicy, type NativePolicy } from '../native.ts';
import type { PolicyInSet } from './coverage.ts';
import { type ImportedPolicy, type Original, originalKey, originalOf } from './original.ts';
import { unsentRequests } from './unsent.ts';

/** What postern enforces in a cluster. */
export interface Enforcement {
  /** The cluster's view of the policies, with the exceptions that hold now. */
  readonly view: CompiledPolicies;
  /** The policies of the project that name an original. */
  readonly imported: readonly ImportedPolicy[];
  /** The namespaces that its settings exclude. */
  readonly excluded: readonly string[];
  /** Why a policy of the view does not hold now, such as that it is suspended. */
  obstacleTo(policy: ImportedPolicy): string | undefined;
  /** Whether the API server admits the violators of a policy while the function is down. */
  failsOpen(policy: ImportedPolicy): boolean;
}

/** One of the comparisons of coverage.ts. */
type Comparison = (served: PolicyInSet, wanted: PolicyInSet) => string | undefined;

type Copy = ImportedPolicy & Pick<PolicyInSet, 'policy'>;

const NOT_ENFORCED = 'postern does not enforce it in this cluster';

/** Finds the policies that name an original, and that have a binding in the view. */
export function findImportedCopies(
  original: Original | undefined,
  { view, imported }: Pick<Enforcement, 'view' | 'imported'>,
): readonly Copy[] {
  return imported.flatMap((copy) => {
    if (!original || originalKey(copy.original) !== originalKey(original)) return [];
    const policy = (copy.isMutating ? view.mutating : view.validating).find(({ name }) => name === copy.name);
    return policy && policy.bindings.length > 0 ? { ...copy, policy } : [];
  });
}

/** Returns the choices with which a translation reads each ConfigMap as the served policy does. */
export function servedChoices(enforcement: Pick<Enforcement, 'view' | 'imported'> | undefined): ParamChoices {
  if (!enforcement) return NO_CHOICES;

  const { view, imported } = enforcement;
  const served = imported.flatMap((copy) => findImportedCopies(copy.original, { view, imported: [copy] }));
  const rows = served.map(({ original, policy }) => [originalKey(original), Boolean(policy.paramKind)] as const);
  return { copies: view.params, hasParam: new Map(rows) };
}

/**
 * Says why postern does not stand in for an entry's original, or returns `undefined` if it does. Each policy of the
 * entry needs a served one that passes `compare`, the translation must be exact, and postern must get the same requests
 * (unsent.ts).
 */
export function whyNotEnforced(
  entry: ImportEntry,
  inventory: ImportInventory,
  enforcement: Enforcement | undefined,
  compare: Comparison,
): string | undefined {
  const { compiled } = entry;
  if (!enforcement || !compiled) return NOT_ENFORCED;
  const { view, excluded } = enforcement;
  const copies = findImportedCopies(originalOf(entry.source.manifest, entry.rule), enforcement);

  const covering = new Map<NativePolicy, Copy>();
  for (const native of entry.policies) {
    const isMutating = isMutatingPolicy(native);
    const wanted = (isMutating ? compiled.mutating : compiled.validating).find(({ name }) => name === native.name);
    // The policy with the same name comes first, because the first one gives the reason.
    const candidates = copies
      .filter((copy) => copy.isMutating === isMutating)
      .sort((first, second) => Number(second.name === native.name) - Number(first.name === native.name));
    if (!wanted || candidates.length === 0) return NOT_ENFORCED;

    const sent = { policy: withoutNamespaces(wanted, excluded), set: compiled };
    const reasons = candidates.map(
      (copy) => enforcement.obstacleTo(copy) ?? compare({ policy: copy.policy, set: view }, sent),
    );
    const copy = candidates[reasons.indexOf(undefined)];
    if (!copy) return `postern's policy ${reasons[0]}`;
    covering.set(native, copy);
  }

  const hasParams = [...covering.values()].every(({ policy }) => unbundledParams({ policy, set: view }).length === 0);
  const difference = entry.differences?.find(({ isAboutParams }) => !(isAboutParams && hasParams));
  if (difference) return difference.text;

  const failsOpen = (native: NativePolicy): boolean => {
    const copy = covering.get(native);
    return !copy || enforcement.failsOpen(copy);
  };
  return unsentRequests(entry, inventory, { excluded, failsOpen });
}

/**
 * Narrows a policy to the namespaces that the webhooks send. A served policy loses nothing if it skips the others too,
 * as an import of `kinds: [NetworkPolicy]` from files does with kube-system. unsent.ts judges those namespaces.
 */
function withoutNamespaces(policy: CompiledPolicy, excluded: readonly string[]): CompiledPolicy {
  const { matchConstraints = {} } = policy;
  const { namespaceSelector = {} } = matchConstraints;
  const exclusion = { key: NAMESPACE_NAME, operator: 'NotIn', values: excluded };
  const matchExpressions = [...(namespaceSelector.matchExpressions ?? []), exclusion];

  return {
    ...policy,
    matchConstraints: { ...matchConstraints, namespaceSelector: { ...namespaceSelector, matchExpressions } },
  };
}

/** An object that a policy reads in the cluster. A part that depends on the request is absent. */
export interface ReadObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace?: string | undefined;
  readonly name?: string | undefined;
}

/** Returns the params of a policy that are not published with it. */
export function unbundledParams({ policy: { paramKind, bindings }, set }: PolicyInSet): readonly ReadObject[] {
  if (!paramKind) return [];
  const bundled = set.params.filter((param) => stringAt(param, 'kind') === paramKind.kind);
  return bindings.flatMap(({ paramRef }) =>
    paramRef && !isAlwaysBundled(paramKind, paramRef, bundled) ? { ...paramKind, ...paramRef } : [],
  );
}

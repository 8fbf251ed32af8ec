/** Finds requests that an original judges, and that postern's webhooks do not get, even if the translation is exact. */

import { BUILTIN_RESOURCES, NAMESPACE_NAME, POLICY_GROUP, splitResource } from '#engine/kubernetes';
import { type JsonObject, objectAt, objectsAt, stringAt, stringsAt } from '#engine/values';
import { documentsOf, type ImportEntry, type ImportInventory } from '../entry.ts';
import { exemptNamespaces } from '../gatekeeper/match.ts';
import { globMatches, hasWildcard } from '../ir/strings.ts';
import { filtersOf } from '../kyverno/match.ts';
import { isMutatingPolicy, type NativePolicy } from '../native.ts';
import { engineOf, hasGeneratedPolicy, isConstraint } from './original.ts';

/** What the settings of a cluster leave out. */
interface WebhookLimits {
  /** Its `excludedNamespaces`: names and patterns. */
  readonly excluded: readonly string[];
  /** Whether the API server admits the violators of a policy while the function is down. */
  failsOpen(policy: NativePolicy): boolean;
}

/** Describes the first such gap of a translated rule, with its fix. `undefined` if there is none. */
export function unsentRequests(
  entry: ImportEntry,
  inventory: ImportInventory,
  limits: WebhookLimits,
): string | undefined {
  const rules = entry.policies.flatMap(({ policy }) => objectsAt(policy, 'spec', 'matchConstraints', 'resourceRules'));
  if (rules.some((rule) => stringsAt(rule, 'apiGroups').includes(POLICY_GROUP)))
    return 'the API server does not call postern for policies and webhook configurations';
  if (rules.some(coversControlPlane))
    return 'under its wildcard postern does not get Leases, Events and Nodes: name the kinds in the original, and import again';

  if (hasGeneratedPolicy(entry.source.manifest.object))
    return 'the native policy that Kyverno generates would go with it, and also holds where both engines skip requests, as in kube-system: if you do not need that, turn its generation off';

  const missed = limits.excluded.filter(
    (namespace) => entry.policies.some((policy) => selects(policy, namespace)) && !skips(entry, inventory, namespace),
  );
  if (missed.length > 0)
    return `it also holds in ${missed.join(' and ')}, which postern leaves out: change the cluster's \`excludedNamespaces\`, or exclude the same in the original`;

  const expansion = expansionOf(entry, inventory);
  if (expansion !== undefined)
    return `the ExpansionTemplate ${expansion} applies it to workloads, and postern judges only their Pods: if that is enough, delete the template`;

  // Gatekeeper's webhook fails open by default. A mutation is not held back either: it must not run twice.
  const isKyverno = engineOf(entry.source.manifest.apiVersion) === 'Kyverno';
  if (isKyverno && entry.policies.some((policy) => deniesInOutage(policy) && limits.failsOpen(policy)))
    return 'Kyverno fails closed, and postern admits violators while the function is down: remove `failClosed: false` (docs/guides/fail-modes.md)';
  return undefined;
}

/** The groups of what a wildcard does not send (docs/reference/webhooks.md#what-is-never-sent). */
const CONTROL_PLANE_GROUPS = ['*', '', 'coordination.k8s.io', 'events.k8s.io', 'certificates.k8s.io'];

/** Whether a rule has a wildcard for the resources of one of these groups. */
function coversControlPlane(rule: JsonObject): boolean {
  return (
    stringsAt(rule, 'resources').some((resource) => splitResource(resource).resource === '*') &&
    stringsAt(rule, 'apiGroups').some((group) => CONTROL_PLANE_GROUPS.includes(group))
  );
}

/** Whether a policy validates with a binding that denies, and does not ignore failures. */
function deniesInOutage(native: NativePolicy): boolean {
  return (
    !isMutatingPolicy(native) &&
    stringAt(native.policy, 'spec', 'failurePolicy') !== 'Ignore' &&
    native.bindings.some((binding) => stringsAt(binding, 'spec', 'validationActions').includes('Deny'))
  );
}

/** Whether the rules and selectors of a policy can match a request in a namespace, or in one of a pattern. */
function selects({ policy, bindings }: NativePolicy, namespace: string): boolean {
  const admits = (match: JsonObject | undefined): boolean => {
    const exact = stringAt(match, 'namespaceSelector', 'matchLabels', NAMESPACE_NAME);
    const byName = objectsAt(match, 'namespaceSelector', 'matchExpressions').filter(
      ({ key }) => key === NAMESPACE_NAME,
    );
    return (
      (exact === '' || globMatches(namespace, exact)) &&
      byName.every((requirement) => {
        const names = stringsAt(requirement, 'values');
        if (requirement['operator'] === 'In') return mayInclude(names, namespace);
        return requirement['operator'] !== 'NotIn' || !names.includes(namespace);
      })
    );
  };

  const constraints = objectAt(policy, 'spec', 'matchConstraints');
  return (
    objectsAt(constraints, 'resourceRules').some(dependsOnNamespace) &&
    admits(constraints) &&
    bindings.some((binding) => admits(objectAt(binding, 'spec', 'matchResources')))
  );
}

/** False if the rule has only built-in resources that no namespace selector applies to, such as ClusterRoles. */
function dependsOnNamespace(rule: JsonObject): boolean {
  return stringsAt(rule, 'resources').some((name) => {
    const { resource } = splitResource(name);
    const isClusterWide = (group: string): boolean =>
      BUILTIN_RESOURCES.some((row) => row.group === group && row.resource === resource && !row.namespaced);
    return resource === 'namespaces' || !stringsAt(rule, 'apiGroups').every(isClusterWide);
  });
}

/** Whether a list of names and patterns can have a namespace in common with `namespace`, which may be a pattern too. */
function mayInclude(globs: readonly string[], namespace: string): boolean {
  return globs.some(
    (glob) => globMatches(glob, namespace) || globMatches(namespace, glob) || [glob, namespace].every(hasWildcard),
  );
}

/**
 * Whether the original, or the configuration of its engine, skips a whole namespace. The translation has most such
 * exclusions in match conditions, where `selects` does not see them.
 */
function skips({ source }: ImportEntry, inventory: ImportInventory, namespace: string): boolean {
  const covers = (globs: readonly string[]): boolean => globs.some((glob) => globMatches(glob, namespace));
  const omits = (globs: readonly string[]): boolean => globs.length > 0 && !mayInclude(globs, namespace);

  if (engineOf(source.manifest.apiVersion) === 'Gatekeeper') {
    const match = objectAt(source.manifest.object, 'spec', 'match');
    const exempt = exemptNamespaces(isConstraint(source.manifest) ? 'webhook' : 'mutation-webhook', inventory);
    return covers([...stringsAt(match, 'excludedNamespaces'), ...exempt]) || omits(stringsAt(match, 'namespaces'));
  }

  // Only a resource filter that has `*` in all other parts skips a whole namespace.
  const filtered = inventory.settings.filters.filter(({ namespace: _, ...others }) =>
    Object.values(others).every((part) => part === '*'),
  );
  if (covers(filtered.map((filter) => filter.namespace))) return true;
  if (!source.at('match').isGiven) return false;

  // Of the exclusions, only one that has nothing but namespaces is sure to hold for each request.
  const exclusions = [source.at('exclude'), ...source.at('exclude', 'any').items()].filter((exclusion) => {
    const fields = [...exclusion.entries(), ...exclusion.at('resources').entries()];
    return fields.every(([name, field]) => name === 'resources' || name === 'namespaces' || field.isEmpty);
  });
  return (
    exclusions.some((exclusion) => covers(exclusion.at('resources', 'namespaces').strings())) ||
    filtersOf(source.at('match')).filters.every((filter) => omits(filter.namespaces.strings()))
  );
}

/** Returns the name of an ExpansionTemplate that generates a kind which the constraint matches, or `undefined`. */
function expansionOf({ source: { manifest } }: ImportEntry, inventory: ImportInventory): string | undefined {
  const match = objectAt(manifest.object, 'spec', 'match');
  if (!isConstraint(manifest) || stringAt(match, 'source') === 'Original') return undefined;

  const kinds = objectsAt(match, 'kinds').flatMap((item) => stringsAt(item, 'kinds'));
  return documentsOf(inventory, 'expansion.gatekeeper.sh/ExpansionTemplate').find(({ value }) =>
    mayInclude(kinds, stringAt(value, 'spec', 'generatedGVK', 'kind')),
  )?.manifest.name;
}

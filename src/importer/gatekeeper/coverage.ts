/**
 * Lists what Gatekeeper covers with its default webhooks, and postern with its own does not, for the report of an
 * import.
 */

import { SYSTEM_NAMESPACES } from '#compiler/webhook';
import { NAMESPACE_NAME } from '#engine/kubernetes';
import { type JsonObject, objectAt, objectsAt, valueAt } from '#engine/values';
import type { ImportEntry } from '../entry.ts';
import { unique } from '../kinds.ts';

function strings(value: unknown): readonly string[] {
  return [value ?? []].flat().map(String);
}

/** Returns the system namespaces that the selector of a policy does not rule out by name. */
function systemNamespacesOf(policy: JsonObject): readonly string[] {
  const selector = objectAt(policy, 'spec', 'matchConstraints', 'namespaceSelector');
  const byName = objectsAt(selector, 'matchExpressions').filter(({ key }) => key === NAMESPACE_NAME);
  return SYSTEM_NAMESPACES.filter((name) =>
    byName.every(({ operator, values }) => strings(values).includes(name) === (operator === 'In')),
  );
}

/**
 * Returns a sentence for each gap that concerns the imported policies. They hold for a whole import, so the report
 * prints them once.
 */
export function coverageGaps(entries: readonly ImportEntry[]): readonly string[] {
  const taken = entries.filter(
    ({ source, policies }) => source.manifest.apiVersion.includes('gatekeeper.sh/') && policies.length > 0,
  );
  const policies = taken.flatMap((entry) => entry.policies.map(({ policy }) => policy));
  const namespaces = unique(policies.flatMap(systemNamespacesOf));
  const hasWildcard = policies
    .flatMap((policy) => objectsAt(objectAt(policy, 'spec', 'matchConstraints'), 'resourceRules'))
    .some((rule) => strings(valueAt(rule, 'resources')).includes('*'));
  const hasConstraint = taken.some(({ source }) => source.manifest.apiVersion.startsWith('constraints.'));

  return [
    namespaces.length > 0 &&
      `requests in ${namespaces.join(' and ')}: to have them judged, set \`excludedNamespaces\` of each cluster without them`,
    hasWildcard &&
      'under a wildcard for kinds: Leases, Events, Nodes, CertificateSigningRequests, and subresources such as `pods/eviction` and `deployments/scale`. Name the kind to have it judged',
    hasConstraint && 'the periodic audit of stored objects: set up that of postern (docs/guides/audit.md)',
  ].filter((text) => text !== false);
}

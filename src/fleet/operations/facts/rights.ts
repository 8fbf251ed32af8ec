/** The service account that reads facts. It may read what bindings and look-ups name, and nothing else. */

import type { JsonObject } from '#engine/values';
import { type FactsScope, RBAC_GROUP } from '#runtime/facts';
import { FACTS_ACCOUNT, READER_RULES, type ReaderRules, sourceRule } from '#runtime/facts/reader-rights.ts';

const ACCOUNT = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: FACTS_ACCOUNT };
const ACCOUNT_SUBJECTS = [{ kind: 'ServiceAccount', ...FACTS_ACCOUNT }];

/**
 * Builds what live facts need in a cluster: the account with which the function reads them, its roles, and the Secret
 * into which the cluster puts its token.
 */
export function liveRights(scope: FactsScope): readonly JsonObject[] {
  const metadata = { ...FACTS_ACCOUNT, annotations: { 'kubernetes.io/service-account.name': FACTS_ACCOUNT.name } };
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata, type: 'kubernetes.io/service-account-token' };
  return [ACCOUNT, ...readingRoles(FACTS_ACCOUNT.name, READER_RULES.live, scope, ACCOUNT_SUBJECTS), secret];
}

/**
 * Builds the roles and bindings that let `subjects` list and watch what a snapshot holds.
 * k8s: a rule with `resourceNames` allows a list that selects by that name.
 */
export function snapshotRoles(scope: FactsScope, subjects: readonly JsonObject[]): readonly JsonObject[] {
  return readingRoles(FACTS_ACCOUNT.name, READER_RULES.snapshot, scope, subjects);
}

/**
 * Builds the roles for reading a scope's params and look-ups, and their bindings. Those that name a namespace get a
 * Role there. The others go into one ClusterRole, together with the reader's `clusterRules`.
 */
export function readingRoles(
  name: string,
  reader: ReaderRules,
  scope: FactsScope,
  subjects: readonly JsonObject[],
): readonly JsonObject[] {
  const params = [...scope.params, ...(scope.lookups ?? [])];
  const rulesIn = (namespace: string | undefined): readonly JsonObject[] =>
    params.filter((param) => param.namespace === namespace).map((param) => sourceRule(param, reader));

  const namespaces = new Set(params.flatMap(({ namespace }) => namespace ?? []));
  return [
    ...boundRole(name, undefined, [...reader.clusterRules(scope), ...rulesIn(undefined)], subjects),
    ...[...namespaces].flatMap((namespace) => boundRole(name, namespace, rulesIn(namespace), subjects)),
  ];
}

/** A Role, or without a namespace a ClusterRole, and its binding of the same name. */
export function boundRole(
  name: string,
  namespace: string | undefined,
  rules: readonly JsonObject[],
  subjects: readonly JsonObject[],
): readonly JsonObject[] {
  const kind = namespace === undefined ? 'ClusterRole' : 'Role';
  const apiVersion = `${RBAC_GROUP}/v1`;
  const metadata = { name, ...(namespace !== undefined && { namespace }) };
  return [
    { apiVersion, kind, metadata, rules },
    { apiVersion, kind: `${kind}Binding`, metadata, roleRef: { apiGroup: RBAC_GROUP, kind, name }, subjects },
  ];
}

/** `networkpolicies` for `NetworkPolicy`. It is only for the kinds that postern installs, whose plurals are regular. */
export function resourceOf(kind: string): string {
  return `${kind.toLowerCase().replace(/y$/, 'ie')}s`;
}

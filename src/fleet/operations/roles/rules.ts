/** What each job may do in a cluster. The cluster tests run with exactly these rules. */

import type { ObjectReference } from '#cluster-client';
import { apiGroupOf, POLICY_GROUP } from '#engine/kubernetes';
import type { JsonObject } from '#engine/values';
import { RBAC_GROUP, RBAC_RESOURCES } from '#runtime/facts';
import { FACTS_ACCOUNT, rule, SENDER_ACCOUNT } from '#runtime/facts/reader-rights.ts';
import { REPORTS_ROLE } from '../audit/report-rights.ts';
import { AUDIT_ROLE } from '../audit/rights.ts';
import { OWN_NAMESPACE } from '../documents/connection.ts';
import { FLOW_CONTROL_GROUP } from '../facts/priority.ts';
import { resourceOf } from '../facts/rights.ts';
import {
  FIRST,
  LATE,
  MUTATING_RESOURCES,
  NATIVE_RESOURCES,
  PREFLIGHT,
  WEBHOOK_RESOURCES,
} from '../objects/installed.ts';
import { PROBE_ROLE } from '../observe/rights.ts';
import { COPY_NAME } from '../pods/local-copy.ts';
import { PRIORITY_QUOTA } from '../pods/pod-template.ts';

/** A rule of RBAC, for one namespace or for the whole cluster. */
export interface Grant {
  readonly namespace?: string | undefined;
  readonly rule: JsonObject;
}

/** k8s: a server-side apply names its object, so `resourceNames` also limits what it creates. */
const WRITE = ['create', 'patch', 'delete'];

/**
 * The rules for `sync --dry-run`, `doctor` and `status`, whatever the policies are.
 *
 * A new object that postern installs needs a `get` here, or plans fail. Users must then apply their roles
 * again, so it also needs an upgrade step in the changelog.
 */
export const PLAN_RULES: readonly JsonObject[] = [
  rule('', ['namespaces'], ['get', 'list']),
  rule(POLICY_GROUP, [...WEBHOOK_RESOURCES, ...NATIVE_RESOURCES], ['get', 'list']),
  // For native copies of mutations, and for native policies that overrule one of postern's (`findOriginals`).
  rule(POLICY_GROUP, MUTATING_RESOURCES, ['list']),
  rule('', ['configmaps', 'serviceaccounts'], ['get'], [FACTS_ACCOUNT.name, COPY_NAME]),
  rule('', ['serviceaccounts'], ['get'], [SENDER_ACCOUNT.name]),
  rule('apps', ['deployments'], ['get'], [FACTS_ACCOUNT.name, COPY_NAME]),
  rule('networking.k8s.io', ['networkpolicies'], ['get'], [FACTS_ACCOUNT.name, COPY_NAME]),
  rule('', ['services'], ['get'], [COPY_NAME]),
  rule('policy', ['poddisruptionbudgets'], ['get'], [COPY_NAME]),
  rule('', ['resourcequotas'], ['get'], [PRIORITY_QUOTA]),
  rule(RBAC_GROUP, RBAC_RESOURCES, ['get'], [FACTS_ACCOUNT.name, PROBE_ROLE, AUDIT_ROLE, REPORTS_ROLE]),
  rule(FLOW_CONTROL_GROUP, ['flowschemas', 'prioritylevelconfigurations'], ['get'], [FACTS_ACCOUNT.name]),
  // The probe. RBAC has no verb for a dry run.
  rule('networking.k8s.io', ['ingressclasses'], ['create']),
];

/** What every `sync` needs. Native copies have the names of their policies. */
export const SYNC_RULES: readonly JsonObject[] = [
  ...PLAN_RULES,
  rule(POLICY_GROUP, WEBHOOK_RESOURCES, WRITE, ['postern', LATE, PREFLIGHT, FIRST]),
  rule(POLICY_GROUP, NATIVE_RESOURCES, WRITE),
  rule('', ['namespaces'], ['create', 'patch'], [OWN_NAMESPACE]),
];

/** What a sync needs for native copies of mutations. */
export const MUTATING_COPIES_GRANT: Grant = { rule: rule(POLICY_GROUP, MUTATING_RESOURCES, ['get', ...WRITE]) };

/**
 * The right to request a token for live facts. It is needed in a cluster that does not fill in the account's token
 * Secret.
 */
export const TOKEN_GRANT: Grant = {
  namespace: FACTS_ACCOUNT.namespace,
  rule: rule('', ['serviceaccounts/token'], ['create'], [FACTS_ACCOUNT.name]),
};

/** Returns the right to apply and prune one of the objects for facts. */
export function writeGrant({ apiVersion, kind, namespace, name }: ObjectReference): Grant {
  return {
    namespace,
    rule: rule(apiGroupOf(apiVersion), [resourceOf(kind)], ['get', ...WRITE], [name]),
  };
}

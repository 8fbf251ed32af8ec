/** What a sender may do in order to probe. */
import { POLICY_GROUP } from '#engine/kubernetes';
import type { JsonObject } from '#engine/values';
import { boundRole, rule, UID_RULE } from '../facts/rights.ts';
import { nativeResources } from '../objects/foreign-policies.ts';
import { NATIVE_RESOURCES, WEBHOOK_RESOURCES } from '../objects/installed.ts';

export const PROBE_ROLE = 'postern-probe';

/** A ClusterRole and its binding to the sender's account. */
export function probeRights(subjects: readonly JsonObject[]): readonly JsonObject[] {
  const rules = [
    UID_RULE,
    rule(POLICY_GROUP, WEBHOOK_RESOURCES, ['list', 'watch']),
    rule(POLICY_GROUP, [...NATIVE_RESOURCES, ...nativeResources('mutating')], ['list']),
    // RBAC has no verb for a dry run.
    rule('networking.k8s.io', ['ingressclasses'], ['create']),
  ];
  return boundRole(PROBE_ROLE, undefined, rules, subjects);
}

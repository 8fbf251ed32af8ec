/** What a sender may do in order to probe. */

import { POLICY_GROUP } from '#engine/kubernetes';
import type { JsonObject } from '#engine/values';
import { rule, UID_RULE } from '#runtime/facts/reader-rights.ts';
import { boundRole } from '../facts/rights.ts';
import { nativeResources } from '../objects/foreign-policies.ts';
import { NATIVE_RESOURCES, WEBHOOK_RESOURCES } from '../objects/installed.ts';

export const PROBE_ROLE = 'postern-probe';

/**
 * Builds the ClusterRole with which a sender probes, and reads the webhooks and native policies for its report, and
 * binds it to `subjects`.
 *
 * Whoever applies a role must hold its rights. `postern sync --roles sync` includes these rules by itself, but after a
 * new one, users must apply its output again before they can sync.
 */
export function probeRights(subjects: readonly JsonObject[]): readonly JsonObject[] {
  const rules = [
    UID_RULE,
    rule(POLICY_GROUP, WEBHOOK_RESOURCES, ['list', 'watch']),
    rule(POLICY_GROUP, [...NATIVE_RESOURCES, ...nativeResources('mutating')], ['list']),
    // The probe is a dry run of creating an IngressClass, and RBAC has no verb for a dry run.
    rule('networking.k8s.io', ['ingressclasses'], ['create']),
  ];
  return boundRole(PROBE_ROLE, undefined, rules, subjects);
}

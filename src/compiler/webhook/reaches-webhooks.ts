/** Tells which resources an API server keeps from its admission webhooks. */
import { excludedFromPolicies, POLICY_GROUP, splitResource } from '#engine/kubernetes';

/**
 * Whether a policy behind a webhook can judge a resource, as a rule names it. No webhook gets policies, bindings or
 * webhook configurations, and no policy runs for reviews of access or tokens.
 */
export function reachesWebhooks(group: string, resource: string): boolean {
  return group !== POLICY_GROUP && !excludedFromPolicies(group, splitResource(resource).resource);
}

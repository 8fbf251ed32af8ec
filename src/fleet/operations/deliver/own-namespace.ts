/**
 * Creates the namespace `postern`, so that nobody else can. An outage admits the requests in that namespace, because a
 * function that runs there must be able to restart. No command deletes it.
 */
import { hasCode, objectReferenceText, referenceOf } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { OWN_NAMESPACE } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import { rolesCommand } from '../hints.ts';
import { type Plan, withWarning } from '../plan/plan.ts';

const NAMESPACE = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: OWN_NAMESPACE } };

/** Creates the namespace if it is absent, and returns the plan, with a warning if that has failed. Rejects only for a bug. */
export async function claimOwnNamespace(fleet: Fleet, plan: Plan): Promise<Plan> {
  const isInPlan = plan.facts.objects.some((object) => objectReferenceText(object) === objectReferenceText(NAMESPACE));
  if (isInPlan) return plan;

  const client = fleet.cluster(plan.connection.context);
  try {
    const existing = await client.get([referenceOf(NAMESPACE)]);
    if (existing.length === 0) await client.apply([NAMESPACE], existing);
    return plan;
  } catch (error) {
    if (!(error instanceof InputError)) throw error;
    const orRoles = hasCode(error, 'forbidden') ? `, or apply the output of ${rolesCommand('sync')} again` : '';
    return withWarning(plan, {
      severity: 'warning',
      code: 'own-namespace',
      message: `the namespace \`${OWN_NAMESPACE}\` was not created, so whoever creates it can get violators admitted there in an outage: ${error.message}`,
      help: `create it yourself${orRoles}`,
    });
  }
}

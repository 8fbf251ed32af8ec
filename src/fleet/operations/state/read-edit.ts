/** Tells a command that delivers whether somebody has changed a cluster's webhooks, by the comparison of `status`. */
import type { Cluster } from '#runtime/bundle';
import { unlessLost } from '../bundles/archive.ts';
import type { Fleet } from '../fleet.ts';
import { type Installed, webhookEndpointOf } from '../objects/installed.ts';
import { findEdit } from './drift.ts';
import type { WebhookEdit } from './webhook-edit.ts';

/**
 * Compares installed webhooks with the routing in their URLs. Returns `undefined` if they agree, and if they do not
 * have exactly one routing that the store knows. Rejects with `StoreError`.
 */
export async function readEdit(
  { project, archive, certificate }: Fleet,
  name: string,
  cluster: Cluster,
  installed: Installed,
): Promise<WebhookEdit | undefined> {
  const [routingId, ...others] = installed.routings;
  const routing =
    routingId === undefined || others.length > 0 ? undefined : await unlessLost(archive.routing(routingId));
  if (routingId === undefined || !routing) return undefined;

  // A machine without the file of the certificate cannot compare it.
  const trusted = await certificate().catch(() => webhookEndpointOf(installed.configurations)?.certificate);
  return findEdit({ project, certificate: trusted, name, cluster, routing, routingId, installed });
}

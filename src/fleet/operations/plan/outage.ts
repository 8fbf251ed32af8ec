/** Recognizes an outage: the function does not answer the webhooks that a cluster has now. */
import { hasAccess } from '#fleet/project';
import type { Cluster } from '#runtime/bundle';
import { connectionOf } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import { reviewPath } from '../objects/installed.ts';
import { isOutage, type ProbeResult, probeCluster, probeFunction } from '../observe/probe.ts';
import type { RenderInput } from '../render/input.ts';

/** What a command knows of a cluster. Before the cluster is observed, that is only its request and its secrets. */
type OutageInput = Pick<RenderInput, 'request' | 'secrets'> & Partial<Pick<RenderInput, 'observed' | 'given'>>;

/**
 * Probes through the present webhooks of the cluster whose stored document is `cluster`. A function that does not know
 * the token is not down. Never rejects.
 */
export async function isInOutage(fleet: Fleet, cluster: Cluster, input: OutageInput): Promise<boolean> {
  const probed = await probePresentWebhooks(fleet, cluster, input);
  return probed !== undefined && isOutage(probed);
}

/** Probes through the cluster, or without access from this machine. Only its sender can probe a Service. */
async function probePresentWebhooks(
  fleet: Fleet,
  cluster: Cluster,
  { request: { name, settings, delivery }, secrets, observed, given }: OutageInput,
): Promise<ProbeResult | undefined> {
  if (hasAccess(delivery)) return probeCluster(fleet.cluster(settings.context ?? name), 'installed');
  if (connectionOf(name, cluster).service !== undefined && !settings.localCopy) return observed?.probed;

  const routing = given?.lastRendered?.installed.routings[0] ?? cluster.routings?.at(-1)?.routing ?? '';
  return probeFunction(fleet, reviewPath(name, secrets.callerToken), routing, secrets.probeToken);
}

/**
 * Chooses the defaults for the plan of one cluster. In an outage, a default changes no cluster: new webhooks that
 * refuse more would need a probe, and so would hold back an urgent exception.
 */
import { hasAccess, missingDefaults, storedWebhookSettings } from '#fleet/project';
import type { Cluster } from '#runtime/bundle';
import { connectionOf } from '../documents/connection.ts';
import { type Defaults, defaultsForConnect, defaultsForSync, keptDefaults } from '../documents/defaults.ts';
import type { Fleet } from '../fleet.ts';
import { reviewPath } from '../objects/installed.ts';
import { type ProbeResult, probeCluster, probeFunction, showsOutage } from '../observe/probe.ts';
import type { ClusterRequest, Secrets } from '../render/input.ts';
import { type ClusterKnowledge, routingOf } from './observation.ts';

/** It probes the function only for a cluster that lacks a default. Rejects with `StoreError`. */
export async function chooseDefaults(
  fleet: Fleet,
  request: ClusterRequest,
  before: Cluster | undefined,
  known: ClusterKnowledge,
  secrets: Secrets,
): Promise<Defaults> {
  const { name, settings, delivery, isIncident = false } = request;
  if (delivery.kind === 'by-hand')
    return isIncident ? keptDefaults(name, before) : defaultsForConnect(fleet.project, name, before);

  const defaults = defaultsForSync(name, before, isIncident);
  if (!before) return defaults;

  // The document is written before the webhooks, so after a failed sync only their routing is right.
  const installed = known.given.lastRendered?.installed ?? known.observed.installed;
  const present = storedWebhookSettings((await routingOf(fleet, installed)) ?? connectionOf(name, before));
  if (missingDefaults(fleet.project, settings, present, defaults.values).length === 0) return defaults;

  const probed = await probePresentWebhooks(fleet, request, before, known, secrets);
  return probed && showsOutage(probed) ? { kind: 'postponed', values: present } : defaults;
}

/** Probes through the cluster, or for an export from this machine. Only its sender can probe a Service. */
async function probePresentWebhooks(
  fleet: Fleet,
  { name, settings, delivery }: ClusterRequest,
  before: Cluster,
  { observed, given }: ClusterKnowledge,
  { callerToken, probeToken }: Secrets,
): Promise<ProbeResult | undefined> {
  if (hasAccess(delivery)) return probeCluster(fleet.cluster(settings.context ?? name), 'installed');
  if (connectionOf(name, before).service !== undefined && !settings.localCopy) return observed.probed;

  const routing = given.lastRendered?.installed.routings[0] ?? before.routings?.at(-1)?.routing ?? '';
  return probeFunction(fleet, reviewPath(name, callerToken), routing, probeToken);
}

/**
 * Fetches the credentials for live facts, and renews them when they stop working. They are the address, the certificate
 * and the token with which the function calls a cluster's API.
 */

import { referenceOf } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { hasAccess, isWithoutCluster } from '#fleet/project';
import { type Cluster, type LiveFacts, seal } from '#runtime/bundle';
import { isSecret } from '#runtime/facts';
import { FACTS_ACCOUNT } from '#runtime/facts/reader-rights.ts';
import { RENEW_CREDENTIALS } from '../diff/settings.ts';
import { changeCluster } from '../documents/clusters.ts';
import type { Fleet } from '../fleet.ts';
import type { ProbeFailure } from '../observe/probe.ts';
import type { Plan } from '../plan/plan.ts';

export interface FactsCheck {
  /** The cluster's document as it is stored after the check. Further writes must start from this one. */
  readonly cluster: Cluster;
  readonly failure: ProbeFailure | undefined;
  /** The first check failed, and passed with new credentials. */
  readonly isRenewed: boolean;
}

/**
 * Reads the credentials for live facts from the kubeconfig and the cluster, and seals the token. Throws `InputError`.
 */
export async function liveFacts({ project, cluster }: Fleet, context: string): Promise<LiveFacts> {
  const { token, ...api } = await cluster(context).credentials(FACTS_ACCOUNT.namespace, FACTS_ACCOUNT.name);
  return { source: 'live', ...api, token: await seal(project.sealingKey ?? '', token) };
}

/**
 * Runs a check. If the function lacks live facts that it had before, gives it new credentials and checks again. An
 * address that works is never replaced, and one that does not help is taken back: this machine may reach the cluster
 * through a tunnel.
 */
export async function withRenewal(
  fleet: Fleet,
  plan: Plan,
  cluster: Cluster,
  check: () => Promise<ProbeFailure | undefined>,
): Promise<FactsCheck> {
  const firstFailure = await check();
  const { facts: oldCredentials } = cluster;
  const wasLive = plan.before?.facts?.source === 'live';
  // With a 403 the credentials work, and a right is missing.
  const mayBeCredentials = firstFailure?.isAboutFacts && firstFailure.factsStatus !== 403;
  if (!mayBeCredentials || oldCredentials?.source !== 'live' || !wasLive || isWithoutCluster(plan.request.delivery))
    return { cluster, failure: firstFailure, isRenewed: false };

  // Get new credentials from the cluster.
  const facts = await freshFacts(fleet, plan, firstFailure).catch((error: unknown) =>
    error instanceof InputError ? error : Promise.reject(error),
  );
  if (facts instanceof InputError)
    return {
      cluster,
      failure: { ...firstFailure, reason: `${firstFailure.reason}; cannot ${RENEW_CREDENTIALS}: ${facts.message}` },
      isRenewed: false,
    };

  // Check again with them. A new address that fails too is taken back.
  const { name } = plan.request;
  const renewed = await changeCluster(fleet.store, name, cluster, { ...cluster, facts });
  const failure = await check();
  if (!failure || facts.server === oldCredentials.server) return { cluster: renewed, failure, isRenewed: !failure };
  return {
    cluster: await changeCluster(fleet.store, name, renewed, { ...renewed, facts: oldCredentials }),
    failure,
    isRenewed: false,
  };
}

/** Fetches new credentials for live facts. After a 401, it first recreates the account's Secret to get a new token. */
async function freshFacts(
  fleet: Fleet,
  { request, connection, facts }: Plan,
  { factsStatus }: ProbeFailure,
): Promise<LiveFacts> {
  // k8s: a Secret keeps its token when the cluster changes the key that signs tokens. An export writes to no cluster.
  if (factsStatus === 401 && hasAccess(request.delivery)) {
    const client = fleet.cluster(connection.context);
    const secrets = facts.objects.filter(isSecret);
    await client.delete(secrets.map(referenceOf));
    await client.apply(secrets);
  }
  return liveFacts(fleet, connection.context);
}

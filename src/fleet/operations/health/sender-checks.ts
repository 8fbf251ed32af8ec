/**
 * Checks whether a cluster's sender does all its jobs. Fresh facts do not prove that: a sync sends a snapshot too,
 * which hides a broken sender for five minutes.
 */

import { age, oneLine } from '#authoring/output';
import { type ClusterClient, hasCode } from '#cluster-client';
import { type JsonObject, valueAt } from '#engine/values';
import { isAddress } from '#fleet/project';
import { FACTS_ACCOUNT } from '#runtime/facts/reader-rights.ts';
import { connectionOf } from '../documents/connection.ts';
import { MAX_REPORT_AGE_MS } from '../observe/by-sender.ts';
import type { ObservedCluster, ObservedClusterState } from '../state/cluster-state.ts';
import { CheckSkipped, type HealthCheck, rejectedCheck } from './checks.ts';

const { name: NAME, namespace: NAMESPACE } = FACTS_ACCOUNT;
const DEPLOYMENT = `the Deployment ${NAMESPACE}/${NAME}`;

/** The jobs whose failures a sender reports, in the order in which they are printed. Each completes "it cannot …". */
const JOBS = { snapshot: 'send its snapshot', probe: 'probe', audit: 'audit', reports: 'keep its reports' } as const;

/** Returns the sender's check for a cluster that `client` reaches. Empty if it has neither snapshots nor `sender`. */
export function senderChecks(state: ObservedClusterState, client: ClusterClient): readonly HealthCheck[] {
  const { name, cluster, fix } = state;
  const { store, image } = state.project;
  const hasSender = cluster.facts?.source === 'snapshot' || connectionOf(name, cluster).sender;
  if (!hasSender) return [];

  // A Pod reaches the store through the function (`keys`), or if it is a bucket. Otherwise the sender runs outside the
  // cluster, and has no Deployment. Its report is still the only sign that it cannot write OpenReports.
  const canRunInCluster = cluster.keys || isAddress(store);
  if (!canRunInCluster) return connectionOf(name, cluster).reports ? reportedSenderChecks(state) : [];

  const access = cluster.keys
    ? `the key that \`postern join ${name}\` makes, and a way to the function`
    : 'access to the store from the Secret postern-store';
  const check = async (): Promise<string> => {
    const failures = reportedFailures(state);
    if (failures) throw failures;

    const [deployment] = await client
      .get([{ apiVersion: 'apps/v1', kind: 'Deployment', ...FACTS_ACCOUNT }])
      .catch((error: Error) => Promise.reject(hasCode(error, 'forbidden') ? new CheckSkipped(error.message) : error));
    if (!deployment && image === undefined)
      throw new CheckSkipped(
        'none is deployed, since postern.yaml has no `image`: it must run elsewhere (docs/guides/facts.md#snapshots)',
      );
    if (!deployment) throw new Error(`${DEPLOYMENT} is missing: ${fix}`);

    if (isReady(deployment)) return `${DEPLOYMENT} is ready`;
    throw new Error(
      `${DEPLOYMENT} is not ready. It needs an \`image\` of this version that the cluster can pull, and ${access}: \`kubectl -n ${NAMESPACE} logs deployment/${NAME}\` says what is missing`,
    );
  };
  return [['sender', check]];
}

/**
 * Returns the sender's check for a cluster that is known only from its sender's reports. A silent sender gets a check
 * only if its last status says why.
 */
export function reportedSenderChecks(state: ObservedCluster): readonly HealthCheck[] {
  const failures = reportedFailures(state);
  if (failures) return [rejectedCheck('sender', failures)];

  const { isSilent, time } = state.observed.reported ?? {};
  return isSilent || time === undefined ? [] : [['sender', async () => `it reported ${age(time, state.now)} ago`]];
}

/**
 * Returns an error that names the jobs which the sender has lately said it cannot do, and why. An older status is
 * ignored, because it can be that of a Pod which is gone.
 */
function reportedFailures({ observed: { sender: status }, now }: ObservedCluster): Error | undefined {
  if (!status || now - Date.parse(status.time) > MAX_REPORT_AGE_MS) return undefined;
  const causes = (Object.keys(JOBS) as (keyof typeof JOBS)[]).flatMap((job) => {
    const cause = status.failures[job];
    return cause === undefined ? [] : [`it cannot ${JOBS[job]}: ${oneLine(cause)}`];
  });
  return causes.length > 0 ? new Error(causes.join('; ')) : undefined;
}

/** Whether a Deployment has a Pod of its present template, and all its Pods are ready. An old Pod is not enough. */
function isReady(deployment: JsonObject): boolean {
  const count = (...path: readonly string[]): number => Number(valueAt(deployment, ...path) ?? 0);
  return (
    count('status', 'observedGeneration') >= count('metadata', 'generation') &&
    count('status', 'updatedReplicas') > 0 &&
    count('status', 'readyReplicas') >= count('status', 'replicas')
  );
}

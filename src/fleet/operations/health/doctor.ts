/**
 * Implements `doctor`, which checks the whole path from clusters to their policies. A cluster whose webhooks have a
 * probe passes only if the probe shows that it enforces its channel.
 */

import pMap from 'p-map';
import { formatShortWarning } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { once, plural } from '#engine/values';
import { deliveryTo } from '#fleet/project';
import { type Channel, type Cluster, digestFor } from '#runtime/bundle';
import { unlessLost } from '../bundles/archive.ts';
import { existingChannel } from '../documents/channels.ts';
import { existingCluster } from '../documents/clusters.ts';
import { connectionOf, contextOf, declaredIn } from '../documents/connection.ts';
import { askFunction } from '../documents/deployed.ts';
import { hasLeft } from '../documents/last-delivery.ts';
import { leakProblem, readClustersWithLeaked } from '../documents/leaked-clusters.ts';
import { type Fleet, IN_PARALLEL } from '../fleet.ts';
import { NO_ACCESS_FIX, removedText } from '../hints.ts';
import { findOriginals, type OriginalSource } from '../objects/originals.ts';
import { functionOutage } from '../observe/function-outage.ts';
import { olderPodsProblem } from '../pods/older-peers.ts';
import { presentPins } from '../rollout/pins.ts';
import { suspensionLines } from '../rollout/suspensions.ts';
import { describeEndings, endingExceptions, newerVersionWarnings } from '../rollout/time-warnings.ts';
import { copyReminder } from '../state/identity-condition.ts';
import { lostChannelProblem } from '../state/lost-channel.ts';
import { readState, type StateRequest } from '../state/read-state.ts';
import {
  CheckSkipped,
  type HealthCheck,
  type HealthFinding,
  rejectedCheck,
  runChecks,
  warningCheck,
} from './checks.ts';
import { type Health, readHealth } from './cluster-health.ts';
import { functionChecks, trustChecks } from './function-checks.ts';
import { lookupChecks } from './lookup-checks.ts';
import { missingParams } from './missing-params.ts';
import { orderChecks } from './order-checks.ts';
import { registryChecks, reportedRegistryChecks, rootChecks } from './registry-checks.ts';
import { reportedSenderChecks, senderChecks } from './sender-checks.ts';
import { leakedKeyFindings, signingKeyFindings } from './signing-keys.ts';
import { snapshotChecks, unrenewedCheck } from './snapshot-checks.ts';
import { urlChecks } from './url-checks.ts';
import { verifyStore } from './verify.ts';

/** The name of the check that passes only for a cluster that is enforcing. Users' scripts look for it. */
const PROBE_CHECK = 'probe';

export interface Diagnosis {
  readonly function: readonly HealthFinding[];
  /** Signatures, digests and bundles. Absent when only one cluster was asked for. */
  readonly store?: readonly HealthFinding[];
  /** A warning for each exception that ends within two weeks, or has ended. */
  readonly exceptions: readonly HealthFinding[];
  readonly clusters: readonly { readonly name: string; readonly findings: readonly HealthFinding[] }[];
}

/** Checks the named cluster, or all that are connected or declared. Throws `InputError` if there is none. */
export async function diagnose(fleet: Fleet, name?: string, context?: string): Promise<Diagnosis> {
  const { store, project, progress } = fleet;
  if (
    name !== undefined &&
    !declaredIn(project, name) &&
    !project.broken?.has(name) &&
    !(await leakProblem(fleet, name))
  )
    await existingCluster(store, name);

  const stored = await readClustersWithLeaked(fleet);
  const all = new Set([
    ...stored.clusters.keys(),
    ...stored.unreadable.keys(),
    ...Object.keys(project.clusters),
    ...(project.broken?.keys() ?? []),
  ]);
  const names = name === undefined ? [...all].sort() : [name];
  if (names.length === 0) throw new InputError('neither the store nor postern.yaml has a cluster');

  const usesUrl = (cluster: string): boolean =>
    connectionOf(cluster, stored.clusters.get(cluster)).service === undefined;
  const callsUrl = names.some(usesUrl);
  const outage = callsUrl ? await functionOutage(fleet) : undefined;
  const functionState = {
    functionOutage: outage?.failure,
    functionFormat: once(async () => outage ?? askFunction(fleet)),
  };

  const lossOf = async (cluster: string): Promise<string | undefined> =>
    stored.clusters.has(cluster) || stored.unreadable.has(cluster)
      ? undefined
      : lostChannelProblem(fleet, cluster, deliveryTo(project.out));
  const examine = async (clusterName: string): Promise<Diagnosis['clusters'][number]> => {
    const message =
      project.broken?.get(clusterName) ?? (await leakProblem(fleet, clusterName)) ?? (await lossOf(clusterName));
    if (message !== undefined)
      return { name: clusterName, findings: [{ check: 'cluster', result: 'failed', message }] };

    const cluster = stored.clusters.get(clusterName);
    if (name === undefined && cluster && hasLeft(project, clusterName, cluster))
      return {
        name: clusterName,
        findings: [{ check: 'cluster', result: 'skipped', message: removedText(clusterName) }],
      };
    const checks = await clusterChecks(fleet, clusterName, context, functionState).catch((error: unknown) => [
      rejectedCheck('store', error),
    ]);
    return { name: clusterName, findings: await runChecks(checks, (text) => progress(`${clusterName}: ${text}`)) };
  };
  const clusters = await pMap(names, examine, IN_PARALLEL);

  const isReachedByCluster = clusters.some(
    (cluster) =>
      usesUrl(cluster.name) && cluster.findings.some(({ check, result }) => check === PROBE_CHECK && result === 'ok'),
  );
  const checks = callsUrl ? await functionChecks(fleet, isReachedByCluster) : trustChecks(fleet);
  const channels = new Set(names.flatMap((cluster) => stored.clusters.get(cluster)?.channel ?? []));

  return {
    function: [...(await runChecks(checks, progress)), ...(await leakedKeyFindings(fleet))],
    ...(name === undefined && { store: await storeFindings(fleet) }),
    exceptions: await runChecks(await exceptionChecks(fleet, channels), progress),
    clusters,
  };
}

async function storeFindings(fleet: Fleet): Promise<readonly HealthFinding[]> {
  const keys = await signingKeyFindings(fleet).catch((error: unknown) =>
    runChecks([rejectedCheck('signing key', error)], fleet.progress),
  );
  return [...failuresOrSummary(await verifyStore(fleet)), ...keys];
}

/** Warns of the exceptions that end soon. It skips a channel that cannot be read: its clusters' checks report that. */
async function exceptionChecks(fleet: Fleet, channels: Iterable<string>): Promise<readonly HealthCheck[]> {
  const ending = await pMap(channels, (name) =>
    existingChannel(fleet.store, name)
      .then(({ channel }) => endingExceptions(fleet, [[name, channel]]))
      .catch(() => []),
  );
  return describeEndings(ending.flat(), fleet.now()).map((text) => warningCheck('exception', text));
}

/**
 * Returns the failed findings, or one summary if none failed. A large fleet would otherwise have one for each cluster.
 */
function failuresOrSummary(findings: readonly HealthFinding[]): readonly HealthFinding[] {
  const failed = findings.filter(({ result }) => result === 'failed');
  const message = `${plural(findings.length, 'document')} checked, with signatures and policies`;
  return failed.length > 0 ? failed : [{ check: 'store', result: 'ok', message }];
}

/**
 * Reads a cluster's state, and returns its checks in the order in which they are printed. If this rejects, the cluster
 * gets one failed check `store` in their place.
 */
async function clusterChecks(
  fleet: Fleet,
  name: string,
  givenContext: string | undefined,
  functionState: Pick<StateRequest, 'functionOutage' | 'functionFormat'>,
): Promise<readonly HealthCheck[]> {
  const cluster = await existingCluster(fleet.store, name);
  const { channel } = await existingChannel(fleet.store, cluster.channel);
  const context = givenContext ?? contextOf(fleet.project, name, cluster);
  const client = fleet.cluster(context);
  const state = await readState(fleet, { name, cluster, channel, client, ...functionState });
  const { reported, copy, version: reportedVersion } = state.observed;

  const version = async (): Promise<string> => {
    const { server, version } = reported
      ? { server: 'as its sender reports', version: reportedVersion }
      : await client.info().catch(({ message }: Error) => Promise.reject(new Error(`${message}. ${NO_ACCESS_FIX}`)));
    return `${server}, Kubernetes ${version}`;
  };

  const health = await readHealth(fleet, state);
  const { unmet = [] } = health;
  const { attestors = [] } = (await unlessLost(fleet.archive.policies(digestFor(channel, name)))) ?? {};
  const roots = rootChecks(attestors, fleet.now());
  const olderPods = olderPodsProblem(connectionOf(name, cluster), state.observed, fleet.now());

  // The line `probe` shows the worst unmet condition. Each further one gets a line of its own.
  const conditions: readonly HealthCheck[] = [
    [PROBE_CHECK, async () => describeEnforcement(cluster, health)],
    ...unmet.slice(1).map(({ type, reason }) => rejectedCheck(`and ${type}`, new Error(reason))),
    ...(copy && unmet.length === 0 ? [['copy', async () => copyReminder(name, copy.uid)] as const] : []),
    ...suspensionLines([[name, cluster]], fleet.now()).map((text) => warningCheck('suspension', text)),
    ...(health.outageWarnings ?? []).map((warning) => warningCheck('outage', formatShortWarning(warning))),
    ...(olderPods ? [warningCheck('version', olderPods)] : []),
    ...(await urlChecks(fleet, state)),
    ...(health.lacksSender && !unmet.some(({ type }) => type === 'facts') ? [unrenewedCheck(name)] : []),
    ...snapshotChecks(state.observed),
    ...(await missingParams(fleet, state, client)).map((text) => warningCheck('param', text)),
    ...(await orderChecks(fleet, state, client)),
    ...newerVersionWarnings(state.observed.kubernetes ?? cluster.kubernetes).map((text) =>
      warningCheck('version', text),
    ),
  ];

  // `reported` is set if this machine cannot reach the cluster. Then only what its sender reports can be checked.
  if (reported?.isSilent) return [...conditions, ...reportedSenderChecks(state), ...roots];
  if (reported)
    return [
      ['cluster', version],
      ...conditions,
      ...(await originalChecks(fleet, { reported: state.observed.foreign, context }, name, cluster, channel)),
      ...reportedRegistryChecks(attestors, state.observed, fleet.now()),
      ...reportedSenderChecks(state),
      ...roots,
    ];

  return [
    ['cluster', version],
    ...conditions,
    ...(await originalChecks(fleet, { client, context }, name, cluster, channel)),
    ...senderChecks(state, client),
    ...(await lookupChecks(cluster, client)),
    ...registryChecks(attestors, client),
    ...roots,
  ];
}

/** Says what a cluster enforces. Throws if it is not enforcing: `CheckSkipped` if its webhooks just have no probe. */
function describeEnforcement(cluster: Cluster, health: Health): string {
  const { state, revision, reason, failClosed, outage, lacksProbe, fix } = health;
  if (state === 'not verified' && lacksProbe) throw new CheckSkipped(`${state}: ${reason}`);
  if (state !== 'enforcing')
    throw new Error(`${state}${revision === undefined ? '' : ` at revision ${revision}`}: ${reason}`);

  const facts = cluster.facts ? `, with ${cluster.facts.source} facts` : '';
  const failMode = outage?.summary ?? `failing ${failClosed ? 'closed' : 'open'}`;
  const advice = fix === undefined ? '' : `: ${fix}`;
  return `enforcing revision ${revision} of ${cluster.channel}${facts}, ${failMode}${advice}`;
}

/**
 * Returns the checks for originals; none if no native policy has a copy in postern. A missing right skips the check,
 * and any other error fails it.
 */
async function originalChecks(
  { archive }: Fleet,
  source: OriginalSource,
  name: string,
  cluster: Cluster,
  channel: Channel,
): Promise<readonly HealthCheck[]> {
  const what = 'native policy';
  try {
    const served = (await presentPins(archive, channel, name, cluster)).at(-1);
    if (!served) throw new Error('the store does not say what the cluster runs');
    const { found, needed, unchecked } = await findOriginals(source, archive, served);
    return [
      ...found.map((text) => rejectedCheck(what, new Error(text))),
      ...needed.map((text): HealthCheck => [what, async () => text]),
      ...unchecked.map((text) => rejectedCheck(what, new CheckSkipped(text))),
    ];
  } catch (error) {
    const { message } = error as Error;
    return [
      rejectedCheck(what, new Error(`not checked whether a native policy overrules one of postern's: ${message}`)),
    ];
  }
}

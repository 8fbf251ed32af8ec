/**
 * Suspends one policy in some clusters, or resumes it. That is one write for each cluster. It takes no lease, so it
 * neither waits for a sync nor stops one.
 */

import pMap from 'p-map';
import { InputError } from '#engine/diagnostics';
import { MINUTE_MS, once } from '#engine/values';
import { type Cluster, clusterKey, isInEffect, type PolicySuspension, readChannel, StoreError } from '#runtime/bundle';
import { unlessLost } from '../bundles/archive.ts';
import { iso } from '../documents/channels.ts';
import { changeSuspensions } from '../documents/clusters.ts';
import { askFunction, type FunctionAnswer, refuseOlderFunction } from '../documents/deployed.ts';
import { type Fleet, IN_PARALLEL, requireSigner } from '../fleet.ts';
import { presentPins } from '../rollout/pins.ts';
import { checkAfterWrite, checkKey } from './gate.ts';
import { guardStops } from './guards.ts';
import { type Bundles, checkPolicyName, extentWarnings, policyNamed } from './suspended-name.ts';
import { localCopyWarnings, suspensionGaps } from './suspension-gaps.ts';

type ClustersByName = ReadonlyMap<string, Cluster>;

export interface SuspensionResult {
  readonly policy: string;
  /** RFC 3339. Absent after `resumePolicy`. */
  readonly until?: string;
  /**
   * The clusters that were written. After `resumePolicy`, those are only the ones in which the policy was suspended. A
   * cluster with a `failure` may be unchanged.
   */
  readonly clusters: readonly { readonly name: string; readonly failure?: string }[];
  /** What else the suspension opens, and what can still block requests. */
  readonly warnings: readonly string[];
  /** The function has shown that it does not see the change. The first warning says why. */
  readonly isUnseen?: true;
  /** The function did not answer, so nothing shows that it sees the suspension. */
  readonly isUnconfirmed?: true;
}

/** How many ended suspensions a cluster's document keeps, for `history` and `why`. */
const MOST_ENDED = 20;

/**
 * Suspends a policy in the clusters, replacing an earlier suspension of it. `typedName` names the policy or one of its
 * native copies. It throws `InputError` only before any change; a write that fails is reported for its cluster.
 */
export async function suspendPolicy(
  fleet: Fleet,
  clusters: ClustersByName,
  typedName: string,
  durationMs: number,
): Promise<SuspensionResult> {
  requireSigner(fleet);
  const bundles = await bundlesOf(fleet, clusters);
  const policy = policyNamed(bundles, typedName);
  const nameWarnings = checkPolicyName(bundles, policy);
  // A function that does not answer must not stop a suspension.
  const answer = await askFunction(fleet);
  if (guardStops('readableFormat', 'suspend')) refuseOlderFunction(fleet.project, answer);
  const keyWarnings = await checkKeyFor(fleet, clusters, async () => answer);

  const { author } = await fleet.origin();
  const now = fleet.now();
  const suspension = {
    policy,
    since: formatWholeSeconds(now),
    until: formatWholeSeconds(now + durationMs),
    ...(author && { author }),
  };
  const results = await changeClusters(fleet, [...clusters.keys()], (stored) => [
    ...endSuspensions(stored, policy, now),
    suspension,
  ]);

  const warnings = [
    ...nameWarnings,
    ...extentWarnings(bundles, policy, typedName),
    ...keyWarnings,
    ...(answer.kind === 'failed' ? localCopyWarnings(clusters, 'suspension') : []),
    ...(await suspensionGaps(fleet, clusters, policy)),
  ];
  const result = { policy, until: suspension.until, clusters: results, warnings };
  // A function that has just failed to answer would only make the user wait again.
  return answer.kind === 'failed' ? { ...result, isUnconfirmed: true } : withWriteCheck(fleet, result);
}

/** Ends a suspension early, also that of a policy which was removed since. Throws `InputError` before any change. */
export async function resumePolicy(
  fleet: Fleet,
  clusters: ClustersByName,
  typedName: string,
): Promise<SuspensionResult> {
  requireSigner(fleet);
  const now = fleet.now();
  const withSuspension = (name: string): ClustersByName =>
    new Map(
      [...clusters].filter(([, { suspensions }]) => suspensions?.some((suspension) => mayHold(suspension, name, now))),
    );

  let policy = typedName;
  if (withSuspension(typedName).size === 0) {
    const bundles = await bundlesOf(fleet, clusters);
    policy = policyNamed(bundles, typedName);
    checkPolicyName(bundles, policy);
  }

  const suspendedIn = withSuspension(policy);
  const ask = once(() => askFunction(fleet));
  if (suspendedIn.size > 0 && guardStops('readableFormat', 'suspend')) refuseOlderFunction(fleet.project, await ask());
  const keyWarnings = await checkKeyFor(fleet, suspendedIn, ask);
  const results = await changeClusters(fleet, [...suspendedIn.keys()], (stored) => endSuspensions(stored, policy, now));

  const outageWarnings = localCopyWarnings(suspendedIn, 'end');
  const isDown = outageWarnings.length + keyWarnings.length > 0 && (await ask()).failure !== undefined;
  const result = { policy, clusters: results, warnings: [...keyWarnings, ...(isDown ? outageWarnings : [])] };
  return isDown ? result : withWriteCheck(fleet, result);
}

function checkKeyFor(
  fleet: Fleet,
  clusters: ClustersByName,
  ask: () => Promise<FunctionAnswer>,
): Promise<readonly string[]> {
  return checkKey(fleet, 'suspend', [...clusters.keys()].map(clusterKey), ask);
}

/** Asks the function whether it sees the write, and marks the result if it does not. */
async function withWriteCheck(fleet: Fleet, result: SuspensionResult): Promise<SuspensionResult> {
  const { unseen } = await checkAfterWrite(fleet, 'suspend');
  return unseen ? { ...result, warnings: [unseen, ...result.warnings], isUnseen: true } : result;
}

/** How far this machine's clock may be ahead of the function's. */
const CLOCK_SKEW_MS = 5 * MINUTE_MS;

/** Whether a suspension is of this policy, and may still be in effect by the function's clock. */
function mayHold(suspension: PolicySuspension, policy: string, now: number): boolean {
  return suspension.policy === policy && isInEffect(suspension, now - CLOCK_SKEW_MS);
}

/** Marks the suspensions of `policy` as ended, and keeps only the newest `MOST_ENDED` of all that have ended. */
function endSuspensions(stored: readonly PolicySuspension[], policy: string, now: number): readonly PolicySuspension[] {
  const all = stored.map((suspension) =>
    mayHold(suspension, policy, now)
      ? { ...suspension, endedAt: formatWholeSeconds(Math.min(now, Date.parse(suspension.until))) }
      : suspension,
  );

  const forgotten = all.filter((suspension) => !isInEffect(suspension, now)).slice(0, -MOST_ENDED);
  return all.filter((suspension) => !forgotten.includes(suspension));
}

/** Changes the suspensions of each cluster. One that fails does not stop the others. */
function changeClusters(
  { store }: Fleet,
  names: readonly string[],
  change: Parameters<typeof changeSuspensions>[2],
): Promise<SuspensionResult['clusters']> {
  const tryChange = async (name: string) => {
    try {
      await changeSuspensions(store, name, change);
      return { name };
    } catch (error) {
      if (error instanceof InputError || error instanceof StoreError) return { name, failure: error.message };
      throw error;
    }
  };
  return pMap(names, tryChange, IN_PARALLEL);
}

/** Reads all bundles that the clusters run or are about to run. A pending cluster has an older one than its channel. */
async function bundlesOf({ store, archive }: Fleet, clusters: ClustersByName): Promise<Bundles> {
  const digests = new Set<string>();

  for (const channelName of new Set([...clusters.values()].map(({ channel }) => channel))) {
    const channel = (await unlessLost(readChannel(store, channelName)))?.channel;
    if (channel) digests.add(channel.digest).add((channel.candidate ?? channel).digest);

    for (const [name, cluster] of clusters) {
      if (cluster.channel !== channelName) continue;
      for (const { digest } of await presentPins(archive, channel, name, cluster)) digests.add(digest);
    }
  }

  return pMap(digests, (digest) => unlessLost(archive.policies(digest)), IN_PARALLEL);
}

/** RFC 3339, in whole seconds. */
function formatWholeSeconds(time: number): string {
  return iso(time).replace(/\.\d+/, '');
}

/**
 * Checks the store for `postern verify` and `doctor`: reads the channels and clusters as a function would, which
 * verifies their signatures and digests. It asks no cluster and no function, and writes nothing.
 */

import { type Channel, digestFor } from '#runtime/bundle';
import { createDecider } from '#runtime/serve';
import { readAudit } from '../audit/document.ts';
import { fetchBundle, isLostObject } from '../bundles/bundles.ts';
import { existingChannel, isExpired, iso } from '../documents/channels.ts';
import { clusterNames, readCluster, relevantChannelNames } from '../documents/clusters.ts';
import { connectionOf, isAudited } from '../documents/connection.ts';
import { hasLeft } from '../documents/last-delivery.ts';
import { leakProblem } from '../documents/leaked-clusters.ts';
import type { Fleet } from '../fleet.ts';
import { fixFor, publishCommand, restoreBundleFix } from '../hints.ts';
import { observeSnapshot } from '../observe/snapshot.ts';
import { presentPins } from '../rollout/pins.ts';
import { needsFacts, snapshotProblem } from '../state/facts-condition.ts';
import { type HealthCheck, type HealthFinding, rejectedCheck, runChecks } from './checks.ts';

/**
 * Loads each channel and each cluster with their bundles and facts, and returns one finding for each. A check fails by
 * throwing. A pending cluster or an old snapshot passes here, because the cluster's conditions report those.
 */
export async function verifyStore(fleet: Fleet): Promise<readonly HealthFinding[]> {
  const { store, archive, now, progress, project } = fleet;
  const decider = createDecider();
  const checked = new Set<string>();
  const channels = new Map<string, Channel>();

  const checkBundle = async (digest: string): Promise<void> => {
    if (checked.has(digest)) return;
    await decider.loadBundle(digest, (await fetchBundle(store, digest)).bytes);
    await decider.checkBundle(digest);
    checked.add(digest);
  };

  const checkChannel = async (name: string): Promise<string> => {
    const { channel } = await existingChannel(store, name);
    if (isExpired(channel, now())) throw new Error(`it expired at ${channel.expires}: publish it again`);

    await checkBundle(channel.digest).catch((error: Error) =>
      failWithFix(error, () => restoreBundleFix(fleet, name, channel.digest)),
    );
    if (channel.candidate) await checkBundle(channel.candidate.digest);
    channels.set(name, channel);
    return `revision ${channel.revision}`;
  };

  const checkCluster = async (name: string): Promise<string> => {
    const problem = await leakProblem(fleet, name);
    if (problem !== undefined) throw new Error(problem);

    const cluster = await readCluster(store, name);
    if (!cluster || hasLeft(project, name, cluster)) return 'removed';
    const channel = channels.get(cluster.channel);
    if (!channel) throw new Error(`the channel \`${cluster.channel}\` is missing or cannot be used`);

    const pins = await presentPins(archive, channel, name, cluster);
    const newest = pins.at(-1);
    const restoreRouting = async (): Promise<string> => `${await fixFor(fleet, name, cluster)} to restore it`;
    if (newest) await archive.routing(newest.routing).catch((error: Error) => failWithFix(error, restoreRouting));
    for (const { routing, digest } of pins) await Promise.all([archive.routing(routing), checkBundle(digest)]);
    const pending =
      newest && newest.digest !== digestFor(channel, name) ? `, pending at revision ${newest.revision}` : '';

    const snapshot = needsFacts(name, cluster) ? await observeSnapshot(store, name, cluster) : undefined;
    if (snapshot && snapshot.kind !== 'stored')
      throw new Error(snapshotProblem({ name, cluster, now: now() }, snapshot));
    const facts = snapshot ? `, facts from ${iso(snapshot.time)}` : '';

    const audit = isAudited(connectionOf(name, cluster)) ? await readAudit(store, name, cluster) : undefined;
    if (audit instanceof Error)
      throw new Error(`its audit cannot be used until the next one replaces it: ${audit.message}`);

    return `channel ${cluster.channel}${pending}${facts}`;
  };

  // Channels come first, because `checkCluster` reads those that have passed.
  const checks = [
    ...(await relevantChannelNames(store)).map((name): HealthCheck => [`channel ${name}`, () => checkChannel(name)]),
    ...(await clusterNames(store)).map((name): HealthCheck => [`cluster ${name}`, () => checkCluster(name)]),
  ];
  if (checks.length === 0)
    checks.push(
      rejectedCheck('store', new Error(`the store has no channel: to make one, run ${publishCommand(project)}`)),
    );
  return runChecks(checks, progress);
}

/** Rethrows an error, with the fix if something is lost. Nothing restores an earlier revision or a canary. */
async function failWithFix(error: Error, restoreFix: () => Promise<string>): Promise<never> {
  const fix = isLostObject(error) ? `: ${await restoreFix()}` : '';
  throw new Error(`${error.message}${fix}`, { cause: error });
}

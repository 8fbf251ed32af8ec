/**
 * Implements `postern disconnect`, which ends a cluster's tokens. With `--uninstall`, it first deletes postern's
 * objects from the cluster.
 */

import { ClusterError, type ClusterReader, hasCode, type ObjectReference, referenceOf } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { stringAt } from '#engine/values';
import { hasAccess } from '#fleet/project';
import { type Cluster, clusterKey } from '#runtime/bundle';
import { FACTS_ACCOUNT } from '#runtime/facts/reader-rights.ts';
import { updateRecord } from '../deliver/record.ts';
import { changeCluster, existingCluster } from '../documents/clusters.ts';
import { connectionOf, contextOf, declaredIn, senderKeyOf } from '../documents/connection.ts';
import { lastSyncOf } from '../documents/last-delivery.ts';
import { readReport } from '../documents/reports.ts';
import { priorityObjects } from '../facts/priority.ts';
import { liveRights } from '../facts/rights.ts';
import type { Fleet } from '../fleet.ts';
import { deliveryFor, leavingFix } from '../hints.ts';
import {
  allWebhooks,
  asConfigurations,
  configurationAsJson,
  FIRST,
  type Installed,
  installedAmong,
  LATE,
  nativeIn,
  PREFLIGHT_REFERENCE,
} from '../objects/installed.ts';
import { changesFor, isOwn, joinReferences } from '../objects/objects.ts';
import { assumedRights, hasUnmarkedRights } from '../objects/older-rights.ts';
import { describeOtherWebhooks } from '../objects/other-webhooks.ts';
import { retryWhileDenied } from '../objects/suspend.ts';
import { isRecent } from '../observe/by-sender.ts';
import { type DirectObservation, observe, refuseOtherCluster } from '../observe/directly.ts';
import { observeInStore } from '../observe/in-store.ts';
import { senderKey } from '../pods/sender.ts';
import { throughGate } from '../publish/gate.ts';
import { otherOwnerError, otherOwnerOf } from '../state/owner.ts';
import { targetOf } from '../target/target.ts';

export interface Disconnection {
  readonly isDone: boolean;
  readonly context: string;
  /**
   * What is still in the cluster. Without `isDone`, the webhook configurations that the user must delete first. With
   * it, the other objects that postern made in the cluster.
   */
  readonly left: readonly ObjectReference[];
  /** Describes the webhooks of other servers that the configurations in `left` have too. */
  readonly otherWebhooks?: string | undefined;
}

/**
 * Ends a cluster's tokens, unless it still has postern's webhooks: their calls would fail, and could refuse all
 * requests. With `isGone` (`--force`), it ends them without looking at the cluster. Throws `InputError`.
 */
export function disconnectCluster(
  unleasedFleet: Fleet,
  name: string,
  givenContext: string | undefined,
  isGone: boolean,
): Promise<Disconnection> {
  const write = { way: 'revoke', command: 'disconnect', replaces: [clusterKey(name)] } as const;
  return throughGate(unleasedFleet, write, async (fleet) => {
    const cluster = await existingCluster(fleet.store, name);
    const context = givenContext ?? contextOf(fleet.project, name, cluster);

    // The webhooks go first: without its token, their calls would fail.
    const { installed, uid } = isGone ? {} : await lookBeforeLeaving(fleet, name, cluster, context);
    const webhooks = installed?.configurations ?? [];
    if (installed && webhooks.length > 0) {
      await refuseOtherOwner(fleet, name, context, installed);
      // Once the user has deleted the webhooks, only the uid shows that the context is still this cluster.
      if (uid) await updateRecord(fleet, name, cluster, { uid });
      const left = webhooks.map(configurationAsJson).map(referenceOf);
      return { isDone: false, context, left, otherWebhooks: describeOtherWebhooks(webhooks, name) };
    }

    await changeCluster(fleet.store, name, cluster, { removed: true });
    const delivery = deliveryFor(fleet.project, [[name, cluster]]);
    const folder = !declaredIn(fleet.project, name) && (await targetOf(fleet, delivery, name, context).removeFiles());
    if (folder) fleet.notify(`removed ${folder}; commit that`);

    const { native = [] } = connectionOf(name, cluster).record;
    // A renamed cluster still uses these objects.
    return {
      isDone: true,
      context,
      left: isGone || installed?.otherName !== undefined ? [] : [...rightsOf(name, cluster), ...native].reverse(),
    };
  });
}

/**
 * Throws `InputError` if a current report of the cluster's sender shows postern's webhooks. Without such a report
 * nothing is known, because a sender is deleted together with the webhooks.
 */
export async function refuseReportedWebhooks({ store, now }: Fleet, name: string): Promise<void> {
  const report = await readReport(store, name, await existingCluster(store, name));
  const proof = report instanceof Error ? undefined : report.proof;
  if (!proof || !isRecent(proof.time, now())) return;

  const configurations = proof.objects.filter((object) => stringAt(object, 'kind').endsWith('WebhookConfiguration'));
  if (installedAmong(asConfigurations(configurations), name).configurations.length === 0) return;
  throw new InputError(
    `${name} still had its webhooks at ${proof.time}, and they could refuse requests without their token. Remove postern from the cluster (docs/operate/teardown.md), and try again after five minutes. If you have just done that, add --force`,
  );
}

/**
 * Deletes what postern made in a cluster, and returns it. The tokens end last, so a run that was killed can be
 * repeated.
 */
export function uninstallCluster(
  unleasedFleet: Fleet,
  name: string,
  givenContext?: string,
  takesOver = false,
): Promise<readonly ObjectReference[]> {
  const write = { way: 'revoke', command: 'disconnect', replaces: [clusterKey(name)] } as const;
  return throughGate(unleasedFleet, write, async (fleet) => {
    const cluster = await existingCluster(fleet.store, name);
    const connection = {
      ...connectionOf(name, cluster),
      context: givenContext ?? contextOf(fleet.project, name, cluster),
    };
    const client = fleet.cluster(connection.context);

    // Make sure that the context is this cluster, and that it is ours.
    const observed = await observeIdentified(fleet, name, cluster, connection.context);
    refuseOtherCluster(name, connection, observed);
    if (!takesOver) await refuseOtherOwner(fleet, name, connection.context, observed.installed);
    const noted = observed.uid ? await updateRecord(fleet, name, cluster, { uid: observed.uid }) : cluster;

    // Delete the native copies first, because they could deny the other deletions.
    const native = (await nativeIn(client)).toReversed();
    await client.delete(native);

    const inUse = observed.installed.configurations.map(configurationAsJson).map(referenceOf).toReversed();
    const webhooks = [...inUse, ...(await emptyConfigurations(client))];
    // All that is left of the recorded native objects are params.
    const { prune: params } = await changesFor(client, [], connection.record.native);
    const hasSenderKey = cluster.facts?.source === 'snapshot' || senderKeyOf(name, cluster);
    const key = hasSenderKey ? [referenceOf(senderKey(''))] : [];
    const recorded = (await client.get([PREFLIGHT_REFERENCE, ...rightsOf(name, cluster).toReversed(), ...key]))
      .filter((object) => isOwn(object) || hasUnmarkedRights(name, cluster))
      .map(referenceOf);
    const rest = joinReferences(recorded, await findLiveFactsObjects(client));
    await retryWhileDenied(fleet.sleep, () => client.delete([...webhooks, ...params, ...rest]));
    const others = describeOtherWebhooks(observed.installed.configurations, name);
    if (others) fleet.notify(`warning: the deleted configurations also had webhooks of other servers: ${others}`);

    await changeCluster(fleet.store, name, noted, { removed: true });
    return [...native, ...webhooks, ...params, ...rest];
  });
}

/**
 * Observes a cluster that is to be disconnected. If it is out of reach, the error says how to remove it by hand.
 * An export's sender cannot confirm that the webhooks are gone, because it is deleted together with them. Throws
 * `InputError`.
 */
async function lookBeforeLeaving(
  fleet: Fleet,
  name: string,
  cluster: Cluster,
  context: string,
): Promise<DirectObservation> {
  try {
    return await observeIdentified(fleet, name, cluster, context);
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    if (hasAccess(lastSyncOf(fleet.project, name, cluster)))
      throw new ClusterError(
        error.code,
        `${error.message}. Without access, have its webhooks deleted, and add --force`,
      );

    const { installed, reported } = (await observeInStore(fleet, name, cluster)).bySender ?? {};
    const cause = installed?.configurations.length
      ? `${name} still had its webhooks at ${reported?.time}`
      : error.message;
    throw new InputError(
      `${cause}. Without access to it, remove it from the project and from Flux or Argo CD, and ${leavingFix(name)}`,
    );
  }
}

/**
 * Looks at the cluster behind a context. Without webhooks of postern, any other cluster would look disconnected too,
 * and the token would end while the real one still uses it. So its uid or its webhooks must show that it is the right
 * one. Throws `InputError`.
 */
async function observeIdentified(
  fleet: Fleet,
  name: string,
  cluster: Cluster,
  context: string,
): Promise<DirectObservation> {
  const observed = await observe(fleet.cluster(context), name).catch((error: Error) => {
    if (!hasCode(error, 'other')) throw error;
    throw new ClusterError('other', `${error.message}. If ${name} has another context, give that with --context`);
  });
  const { uid } = connectionOf(name, cluster).record;
  const isSameCluster = uid === undefined ? observed.installed.configurations.length > 0 : uid === observed.uid;
  if (isSameCluster) return observed;

  const found =
    uid === undefined
      ? `nothing shows that the context \`${context}\` (${observed.server}) is ${name}`
      : `the context \`${context}\` points to another cluster than before (${observed.server})`;
  throw new InputError(
    `${found}. Give the right one with --context, or add --force if ${name} is gone or no longer has postern's webhooks`,
  );
}

async function refuseOtherOwner(fleet: Fleet, name: string, context: string, installed: Installed): Promise<void> {
  const owner = await otherOwnerOf(fleet, fleet.cluster(context), name, installed);
  if (owner !== undefined)
    throw otherOwnerError(
      owner,
      "--force only ends your own token; --uninstall --take-over deletes that project's objects",
    );
}

/**
 * Finds postern's configurations that have no webhooks, such as a mutating one that a file has emptied. They call
 * nothing, so `observe` does not count them as installed.
 */
async function emptyConfigurations(client: ClusterReader): Promise<readonly ObjectReference[]> {
  return (await allWebhooks(client))
    .filter(({ metadata, webhooks = [] }) => webhooks.length === 0 && [FIRST, 'postern', LATE].includes(metadata.name))
    .map(configurationAsJson)
    .filter(isOwn)
    .map(referenceOf);
}

/**
 * Finds postern's objects for live facts by their names. A sync applies them before it can record them, so a failed one
 * can leave a token behind. Kinds that the account may not read, or that the cluster lacks, are skipped.
 */
async function findLiveFactsObjects(client: ClusterReader): Promise<readonly ObjectReference[]> {
  const groups = [liveRights({ namespaces: true, access: false, params: [] }), priorityObjects(FACTS_ACCOUNT.name)];
  const skip = (error: unknown) => (hasCode(error, 'forbidden', 'not-served') ? [] : Promise.reject(error));

  const found = await Promise.all(groups.map((objects) => client.get(objects.map(referenceOf)).catch(skip)));
  return found.flat().filter(isOwn).map(referenceOf).toReversed();
}

/** Returns what postern has installed besides webhooks and native copies: accounts, roles and Deployments. */
function rightsOf(name: string, cluster: Cluster): readonly ObjectReference[] {
  return connectionOf(name, cluster).record.rights ?? assumedRights(cluster);
}

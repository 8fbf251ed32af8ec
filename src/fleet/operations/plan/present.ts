/** Reads the objects that `diff` compares. */

import type { ClusterClient, ClusterReader, ObjectReference } from '#cluster-client';
import { hasCode, referenceOf } from '#cluster-client';
import type { JsonObject } from '#engine/values';
import { stringAt } from '#engine/values';
import type { Cluster } from '#runtime/bundle';
import { isPublic, ownedWebhooks, wantedWebhooks } from '../diff/diff.ts';
import type { ClusterTarget, PresentState } from '../diff/sides.ts';
import { FLOW_CONTROL_GROUP } from '../facts/priority.ts';
import type { Fleet } from '../fleet.ts';
import { needsPodRights } from '../installation/installation.ts';
import { asObject, FIRST, isVacated, nativeIn } from '../objects/installed.ts';
import { joinReferences, type ObjectChanges, readExistingObjects } from '../objects/objects.ts';
import type { Preconditions } from '../render/input.ts';
import type { WantedState } from '../render/wanted.ts';
import { routingOf } from './observation.ts';

/**
 * Reads the objects that the cluster has of those that postern wants or owns. A dry run reads no Secret, and `connect`
 * only what it applies itself. Throws `InputError`.
 */
export async function readPresent(
  fleet: Fleet,
  target: ClusterTarget,
  document: Cluster | undefined,
  isDryRun: boolean,
): Promise<PresentState> {
  const { request, observed, connection, facts, nativeCopies } = target;
  const client = fleet.cluster(connection.context);

  // With `connect`, the user applies the webhooks, and there are no native copies to compare.
  const isByHand = request.delivery.kind === 'by-hand';
  const natives = isByHand ? [] : await nativesIfListed(client);
  const wantedAdmission = isByHand ? [] : [...wantedWebhooks(target), ...nativeCopies.objects];
  const ownedAdmission = isByHand ? [] : joinReferences(ownedWebhooks(target), connection.record.native, natives);

  const mayRead = (object: JsonObject | ObjectReference): boolean => !isDryRun || isPublic(object);
  const wanted = [...facts.secrets, ...facts.objects, ...wantedAdmission].filter(mayRead);
  const owned = joinReferences(connection.record.rights, ownedAdmission).filter(mayRead);

  return {
    document,
    installed: observed.installed,
    routing: await routingOf(fleet, observed.installed),
    objects: await readExistingObjects(client, wanted, owned),
    natives,
    hasSecrets: !isDryRun,
  };
}

/**
 * Lists the cluster's native copies. Without the right to list them it returns none, and only those in the cluster's
 * record are known. Throws `InputError`.
 */
export function nativesIfListed(client: ClusterReader): Promise<readonly ObjectReference[]> {
  return nativeIn(client).catch((error: unknown) => (hasCode(error, 'forbidden') ? [] : Promise.reject(error)));
}

/**
 * Finds out whether the command lacks the rights for API Priority and Fairness, or for the quota and the NetworkPolicy
 * of postern's Pods. Roles that an older release has printed lack them, and that must not stop the sync. Throws
 * `InputError`.
 */
export async function missingRights(
  client: ClusterReader,
  { facts: { objects } }: WantedState,
): Promise<Pick<Preconditions, 'lacksFlowControl' | 'lacksPodRights'>> {
  const isForbidden = (checkedObjects: readonly JsonObject[]): Promise<boolean> =>
    client.get(checkedObjects.map(referenceOf)).then(
      () => false,
      (error: unknown) => hasCode(error, 'forbidden') || Promise.reject(error),
    );
  const ofFlowControl = objects.filter((object) => stringAt(object, 'apiVersion').startsWith(FLOW_CONTROL_GROUP));
  return {
    lacksFlowControl: await isForbidden(ofFlowControl),
    lacksPodRights: await isForbidden(objects.filter(needsPodRights)),
  };
}

/**
 * Checks the right to write `0-postern` before a change of `mutateFirst`. The role of 0.7.0 may not write `0-postern`.
 * A switch with it would stop halfway, so it must not begin. Throws `ClusterError`.
 */
export async function requireSwitchRights(
  client: ClusterClient,
  { connection, configurations }: WantedState,
  { prune }: ObjectChanges,
): Promise<void> {
  if (!prune.some((reference) => isVacated(reference, connection.mutateFirst))) return;

  const first = configurations.filter(({ object }) => object.metadata.name === FIRST);
  await client.checkRights(first.map(({ object }) => asObject(object)));
}

/**
 * Reads the present state of a cluster that postern has access to, and checks the rights of the account there. It
 * changes nothing.
 *
 * plan.ts calls `missingRights` while it renders the wanted state, then `readPresentObjects`, whose result it compares with
 * that state (../diff), and last `requireSwitchRights`.
 */

import { type ClusterClient, type ClusterReader, hasCode, type ObjectReference, referenceOf } from '#cluster-client';
import { type JsonObject, stringAt } from '#engine/values';
import type { Cluster } from '#runtime/bundle';
import { isPublic, ownedWebhooks, wantedWebhooks } from '../diff/diff.ts';
import type { ClusterTarget, PresentState } from '../diff/sides.ts';
import { FLOW_CONTROL_GROUP } from '../facts/priority.ts';
import type { Fleet } from '../fleet.ts';
import { needsPodRights } from '../installation/installation.ts';
import { configurationAsJson, FIRST, isVacated, nativeIn } from '../objects/installed.ts';
import { joinReferences, type ObjectChanges, readExistingObjects } from '../objects/objects.ts';
import type { Preconditions } from '../render/input.ts';
import type { WantedState } from '../render/wanted.ts';
import { routingOf } from './observation.ts';

/**
 * Reads the cluster's present version of each object that postern wants or owns. *Wanted* objects are those that this
 * run has rendered. *Owned* ones are those that an earlier run may have installed: they are read so that the diff can
 * prune them.
 *
 * `document` is the cluster's stored document, which is only passed on. A dry run reads no Secret, because its account
 * may lack the right. `connect` reads only what it applies itself. Throws `InputError`.
 */
export async function readPresentObjects(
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

  // `record.rights` lists all that postern has installed besides webhooks and native copies, and not only roles.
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
 * Finds out whether the account may not read the wanted objects for API Priority and Fairness, or the quota and the
 * NetworkPolicy of postern's Pods. Roles that an older release has printed lack these rights, and that must not stop
 * the sync: the caller renders again without those objects. Throws `InputError` for any other failure.
 */
export async function missingRights(
  client: ClusterReader,
  { facts: { objects } }: WantedState,
): Promise<Pick<Preconditions, 'lacksFlowControl' | 'lacksPodRights'>> {
  const isForbidden = async (checkedObjects: readonly JsonObject[]): Promise<boolean> => {
    try {
      await client.get(checkedObjects.map(referenceOf));
      return false;
    } catch (error) {
      if (hasCode(error, 'forbidden')) return true;
      throw error;
    }
  };

  const flowControlObjects = objects.filter((object) => stringAt(object, 'apiVersion').startsWith(FLOW_CONTROL_GROUP));
  return {
    lacksFlowControl: await isForbidden(flowControlObjects),
    lacksPodRights: await isForbidden(objects.filter(needsPodRights)),
  };
}

/**
 * Checks the right to write the webhook configuration `0-postern` (`FIRST`) before a change of `mutateFirst`. That
 * setting moves the mutating webhooks to a configuration with another name, so a change shows as a plan that prunes the
 * old one.
 *
 * The role of 0.7.0 may not write `0-postern`. A switch with that role would stop halfway, so it must not begin. Throws
 * `ClusterError`.
 */
export async function requireSwitchRights(
  client: ClusterClient,
  { connection, configurations }: WantedState,
  { prune }: ObjectChanges,
): Promise<void> {
  const isSwitching = prune.some((reference) => isVacated(reference, connection.mutateFirst));
  if (!isSwitching) return;

  const firstConfigurations = configurations.filter(({ object }) => object.metadata.name === FIRST);
  await client.checkRights(firstConfigurations.map(({ object }) => configurationAsJson(object)));
}

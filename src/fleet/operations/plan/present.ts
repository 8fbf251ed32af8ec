/**
 * Reads the present state of a cluster that postern has access to, and checks the rights of the account there. It
 * changes nothing.
 */

import { type ClusterClient, type ClusterReader, hasCode, type ObjectReference } from '#cluster-client';
import type { JsonObject } from '#engine/values';
import type { Cluster } from '#runtime/bundle';
import { isPublic, ownedWebhooks, wantedWebhooks } from '../diff/diff.ts';
import type { ClusterTarget, PresentState } from '../diff/sides.ts';
import type { Fleet } from '../fleet.ts';
import { configurationAsJson, FIRST, isVacated, nativeIn } from '../objects/installed.ts';
import { joinReferences, type ObjectChanges, readExistingObjects } from '../objects/objects.ts';
import type { WantedState } from '../render/wanted.ts';
import { routingOf } from './observation.ts';

export interface ReadOptions {
  /** Whether the command applies the webhooks and the native copies, and so compares them too. */
  readonly withAdmission: boolean;
}

/**
 * Reads the cluster's present version of each object that postern wants or owns. *Wanted* objects are those that this
 * run has rendered. *Owned* ones are those that an earlier run may have installed: they are read so that the diff can
 * prune them.
 *
 * `document` is the cluster's stored document, which is only passed on. A dry run reads no Secret, because its account
 * may lack the right. Throws `InputError`.
 */
export async function readPresentObjects(
  fleet: Fleet,
  target: ClusterTarget,
  document: Cluster | undefined,
  { withAdmission }: ReadOptions,
): Promise<PresentState> {
  const { request, observed, connection, facts, nativeCopies } = target;
  const client = fleet.cluster(connection.context);

  const natives = withAdmission ? await nativesIfListed(client, observed.kubernetes) : [];
  const wantedAdmission = withAdmission ? [...wantedWebhooks(target), ...nativeCopies.objects] : [];
  const ownedAdmission = withAdmission ? joinReferences(ownedWebhooks(target), connection.record.native, natives) : [];

  // `record.rights` lists all that postern has installed besides webhooks and native copies, and not only roles.
  const mayRead = (object: JsonObject | ObjectReference): boolean => !request.isDryRun || isPublic(object);
  const wanted = [...facts.secrets, ...facts.objects, ...wantedAdmission].filter(mayRead);
  const owned = joinReferences(connection.record.rights, ownedAdmission).filter(mayRead);

  return {
    document,
    installed: observed.installed,
    routing: await routingOf(fleet, observed.installed),
    objects: await readExistingObjects(client, wanted, owned),
    natives,
    hasSecrets: !request.isDryRun,
  };
}

/**
 * Lists the cluster's native copies. Without the right to list them it returns none, and only those in the cluster's
 * record are known. Throws `InputError`.
 */
export function nativesIfListed(client: ClusterReader, kubernetes?: string): Promise<readonly ObjectReference[]> {
  return nativeIn(client, kubernetes).catch((error: unknown) =>
    hasCode(error, 'forbidden') ? [] : Promise.reject(error),
  );
}

/**
 * Checks the right to write the webhook configuration `0-postern` (`FIRST`) before a change of `mutateFirst`. That
 * setting moves the mutating webhooks to a configuration with another name, so a change shows as a plan that prunes the
 * old one.
 *
 * Without that right, a switch would stop halfway, so it must not begin. Throws `ClusterError`.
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

/** Finds objects in which postern's field manager keeps Flux or Argo CD from removing fields, and says how to end that. */

import { shellCommand } from '#authoring/output';
import { findLeftoverManager, referenceOf, referenceText } from '#cluster-client';
import { type JsonObject, stringAt, stringifyJson } from '#engine/values';
import { wayOf } from '#fleet/project';
import { connectionOf, serviceReference } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import { wantedNativeCopies } from '../installation/native-copies.ts';
import { configurationAsJson } from '../objects/installed.ts';
import { indexObjects } from '../objects/objects.ts';
import { clusterConfigurations } from '../render/configurations.ts';
import type { ObservedClusterState } from './cluster-state.ts';

/** Commands for further objects follow after these, when `status` runs again. */
const MOST_COMMANDS = 3;

/**
 * Describes the problem with its fix, or returns `undefined`. A direct sync takes all fields over, so only a cluster
 * that gets files can have it. Rejects with `StoreError` or `BundleError`.
 */
export async function readLeftoverProblem(fleet: Fleet, state: ObservedClusterState): Promise<string | undefined> {
  const { delivery, observed } = state;
  const objects = [...(observed.installed?.configurations ?? []).map(configurationAsJson), ...(observed.natives ?? [])];
  const shared = objects.filter((object) => findLeftoverManager(object, {}) !== undefined);
  if (wayOf(delivery).replacesObjects || shared.length === 0) return undefined;

  const wanted = indexObjects(await readWantedObjects(fleet, state));
  const affected = shared.flatMap((object) => {
    // If it is not known what the files want, all that the object has must stay.
    const manager = findLeftoverManager(object, wanted.get(referenceText(referenceOf(object))) ?? object);
    return manager === undefined ? [] : [{ object, manager }];
  });
  const [first] = affected;
  if (!first) return undefined;

  const others = affected.length > 1 ? ` and ${affected.length - 1} more` : '';
  const commands = affected.slice(0, MOST_COMMANDS).map(releaseCommand).join(' && ');
  return (
    `a direct \`suspend\` or \`sync\` still owns fields of its ${referenceText(referenceOf(first.object))}${others}, ` +
    `so Flux or Argo CD cannot remove those: run \`${commands}\` in the cluster`
  );
}

/**
 * Builds the native copies, and the webhooks of the newest routing that the cluster has got. Leftover webhooks have
 * older routings. Only the names of their fields matter, so the address is a placeholder.
 */
async function readWantedObjects(
  fleet: Fleet,
  { name, cluster, observed, wanted }: ObservedClusterState,
): Promise<readonly JsonObject[]> {
  const { objects: nativeCopies } = await wantedNativeCopies(fleet, name, cluster, wanted);
  const newest = cluster.routings?.findLast(({ routing }) => observed.installed?.routings.includes(routing));
  if (!newest) return nativeCopies;

  const { service } = connectionOf(name, cluster);
  const address = { ...(service === undefined ? { url: '' } : { service: serviceReference(service) }), caBundle: '' };
  const configurations = clusterConfigurations(await fleet.archive.routing(newest.routing), address);
  return [...configurations.map(({ object }) => configurationAsJson(object)), ...nativeCopies];
}

/**
 * Writes the command by which postern's manager gives up its fields: it applies an object without any. The API server
 * keeps what the other applier owns too, and removes the rest in the same step.
 *
 * The resource version makes the command fail in another cluster, and after any other change. There postern could be
 * the only owner, and the command would then remove all webhooks.
 */
function releaseCommand({ object, manager }: { readonly object: JsonObject; readonly manager: string }): string {
  const { apiVersion, kind, name } = referenceOf(object);
  const metadata = { name, resourceVersion: stringAt(object, 'metadata', 'resourceVersion') };
  const apply = ['kubectl', 'apply', '--server-side', `--field-manager=${manager}`, '-f', '-'];
  return `${shellCommand(['echo', stringifyJson({ apiVersion, kind, metadata })])} | ${shellCommand(apply)}`;
}

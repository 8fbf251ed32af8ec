/** Finds objects in which postern's field manager keeps Flux or Argo CD from removing fields, and says how to end that. */
import { shellCommand } from '#authoring/output';
import { findLeftoverManager, referenceOf, referenceText } from '#cluster-client';
import { type JsonObject, stringAt, stringifyJson } from '#engine/values';
import { asObject } from '../objects/installed.ts';
import type { ClusterState } from './cluster-state.ts';

/** Commands for further objects follow after these, when `status` runs again. */
const MOST_COMMANDS = 3;

/**
 * Describes the problem with its fix, or returns `undefined`. A direct sync takes all fields over, so only a cluster
 * that gets files can have it.
 */
export function leftoverManagerProblem({ delivery, observed, drift }: ClusterState): string | undefined {
  if (delivery.kind !== 'export') return undefined;

  const objects = [...(observed.installed?.configurations ?? []).map(asObject), ...(observed.natives ?? [])];
  const affected = objects.flatMap((object) => {
    // If it is not known what the files want, all that the object has must stay.
    const wanted = drift?.wantedObjects.get(referenceText(referenceOf(object))) ?? object;
    const manager = findLeftoverManager(object, wanted);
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

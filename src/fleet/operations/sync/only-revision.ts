/**
 * Limits a delivery to what follows from a channel's revision. A promotion or a rollback must not undo a step of an
 * emergency, nor deliver a change of postern.yaml that nobody has asked it for.
 */

import { objectReferenceText, referenceOf } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { type Cluster, canonicalJson } from '#runtime/bundle';
import { type Connection, connectionOf } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import type { Installed } from '../objects/installed.ts';
import { isSuspended } from '../objects/suspend.ts';
import type { Plan } from '../plan/plan.ts';
import { readEdit } from '../state/read-edit.ts';
import { describeEdit } from '../state/webhook-edit.ts';
import { without } from '../without.ts';

export const UNSYNCED = 'postern.yaml has a change for it that is not synced';

/** Throws `InputError` with the reason if a plan would do more than bring the cluster to its revision. */
export async function refuseOtherChanges(fleet: Fleet, plan: Plan): Promise<void> {
  const { request, before, observed } = plan;
  if (!before || !observed.installed) throw new InputError('it is no longer connected');
  if (isSuspended(observed.installed)) throw new InputError('it is suspended, and a sync would end that');

  // This comes before the edits, because a new address would look like one.
  const isRotating = plan.connection.isRotating || before.tokens.length !== plan.document.tokens.length;
  const unsynced = findUnsyncedChange(plan, before) ?? (isRotating ? 'its token' : undefined);
  if (unsynced !== undefined) throw new InputError(`${UNSYNCED} (${unsynced})`);

  const edit = await findHandEdit(fleet, request.name, before, observed.installed);
  if (edit !== undefined) throw new InputError(`${edit}, and a sync would undo that`);
}

/** Says how somebody has changed the webhooks that a direct sync applied, if at all. Rejects with `StoreError`. */
export async function findHandEdit(
  fleet: Fleet,
  name: string,
  cluster: Cluster,
  installed: Installed,
): Promise<string | undefined> {
  if (installed.configurations.length === 0) return 'its webhooks were deleted';
  if (installed.routings.includes(undefined)) return 'it has webhooks that were written by hand';

  const edit = await readEdit(fleet, name, cluster, installed);
  return edit && describeEdit(edit);
}

/** Names the first change of a plan that comes from postern.yaml. */
export function findUnsyncedChange(plan: Plan, before: Cluster): string | undefined {
  const { request, connection, document, changes, present } = plan;

  // A line without `pending` follows from the revision, as labels and the rights for look-ups do. The version of
  // Kubernetes is read from the cluster.
  const line = changes.settings.find(({ pending, setting }) => pending !== undefined && setting !== 'Kubernetes');
  if (line) return line.text;

  // Not every setting has a line.
  const stored = connectionOf(request.name, before);
  const formatSettings = (settings: Connection): string =>
    canonicalJson(without(settings, 'record', 'labels', 'context', 'isRotating'));
  const isSameCluster = (stored.record.uid ?? connection.record.uid) === connection.record.uid;
  if (formatSettings(stored) !== formatSettings(connection) || before.celCosts !== document.celCosts || !isSameCluster)
    return 'its settings';
  if (document.tokens.some((token) => !before.tokens.includes(token))) return 'its token';

  // A revision can bring a sender, but changes no running one.
  const changesPod = changes.rights.apply.some(
    (object) => referenceOf(object).kind === 'Deployment' && present.objects?.has(objectReferenceText(object)),
  );
  return changesPod ? "the image or the settings of postern's Pods" : undefined;
}

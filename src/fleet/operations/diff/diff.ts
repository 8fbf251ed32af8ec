/**
 * What differs between what a cluster should have and what it has. It does no I/O. The plan prints the result, and
 * `sync` delivers it.
 */

import { relative } from 'node:path';
import { type ObjectReference, referenceOf } from '#cluster-client';
import type { JsonObject } from '#engine/values';
import type { Cluster } from '#runtime/bundle';
import { isSecret } from '#runtime/facts';
import { senderKeyOf } from '../documents/connection.ts';
import { configurationAsJson, PREFLIGHT_REFERENCE } from '../objects/installed.ts';
import { exemptionsOf } from '../objects/managed-namespaces.ts';
import type { ExistingObjects, ObjectChanges } from '../objects/objects.ts';
import { actionsOf, joinReferences, marked, NO_CHANGES, objectChanges } from '../objects/objects.ts';
import { hasUnmarkedRights } from '../objects/older-rights.ts';
import type { ClusterRequest } from '../render/input.ts';
import type { WantedState } from '../render/wanted.ts';
import { exportedPath, type FileChange, fileChanges } from './files.ts';
import { type SettingChange, settingChanges } from './settings.ts';
import type { ClusterTarget, PresentState } from './sides.ts';

export interface Changes {
  readonly settings: readonly SettingChange[];
  /** The objects for facts, the sender and the local copy. */
  readonly rights: ObjectChanges;
  readonly webhooks: ObjectChanges;
  readonly native: ObjectChanges;
  /** The changed files of an export, which take the place of the objects. */
  readonly files: readonly FileChange[];
}

/**
 * Lists the settings, objects and files that must change so that the cluster has what `target` says. An object that
 * plan/present.ts has not read counts as missing.
 */
export function diffCluster(target: ClusterTarget, present: PresentState): Changes {
  const { objects, natives, exported, withheldBindings = [] } = present;
  const { record } = target.connection;
  const compare = (wanted: readonly JsonObject[], owned: readonly ObjectReference[]): ObjectChanges =>
    objects ? objectChanges(objects, wanted, owned, exemptionsOf(target.connection)) : NO_CHANGES;
  const isWithheld = ({ kind, name }: ObjectReference): boolean =>
    kind.endsWith('Binding') && withheldBindings.includes(name);
  const copies = target.nativeCopies.objects.filter((object) => !isWithheld(referenceOf(object)));

  return {
    settings: settingChanges(target, present),
    rights: objects ? rightsChanges(target, { ...present, objects }) : NO_CHANGES,
    webhooks: compare(wantedWebhooks(target), ownedWebhooks(target)),
    native: compare(copies.map(marked), joinReferences(record.native, natives)),
    files: exported ? fileChanges(target, { ...present, exported }) : [],
  };
}

/**
 * One line for each change, as the plan prints it. No change may be without a line: deliver/apply.ts skips its
 * preparation for a plan that has none.
 */
export function changeLines(request: ClusterRequest, changes: Changes): readonly string[] {
  return [
    ...changes.settings.map(({ text }) => text),
    ...[changes.rights, changes.webhooks, changes.native].flatMap(actionsOf),
    ...changes.files.map(
      ({ file, text }) => `${text === undefined ? 'remove' : 'write'} ${relative('.', exportedPath(request, file))}`,
    ),
  ];
}

/** Returns the configurations to apply: those that have webhooks. One without any is deleted instead. */
export function wantedWebhooks({ configurations }: Pick<WantedState, 'configurations'>): readonly JsonObject[] {
  return configurations
    .filter(({ object }) => object.webhooks?.length)
    .map(({ object }) => configurationAsJson(object));
}

/** Names the configurations that a sync deletes unless they are wanted: all rendered ones, and the preflight. */
export function ownedWebhooks({ configurations }: Pick<WantedState, 'configurations'>): readonly ObjectReference[] {
  return [...configurations.map(({ object }) => referenceOf(configurationAsJson(object))), PREFLIGHT_REFERENCE];
}

/** Compares the objects and Secrets of `target.facts`, such as the sender and its roles, with those in the cluster. */
export function rightsChanges(
  target: ClusterTarget,
  present: PresentState & { readonly objects: ExistingObjects },
): ObjectChanges {
  const { request, facts, connection } = target;
  const wanted = [...facts.secrets, ...facts.objects];
  const owned = connection.record.rights ?? [];
  const changes = present.hasSecrets
    ? objectChanges(present.objects, wanted, owned)
    : withAssumedSecrets(
        target,
        present.document,
        objectChanges(present.objects, wanted.filter(isPublic), owned.filter(isPublic)),
      );

  // The user applies these objects, so a sync only removes those that are no longer needed.
  if (!facts.areDelivered) return { ...NO_CHANGES, prune: changes.prune };
  // The objects of store format 1 lack postern's annotation, so they only seem to be foreign.
  return hasUnmarkedRights(request.name, present.document) ? { ...changes, foreign: [] } : changes;
}

/** Whether an object is not a Secret, so that a dry run may read it. */
export function isPublic(object: JsonObject | ObjectReference): boolean {
  return !isSecret(object);
}

/**
 * Adds the changes of Secrets to a plan that may not read them. It infers them from the cluster's document: they are
 * applied if the source of facts or the sender's key changes, and the recorded ones are pruned unless facts are live.
 */
function withAssumedSecrets(
  { request: { name }, document, connection, facts }: ClusterTarget,
  before: Cluster | undefined,
  changes: ObjectChanges,
): ObjectChanges {
  const isSame =
    (before?.facts?.source ?? 'none') === facts.source && senderKeyOf(name, before) === senderKeyOf(name, document);
  const applied = isSame ? [] : [...facts.secrets, ...facts.objects].filter(isSecret);
  const pruned = facts.source === 'live' ? [] : (connection.record.rights ?? []).filter(isSecret);

  return { ...changes, apply: [...changes.apply, ...applied], prune: [...pruned, ...changes.prune] };
}

/**
 * Picks what the record of an import (record.ts) keeps of a source: all that a translation reads. The record goes into
 * Git, so it gets no Secret, no other object that merely was among the files, and nothing that changes by itself.
 */

import type { Manifest } from '#compiler/manifest';
import { POLICY_GROUP } from '#engine/kubernetes';
import { editAt, type JsonObject, objectAt, objectsAt, stringAt, stringifyJson, withMember } from '#engine/values';
import { groupKind } from '../entry.ts';
import { IGNORE_LABEL } from '../gatekeeper/match.ts';
import { Input } from '../input.ts';
import { unique } from '../kinds.ts';
import { isController, reduceController } from '../kyverno/exceptions/exception-flags.ts';
import { isSettings } from '../kyverno/settings.ts';
import { withoutEmptyFields } from '../native.ts';
import { engineOf, hasGeneratedPolicy } from '../originals/original.ts';
import { asApplied } from '../originals/saved.ts';
import type { ImportTranslation } from '../plan-import.ts';
import { NO_POLICY } from '../translate.ts';
import { definitionsFor } from '../verify.ts';

/** Returns the objects to save for the two lists of a source. `now` is in milliseconds since the epoch. */
export function objectsToSave(
  { source, whole }: ImportTranslation,
  now: number,
): Record<'saved' | 'present', JsonObject[]> {
  const policies = whole.flatMap((entry) => entry.policies);
  const used = definitionsFor(policies, source.saved).map(({ name }) => name);
  // A later release may translate what this one leaves out, and then needs the schemas for it.
  const leftOut = stringifyJson(
    whole.flatMap((entry) => (entry.refusal ? (entry.source.manifest.object['spec'] ?? []) : [])),
  );
  const needsSchema = ({ name, object }: Manifest): boolean =>
    used.includes(name) ||
    ['kind', 'plural'].some((field) => leftOut.includes(stringAt(object, 'spec', 'names', field)));
  const params = policies.flatMap((policy) => policy.params ?? []);

  const pick = (manifest: Manifest): readonly JsonObject[] => {
    if (manifest.kind === 'CustomResourceDefinition') return [reduceDefinition(manifest, needsSchema(manifest))];
    if (isController(manifest)) return [reduceController(manifest)];
    const copy = params.find((param) => isCopyOf(param, manifest));
    if (copy) return [copy];
    return isRead(manifest) ? [reduceObject(manifest, now)] : [];
  };
  return { saved: source.saved.flatMap(pick), present: source.present.flatMap(pick) };
}

function isCopyOf(param: JsonObject, { kind, namespace, name }: Manifest): boolean {
  return (
    param['kind'] === kind &&
    stringAt(param, 'metadata', 'namespace') === namespace &&
    stringAt(param, 'metadata', 'name') === name
  );
}

function isRead(manifest: Manifest): boolean {
  const { apiVersion, kind, object } = manifest;
  if (engineOf(apiVersion)) return kind === 'SyncSet' || !NO_POLICY.test(groupKind(new Input(manifest)));
  if (kind === 'Namespace') return IGNORE_LABEL in (objectAt(object, 'metadata', 'labels') ?? {});
  return isSettings(manifest) || (apiVersion.startsWith(`${POLICY_GROUP}/`) && kind.includes('AdmissionPolicy'));
}

function reduceDefinition({ apiVersion, kind, name, object }: Manifest, needsSchema: boolean): JsonObject {
  const spec = objectAt(object, 'spec') ?? {};
  const versions = objectsAt(spec, 'versions').map((version) => withMember(version, 'schema', undefined));
  return {
    apiVersion,
    kind,
    metadata: { name },
    spec: needsSchema ? spec : withoutEmptyFields({ ...spec, versions, conversion: undefined }),
  };
}

/** Adds to `asApplied` what tells who owns an object, when an exception ends, and whether it has a native policy. */
function reduceObject(manifest: Manifest, now: number): JsonObject {
  const { kind, namespace, object } = manifest;
  const managers = unique(objectsAt(object, 'metadata', 'managedFields').map((entry) => stringAt(entry, 'manager')));
  const createdAt = stringAt(object, 'metadata', 'creationTimestamp') || new Date(now).toISOString();

  const applied = editAt(asApplied(manifest), ['metadata'], (metadata) =>
    withoutEmptyFields({
      ...metadata,
      namespace: namespace || undefined,
      creationTimestamp: kind === 'PolicyException' ? createdAt : undefined,
      ownerReferences: objectsAt(object, 'metadata', 'ownerReferences'),
      managedFields: managers.map((manager) => ({ manager })),
    }),
  );
  return withoutEmptyFields({
    ...applied,
    data: object['data'],
    status: hasGeneratedPolicy(object) ? { generated: true } : undefined,
  });
}

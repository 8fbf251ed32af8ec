/** Lists the old engine's rules that validate or mutate, from its objects in a cluster. */

import type { Manifest } from '#compiler/manifest';
import { type Json, type JsonObject, objectsAt, stringAt, valueAt } from '#engine/values';
import { Input } from '../input.ts';
import { isConstraint, type Original, originalOf } from '../originals/original.ts';

export interface OriginalRule {
  readonly original: Original;
  readonly source: Manifest;
  readonly isMutating: boolean;
}

/**
 * Returns the rules of these objects. It leaves out what only generates, cleans up or mutates existing objects: postern
 * has no counterpart to compare.
 */
export function originalRules(manifests: readonly Manifest[]): readonly OriginalRule[] {
  return manifests.flatMap((source) =>
    partsOf(source).flatMap(({ rule, isMutating }) => {
      const original = originalOf(source, rule);
      return original ? { original, source, isMutating } : [];
    }),
  );
}

/**
 * Returns a part for each rule of a ClusterPolicy or Policy that neither generates nor has `targets`, and one for any
 * other policy. A MutatingPolicy gets none if it has targets or is off at admission. Other policies count even then.
 */
function partsOf(source: Manifest): readonly { readonly rule?: string; readonly isMutating: boolean }[] {
  const { apiVersion, kind, object } = source;
  // An API server gives each rule an empty `generate`.
  const isFilled = (value: Json | undefined): boolean => !new Input(source, [], value ?? null).isEmpty;

  if (isConstraint(source) || kind.endsWith('ValidatingPolicy')) return [{ isMutating: false }];
  if (apiVersion.startsWith('mutations.gatekeeper.sh/')) return [{ isMutating: true }];
  if (kind.endsWith('MutatingPolicy')) {
    const isOfExisting =
      valueAt(object, 'spec', 'evaluation', 'admission', 'enabled') === false ||
      isFilled(valueAt(object, 'spec', 'targetMatchConstraints'));
    return isOfExisting ? [] : [{ isMutating: true }];
  }

  return objectsAt(object, 'spec', 'rules')
    .filter((rule) => !isFilled(rule['generate']) && !isFilled(valueAt(rule, 'mutate', 'targets')))
    .map((rule) => ({ rule: stringAt(rule, 'name'), isMutating: isFilled(rule['mutate']) }));
}

/**
 * Returns when somebody last wrote more than the status of one of the objects, in milliseconds since the epoch. They
 * must have their `managedFields`.
 */
export function lastChange(objects: readonly JsonObject[]): number {
  const times = objects.flatMap((object) => [
    stringAt(object, 'metadata', 'creationTimestamp'),
    ...objectsAt(object, 'metadata', 'managedFields')
      .filter((entry) => entry['subresource'] !== 'status')
      .map((entry) => stringAt(entry, 'time')),
  ]);
  return Math.max(0, ...times.map((time) => Date.parse(time) || 0));
}

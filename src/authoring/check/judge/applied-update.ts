/** The update that the API server gets when a manifest is applied to an object that exists. */
import { appliedOver, lastAppliedTo } from '#authoring/simulate/apply.ts';
import { type JsonObject, objectsAt, stringAt } from '#engine/values';
import type { Previous } from '../results.ts';

export interface Update {
  readonly object: JsonObject;
  readonly oldObject: JsonObject;
}

/**
 * Merges a manifest into the existing object as an apply would, and returns the new and the old object. `mutated` is
 * what mutations made of the previous manifest at its creation; `undefined` if they changed nothing.
 */
export function appliedUpdate(manifest: JsonObject, previous: Previous, mutated?: JsonObject): Update {
  const stored = previous.stored ?? mutated;
  if (!stored) return { object: manifest, oldObject: previous.manifest ?? manifest };

  const lastApplied = previous.manifest ?? lastAppliedTo(stored);
  // Helm and a server-side apply also remove the fields that a manifest has dropped, but do not record the last
  // manifest in the object. So the new manifest replaces the object, unless it is a Namespace.
  const isReplaced = !lastApplied && isAppliedWithoutRecord(stored) && manifest['kind'] !== 'Namespace';
  return { object: isReplaced ? manifest : appliedOver(stored, manifest, lastApplied), oldObject: stored };
}

/**
 * Whether Helm, Flux, Argo CD or a server-side apply manages an object that lacks kubectl's last-applied annotation.
 * Argo CD does write that annotation, unless it applies on the server or replaces.
 */
function isAppliedWithoutRecord(stored: JsonObject): boolean {
  return (
    stringAt(stored, 'metadata', 'annotations', 'meta.helm.sh/release-name') !== '' ||
    stringAt(stored, 'metadata', 'labels', 'kustomize.toolkit.fluxcd.io/name') !== '' ||
    stringAt(stored, 'metadata', 'annotations', 'argocd.argoproj.io/tracking-id') !== '' ||
    objectsAt(stored, 'metadata', 'managedFields').some(({ operation }) => operation === 'Apply')
  );
}

/**
 * Prepares the originals for saving. An import writes them to its folder, so that the user can apply them again and
 * undo the move.
 */

import { SAVED_ORIGINALS_HEADER } from '#authoring/files';
import type { Manifest } from '#compiler/manifest';
import { type JsonObject, objectAt } from '#engine/values';
import { withoutEmptyFields } from '../native.ts';
import { isSupporting, originalNamespaceOf } from './original.ts';

export const ORIGINALS_FOLDER = 'originals';
export const STEPS_FOLDER = 'steps';
export const SAVED_FILE = 'policies.yaml';

/** Commands that read a folder of policies skip a file that begins like this. */
export const SAVED_HEADER = `${SAVED_ORIGINALS_HEADER}, for \`kubectl apply\`: docs/guides/migration.md#the-way-back\n`;

/**
 * Returns the originals in the order in which to apply them: a template or an exception before the policies that use
 * it.
 */
export function savedOriginals(sources: readonly Manifest[]): readonly JsonObject[] {
  return [...sources.filter(isSupporting), ...sources.filter((source) => !isSupporting(source))].map(asApplied);
}

/** Returns an object without what an API server and kubectl have added. The marks of Flux, Argo CD and Helm stay. */
export function asApplied(source: Manifest): JsonObject {
  const { apiVersion, kind, name, object } = source;
  const { 'kubectl.kubernetes.io/last-applied-configuration': _, ...annotations } =
    objectAt(object, 'metadata', 'annotations') ?? {};

  const metadata = withoutEmptyFields({
    name,
    namespace: originalNamespaceOf(source) || undefined,
    labels: objectAt(object, 'metadata', 'labels'),
    annotations: Object.keys(annotations).length > 0 ? annotations : undefined,
  });

  return withoutEmptyFields({ apiVersion, kind, metadata, spec: object['spec'] });
}

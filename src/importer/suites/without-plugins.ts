/**
 * Rewrites a case so that its objects have the API server's defaults, but not the changes of its admission plugins.
 *
 * Those changes can make an expected object differ from the patched one. A Pod gets two tolerations, which stand before
 * a toleration that a policy appends, but after an expected one.
 */

import type { Kinds } from '#authoring/simulate';
import { type AdmissionRequest, linkNative, readManifest, withApiDefaults } from '#engine/kubernetes';
import { builtinNative } from '#engine/kubernetes/types/author.ts';
import { editAt, type JsonObject, objectAt, stringAt } from '#engine/values';

/**
 * Writes the defaults into the objects of a test, and sets `raw: true` so that nothing more is added. `test` is an item
 * of `tests.yaml`, and `request` its request.
 */
export function withoutPlugins(test: JsonObject, request: AdmissionRequest, { version }: Kinds): JsonObject {
  const schema = linkNative(builtinNative(version));
  const namespace = stringAt(request.object, 'metadata', 'namespace');
  const withDefaults = (manifest: JsonObject): JsonObject => {
    const kind = { apiVersion: stringAt(manifest, 'apiVersion'), kind: stringAt(manifest, 'kind') };
    const placed = editAt(manifest, ['metadata'], (metadata) => ({ ...(namespace && { namespace }), ...metadata }));
    const read = readManifest(schema, kind, placed);
    return 'error' in read ? placed : withApiDefaults(schema, kind, read.object);
  };

  const paths = [['object'], ['oldObject'], ['expect', 'object']].filter((path) => objectAt(test, ...path));
  return { ...paths.reduce((whole, path) => editAt(whole, path, withDefaults), test), raw: true };
}

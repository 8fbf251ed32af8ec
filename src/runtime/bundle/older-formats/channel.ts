/** Reads what only channels of an unsigned store, or of store format 1, have. */
import type { JsonObject } from '#engine/values';
import { parseObject, toBytes } from '../document.ts';

/** The fields of a channel. An unsigned store has them as a string of JSON in `pointer`. Throws `BundleError`. */
export function unwrapPointer(fields: JsonObject): JsonObject {
  const { pointer } = fields;
  if (typeof pointer !== 'string') return fields;
  const { previous: _, ...inner } = parseObject(toBytes(pointer), 'channel');
  return inner;
}

/**
 * Returns a cluster's number from 0 to 99, by which a canary of format 1 chooses its `percent` of the clusters. It only
 * depends on the name, so a cluster stays in a share that grows.
 */
export function shareOf(name: string): number {
  let hash = 0;
  for (let index = 0; index < name.length; index++) hash = (hash * 31 + name.charCodeAt(index)) % 65_521;
  return hash % 100;
}

/**
 * A routing that has left its cluster's document. A backup or a paused GitOps tool can bring it back, so its last pin stays in a signed
 * document of its own, which a function reads when that routing calls.
 */

import * as v from 'valibot';
import type { Read } from '#engine/schema';
import { CLUSTER_ROUTING } from './cluster.ts';
import { DOCUMENT_FORMAT, OLDEST_PEER_FORMAT, parseDocument, readFields, toBytes } from './document.ts';

const RETIRED = v.strictObject({ pin: v.exactOptional(CLUSTER_ROUTING) });
export type Retired = Read<typeof RETIRED>;

/** Stands in place of an id, without a pin, for routings that were lost with a store, or dropped before format 3. */
export const LOST_ROUTINGS = 'lost';

export function encodeRetired(retired: Retired): Uint8Array<ArrayBuffer> {
  return toBytes(`${JSON.stringify({ retired: OLDEST_PEER_FORMAT, ...retired })}\n`);
}

/** Decodes and validates a `retired` document. Throws `BundleError`. */
export function decodeRetired(bytes: Uint8Array): Retired {
  return readFields(RETIRED, parseDocument(bytes, 'retired', DOCUMENT_FORMAT), 'retired');
}

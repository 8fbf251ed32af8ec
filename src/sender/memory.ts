/** How many facts fit into the sender's Pod. */
import { totalmem } from 'node:os';
import { MAX_BUNDLE_BYTES } from '#runtime/bundle';

/** The limit in the sender's Deployment, unless `pod.resources` has another. */
const DEFAULT_LIMIT_BYTES = 512 * 2 ** 20;
/**
 * The facts can be in memory several times at once: in the mirrors, in a new listing, in a document, and in an audit, which
 * needs them as objects. Garbage takes as much again.
 */
const BYTES_PER_FACT_BYTE = 16;

/** Bytes of JSON. `limitBytes` is that of the container: 0, or more than the machine has, if none is known. */
export function factsBudget(limitBytes: number = process.constrainedMemory() ?? 0): number {
  const isKnown = limitBytes > 0 && limitBytes < totalmem();
  return Math.min(MAX_BUNDLE_BYTES, Math.max(isKnown ? limitBytes : 0, DEFAULT_LIMIT_BYTES) / BYTES_PER_FACT_BYTE);
}

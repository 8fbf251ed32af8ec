/** How many facts fit into the sender's Pod. */
import { totalmem } from 'node:os';
import { MAX_BUNDLE_BYTES } from '#runtime/bundle';

/** The limit in the sender's Deployment, unless `pod.resources` has another. */
const DEFAULT_LIMIT_BYTES = 512 * 2 ** 20;
/**
 * The bytes of memory to allow for each byte of the facts' JSON. The facts can be in memory several times at once: in
 * the mirrors, in a new listing, in a document, and in an audit, which needs them as objects. Garbage takes as much
 * again.
 */
const BYTES_PER_FACT_BYTE = 16;

/**
 * Returns how many bytes of JSON the facts may have: 32 MiB for the default limit of 512 MiB, and never less.
 *
 * `limitBytes` is the container's memory limit. It counts as unknown if it is 0, or not below the machine's memory.
 */
export function factsBudget(limitBytes: number = process.constrainedMemory() ?? 0): number {
  const isKnown = limitBytes > 0 && limitBytes < totalmem();
  return Math.min(MAX_BUNDLE_BYTES, Math.max(isKnown ? limitBytes : 0, DEFAULT_LIMIT_BYTES) / BYTES_PER_FACT_BYTE);
}

/**
 * Computes how many facts fit into the sender's Pod. `run.ts` gives that budget to the mirrors, and to each audit.
 * Beyond it, the largest namespaces are left out (`snapshots/budget.ts`).
 */

import { totalmem } from 'node:os';
import { SENDER_MEMORY_MIB } from '#fleet/operations/for-sender.ts';
import { MAX_BUNDLE_BYTES } from '#runtime/bundle';

const DEFAULT_LIMIT_BYTES = SENDER_MEMORY_MIB * 2 ** 20;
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
  const memoryBytes = isKnown ? Math.max(limitBytes, DEFAULT_LIMIT_BYTES) : DEFAULT_LIMIT_BYTES;

  // No function reads a larger snapshot, however much memory the sender has.
  return Math.min(MAX_BUNDLE_BYTES, memoryBytes / BYTES_PER_FACT_BYTE);
}

/** Whose signature counts on what the sender of a cluster stores. */
import type { Cluster } from '#runtime/bundle';
import { senderKeyOf } from '../documents/connection.ts';

/** The public keys that may sign the probe and the audit of a cluster, besides those of the project: its derived key, and its own. */
export function reportSigners(name: string, cluster: Cluster): readonly string[] {
  const derived = senderKeyOf(name, cluster);
  return [...(derived === undefined ? [] : [derived]), ...(cluster.keys ?? [])];
}

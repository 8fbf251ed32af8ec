/** Says what a move leaves to do in the clusters that no sync reaches, because postern.yaml lacks them. */
import type { CompiledPolicies } from '#engine/policy';
import { isEmptyScope, scopeOf } from '#runtime/facts';
import type { StoredClusters } from '../documents/clusters.ts';
import { declaredIn } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import { connectFix, mayHaveHandWritten } from '../hints.ts';

const DO_NOT_WAIT =
  'Hand-written webhooks do not wait: until then, their `failurePolicy` decides each request that needs new facts';

/** Returns the fix for each of the `pending` clusters that postern.yaml lacks, by name. */
export function connectFixesFor(
  { project }: Fleet,
  pending: readonly string[],
  { clusters }: StoredClusters,
  compiled: CompiledPolicies,
): ReadonlyMap<string, string> {
  const fixes = new Map<string, string>();

  for (const [name, cluster] of clusters) {
    if (!pending.includes(name) || declaredIn(project, name)) continue;
    const mayLackFacts = mayHaveHandWritten(project, name, cluster) && !isEmptyScope(scopeOf(compiled));
    fixes.set(name, mayLackFacts ? `${connectFix(name, cluster)}. ${DO_NOT_WAIT}` : connectFix(name, cluster));
  }
  return fixes;
}

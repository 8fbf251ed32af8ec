/** Applies the objects of `join` to a cluster that may enforce the project's policies already. */
import { formatShortWarning } from '#authoring/output';
import { type ClusterClient, ClusterError, DeniedWritesError } from '#cluster-client';
import type { CompiledPolicies } from '#engine/policy';
import type { JsonObject } from '#engine/values';
import { adviseOnDenials } from '../installation/denied-writes.ts';
import { readExistingObjects } from '../objects/objects.ts';

export interface JoiningPolicies {
  /** Compiles the project's policies as this cluster sees them. Resolves to `undefined` if that fails. */
  readView(): Promise<CompiledPolicies | undefined>;
  /** The time, in milliseconds since the epoch. */
  readonly now: number;
}

/**
 * Applies the objects of a join. Throws `ClusterError`, with an exception for each that the project's policies deny.
 */
export async function applyJoinObjects(
  client: ClusterClient,
  objects: readonly JsonObject[],
  { readView, now }: JoiningPolicies,
): Promise<void> {
  try {
    await client.apply(objects);
  } catch (error) {
    if (!(error instanceof DeniedWritesError)) throw error;

    const view = await readView();
    if (!view) throw error;

    const existing = await readExistingObjects(client, objects);
    const advice = await adviseOnDenials(error.denials, objects, existing, { view, excluded: [] }, now);
    if (advice.length === 0) throw error;

    const lines = [
      error.message,
      ...advice.map(formatShortWarning),
      'After that sync has reached the cluster, join again.',
    ];
    throw new ClusterError('denied', lines.join('\n'));
  }
}

/**
 * Finds the custom resources that policies look up but a cluster does not serve. That is no failure: their look-ups
 * find nothing.
 */
import type { ClusterClient } from '#cluster-client';
import { apiGroupOf, hasGoTypes } from '#engine/kubernetes';
import type { FactsScope } from '#runtime/facts';
import { isServed } from '#snapshots';

/**
 * Returns one sentence for each such resource, for the plan and for `doctor`. A list that fails for another reason,
 * such as a missing right, gives none.
 */
export async function unservedLookups(client: ClusterClient, { lookups = [] }: FactsScope): Promise<readonly string[]> {
  // The groups with Go types are those that are built into Kubernetes.
  const custom = lookups.filter(({ apiVersion }) => !hasGoTypes(apiGroupOf(apiVersion)));
  const byName = new Map(
    custom.map((definition) => [`${definition.resource}.${apiGroupOf(definition.apiVersion)}`, definition]),
  );

  const notes = [...byName].map(async ([name, lookup]) =>
    (await isServed(client, lookup)) ? [] : [`the cluster does not serve ${name}, so look-ups of it find nothing`],
  );
  return (await Promise.all(notes)).flat();
}

/**
 * Finds the custom resources that policies look up but a cluster does not serve. That is no failure: their look-ups
 * find nothing.
 */
import type { ClusterClient } from '#cluster-client';
import { hasGoTypes } from '#engine/kubernetes';
import type { FactsScope } from '#runtime/facts';
import { isServed } from '#snapshots';
import { groupOf } from './rights.ts';

/** One sentence for each such resource. */
export async function unservedLookups(client: ClusterClient, { lookups = [] }: FactsScope): Promise<readonly string[]> {
  const custom = lookups.filter(({ apiVersion }) => !hasGoTypes(groupOf(apiVersion)));
  const byName = new Map(
    custom.map((definition) => [`${definition.resource}.${groupOf(definition.apiVersion)}`, definition]),
  );
  const notes = [...byName].map(async ([name, lookup]) =>
    (await isServed(client, lookup)) ? [] : [`the cluster does not serve ${name}, so look-ups of it find nothing`],
  );
  return (await Promise.all(notes)).flat();
}

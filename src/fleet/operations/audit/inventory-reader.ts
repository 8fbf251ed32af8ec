/** Reads an inventory as if it were the cluster. What the inventory lacks is an error, and never an empty list. */
import { refuseMissingInventoryField } from '#authoring/check';
import type { Query } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { groupResourceText } from '#engine/kubernetes';
import { type JsonObject, stringAt } from '#engine/values';
import { canonicalJson } from '#runtime/bundle';
import type { Inventory, Listed } from '#runtime/report-schemas';
import { cutterFor } from '#snapshots';
import { type AuditReader, refuseSecrets } from './reader.ts';

/**
 * The inventory has only one Pod of each template, and no old revisions or runs. So it cannot answer a query for these
 * resources.
 */
const SAMPLED_RESOURCES: readonly string[] = ['pods', 'replicasets.apps', 'jobs.batch'];

/**
 * Creates a reader over the two parts of an inventory. `resources` has the objects to judge, which `page` returns.
 * `facts` has the sender's answers to the queries of published policies, which `list` finds by the query's JSON.
 * Another query, as of a new policy, is answered from `resources` if they have all its objects.
 */
export function inventoryReader({ resources, facts, unavailable }: Inventory): AuditReader {
  const fromResources = (query: Query): readonly JsonObject[] => {
    const found = resources.find((candidate) =>
      [groupResourceText(candidate), `${candidate.resource}.${candidate.version}.${candidate.group}`].includes(
        query.resource,
      ),
    );
    const isAnswerable = found && !SAMPLED_RESOURCES.includes(groupResourceText(found)) && query.selector === undefined;
    return requireListed(isAnswerable ? found : {}, query.resource)
      .filter(
        (object) =>
          matchesMetadata(object, 'namespace', query.namespace) && matchesMetadata(object, 'name', query.name),
      )
      .map(cutterFor(query));
  };

  return {
    isInventory: true,
    resources: async () => ({ served: resources.map(({ objects, failure, ...served }) => served), unavailable }),

    async page({ served, namespace }) {
      refuseSecrets(served);
      const found = resources.find((candidate) => groupResourceText(candidate) === groupResourceText(served));
      // The inventory names all that the cluster serves, so it has no objects of another resource.
      if (!found) return { objects: [], size: 0 };

      const isInVersion = found.objects?.every((object) => `/${object['apiVersion']}`.endsWith(`/${served.version}`));
      // In place of the preferred version it gives the one that it has. A policy that needs another is then undecided.
      if (isInVersion === false && served.version !== found.version)
        throw new InputError(`the inventory lacks the version ${served.version}`);

      const objects = requireListed(found, groupResourceText(served));
      return {
        objects: objects.filter((object) => !served.namespaced || matchesMetadata(object, 'namespace', namespace)),
        size: 0,
      };
    },

    async list(query) {
      const recorded = facts.find((fact) => fact.query === canonicalJson(query));
      const objects = recorded ? requireListed(recorded, query.resource) : fromResources(query);
      // A look-up must not decide by a value that the sender has left out as private.
      if (query.lookup) for (const object of objects) refuseMissingInventoryField(object, query.resource);
      return objects;
    },
  };
}

function requireListed({ objects, failure }: Listed, resource: string): readonly JsonObject[] {
  if (objects) return objects;
  throw new InputError(`the inventory lacks ${resource}: ${failure ?? 'no published policy or shadow reads them'}`);
}

function matchesMetadata(object: JsonObject, field: string, value: string | undefined): boolean {
  return value === undefined || stringAt(object, 'metadata', field) === value;
}

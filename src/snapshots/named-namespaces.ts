/**
 * The namespaces that params and look-ups name. One cluster of a fleet can have them, and another not.
 *
 * The sender's right to list in such a namespace is a Role inside it. So where the namespace is missing, the list is
 * forbidden, and `contents.ts` needs `findNamespaces` to tell that from a right that was lost.
 */
import { type ClusterClient, hasCode } from '#cluster-client';
import { type JsonObject, stringAt } from '#engine/values';
import type { FactsScope } from '#runtime/facts';

/** The API server makes the first four by itself, and postern the last. */
const ALWAYS_THERE = ['default', 'kube-system', 'kube-public', 'kube-node-lease', 'postern'];

/** Whether a namespace is given, and is not one of those that every cluster has. */
export function mayLackNamespace(namespace: string | undefined): namespace is string {
  return namespace !== undefined && !ALWAYS_THERE.includes(namespace);
}

/** Lists the namespaces that the scope's params and look-ups name, except those that every cluster has. */
export function namedNamespaces({ params, lookups = [] }: FactsScope): readonly string[] {
  return [...new Set([...params, ...lookups].map(({ namespace }) => namespace).filter(mayLackNamespace))];
}

/**
 * Finds out which of the namespaces the cluster has. One that is being deleted counts as absent.
 *
 * A name maps to `undefined` if this account may not list it, and with `isLenient` after any failure. Otherwise a
 * failure rejects with `ClusterError`.
 */
export async function findNamespaces(
  client: Pick<ClusterClient, 'list'>,
  names: readonly string[],
  isLenient = false,
): Promise<ReadonlyMap<string, boolean | undefined>> {
  const searches = names.map((name) =>
    client.list({ resource: 'namespaces', name }).then(
      (found) => [name, found.some(isLive)] as const,
      (error: unknown) => {
        if (isLenient || hasCode(error, 'forbidden')) return [name, undefined] as const;
        return Promise.reject(error);
      },
    ),
  );
  return new Map<string, boolean | undefined>(await Promise.all(searches));
}

/** Whether a namespace is not being deleted. One that is loses its Roles, and takes no new ones. */
function isLive(namespace: JsonObject): boolean {
  return stringAt(namespace, 'metadata', 'deletionTimestamp') === '';
}

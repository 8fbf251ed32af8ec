/**
 * Finds the revision for a call from outdated webhooks, as after a cluster was restored from a backup.
 *
 * A routing is one version of a cluster's webhook configurations, and their URLs have its id. When the cluster's
 * document no longer lists one, `retired/<cluster>/<routing>.json` keeps its pin: the revision that answered it last.
 * See docs/operate/recovery.md#old-webhooks.
 */
import {
  type BundleStore,
  type Channel,
  type Cluster,
  decodeRetired,
  LOST_ROUTINGS,
  MAX_DOCUMENT_BYTES,
  retiredKey,
  type Served,
  servedFor,
} from '#runtime/bundle';
import { type FactsScope, holdsScope, joinScopes } from '#runtime/facts';

/**
 * Returns what a retired routing serves. That is its pinned revision, unless there is none, it was withdrawn, or it
 * needs facts that the present routings do not collect. Then it is what the newest routing serves.
 *
 * Resolves to `undefined` for a routing that the cluster never had. Rejects with `StoreError` or `BundleError`.
 */
export async function readRetired(
  store: Pick<BundleStore, 'get'>,
  channel: Channel,
  name: string,
  cluster: Cluster,
  routing: string,
  signal?: AbortSignal,
): Promise<Served | undefined> {
  const { routings = [] } = cluster;

  // Without a document of its own, a routing still counts if the store notes that some of the cluster's were lost.
  for (const id of [routing, LOST_ROUTINGS]) {
    const got = await store.get(retiredKey(name, id), { maxBytes: MAX_DOCUMENT_BYTES, ...(signal && { signal }) });
    if (got.kind !== 'object') continue;

    const { pin } = decodeRetired(got.bytes);
    if (pin && hasFactsFor(pin, cluster) && !channel.withdrawn?.includes(pin.digest)) return pin;
    return servedFor(channel, name, cluster, routings.at(-1)?.routing);
  }
  return undefined;
}

/** Whether the facts that are collected for the cluster's present routings include all that a pin's policies read. */
function hasFactsFor(pin: { readonly facts?: FactsScope }, { routings = [] }: Cluster): boolean {
  if (!pin.facts) return true;

  const collected = joinScopes(routings.flatMap(({ facts }) => facts ?? []));
  return holdsScope(collected, pin.facts);
}

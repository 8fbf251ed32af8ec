/**
 * Authorizes a request to the store routes, after `routes.ts` has verified which cluster sent it. `CLUSTER_RIGHTS`
 * lists the keys that a cluster may read, create or replace. All else is refused.
 */
import {
  type Access,
  type BundleStore,
  bundleKey,
  CLUSTER_RIGHTS,
  type Cluster,
  type ClusterRight,
  decodeRetired,
  MAX_DOCUMENT_BYTES,
  MAX_RETIRED_KEYS,
  readChannel,
  type Served,
} from '#runtime/bundle';

/** What a cluster asks to do with one key of the store. */
export interface Claim {
  /** The cluster's name. `cluster` is its document. */
  readonly name: string;
  readonly cluster: Cluster;
  readonly key: string;
  readonly access: Access;
  /** Keys of the cluster's retired routings from a header, of which one may name the bundle. Not yet verified. */
  readonly retired: readonly string[];
}

/** Returns the right that allows a request, or `undefined`. Rejects with `StoreError` or `BundleError`. */
export async function rightFor(store: BundleStore, claim: Claim): Promise<ClusterRight | undefined> {
  const right = matchingRight(claim, claim.key);
  if (!right?.access.includes(claim.access)) return undefined;
  return right.kind !== 'bundle' || (await namesBundle(store, claim)) ? right : undefined;
}

/** Finds the right whose key pattern matches `key`. `{bundle}` matches any digest here, and `namesBundle` checks it. */
function matchingRight({ name, cluster }: Claim, key: string): ClusterRight | undefined {
  return CLUSTER_RIGHTS.find((right) => {
    const pattern = right.key.replace('{cluster}', name).replace('{channel}', cluster.channel);

    // A pattern has at most one wildcard. Without one there is no suffix, and the key must be equal.
    const [prefix = '', suffix] = pattern.split(/\{bundle\}|\*/);
    return suffix === undefined ? key === prefix : key.startsWith(prefix) && key.endsWith(suffix);
  });
}

/** Whether the claimed bundle is one that the cluster's routings, its channel or one of its retired routings names. */
async function namesBundle(store: BundleStore, claim: Claim): Promise<boolean> {
  const { cluster, key, retired } = claim;
  /** Whether the key is that of a pin's bundle, of its shadow, or of the bundle that it has just replaced. */
  const isNamedBy = (pins: readonly (Omit<Served, 'revision'> | undefined)[]): boolean =>
    pins
      .flatMap((pin) => [pin?.digest, pin?.shadow, pin?.before?.digest])
      .some((digest) => digest !== undefined && bundleKey(digest) === key);

  if (isNamedBy(cluster.routings ?? [])) return true;

  const { channel } = (await readChannel(store, cluster.channel)) ?? {};
  if (channel && isNamedBy([{ digest: channel.digest }, ...(channel.pins ?? [])])) return true;
  if (channel?.candidate && isNamedBy([{ digest: channel.candidate.digest }])) return true;

  // The caller chooses these keys, so read only a few, and only the cluster's own.
  for (const retiredKey of retired.slice(0, MAX_RETIRED_KEYS)) {
    if (matchingRight(claim, retiredKey)?.kind !== 'retired') continue;
    const got = await store.get(retiredKey, { maxBytes: MAX_DOCUMENT_BYTES });
    if (got.kind === 'object' && isNamedBy([decodeRetired(got.bytes).pin])) return true;
  }
  return false;
}

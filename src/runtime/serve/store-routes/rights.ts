/** Checks a request of a cluster against `CLUSTER_RIGHTS`. */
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

export interface Claim {
  readonly name: string;
  readonly cluster: Cluster;
  readonly key: string;
  readonly access: Access;
  /** Keys of retired routings that the cluster says name the bundle. */
  readonly retired: readonly string[];
}

/** The right that allows a request, if there is one. Rejects with `StoreError` or `BundleError`. */
export async function rightFor(store: BundleStore, claim: Claim): Promise<ClusterRight | undefined> {
  const right = matchingRight(claim, claim.key);
  if (!right?.access.includes(claim.access)) return undefined;
  return right.kind !== 'bundle' || (await namesBundle(store, claim)) ? right : undefined;
}

/** Finds the right whose key pattern matches `key`. `{bundle}` matches any digest here, and `namesBundle` checks it. */
function matchingRight({ name, cluster }: Claim, key: string): ClusterRight | undefined {
  return CLUSTER_RIGHTS.find((right) => {
    const own = right.key.replace('{cluster}', name).replace('{channel}', cluster.channel);
    const [start = '', end] = own.split(/\{bundle\}|\*/);
    return end === undefined ? key === start : key.startsWith(start) && key.endsWith(end);
  });
}

/** Whether the claimed bundle is one that the cluster's routings, its channel or one of its retired routings names. */
async function namesBundle(store: BundleStore, claim: Claim): Promise<boolean> {
  const { cluster, key, retired } = claim;
  const isNamedBy = (pins: readonly (Omit<Served, 'revision'> | undefined)[]): boolean =>
    pins
      .flatMap((pin) => [pin?.digest, pin?.shadow, pin?.before?.digest])
      .some((digest) => digest !== undefined && bundleKey(digest) === key);

  if (isNamedBy(cluster.routings ?? [])) return true;

  const { channel } = (await readChannel(store, cluster.channel)) ?? {};
  if (channel && isNamedBy([{ digest: channel.digest }, ...(channel.pins ?? [])])) return true;
  if (channel?.candidate && isNamedBy([{ digest: channel.candidate.digest }])) return true;

  for (const retiredKey of retired.slice(0, MAX_RETIRED_KEYS)) {
    if (matchingRight(claim, retiredKey)?.kind !== 'retired') continue;
    const got = await store.get(retiredKey, { maxBytes: MAX_DOCUMENT_BYTES });
    if (got.kind === 'object' && isNamedBy([decodeRetired(got.bytes).pin])) return true;
  }
  return false;
}

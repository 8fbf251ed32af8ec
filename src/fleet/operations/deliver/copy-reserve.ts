/**
 * Makes the reserve of a local copy: the objects of the store that answer the cluster's webhooks, with their signatures.
 */
import { bundleKey, type Channel, channelKey, clusterKey, StoreError, servedFor, urlRoutingOf } from '#runtime/bundle';
import type { Reserve } from '#runtime/store/reserve.ts';
import { iso } from '../documents/channels.ts';
import { existingCluster } from '../documents/clusters.ts';
import type { Fleet } from '../fleet.ts';
import type { Plan } from '../plan/plan.ts';
import { type CopyReserve, MAX_RESERVE_BYTES, stampOf } from '../pods/copy-reserve.ts';

/** The channel and the bundles that the clusters of one sync share, in base64 by their keys. */
const sharedObjects = new WeakMap<Channel, Map<string, string>>();

/**
 * Makes a new reserve for the cluster's local copy if one is due. The plan must then be rendered again with it. Call it
 * once the store has the cluster's document. Rejects with `StoreError`.
 */
export async function makeDueReserve({ store, now }: Fleet, plan: Plan): Promise<CopyReserve | undefined> {
  const { request, published, served } = plan;
  const source = plan.reserve?.dueFor;
  if (source === undefined) return undefined;

  // All clusters of a channel share its document and bundles, so those are read once.
  const shared = sharedObjects.get(published.channel) ?? new Map<string, string>();
  sharedObjects.set(published.channel, shared);

  const find = async (key: string): Promise<string | undefined> => {
    if (shared.has(key)) return shared.get(key);

    // An unverified read keeps the line of signatures, which the local copy checks itself.
    const got = await store.get(key, { isUnverified: true });
    const text = got.kind === 'object' ? Buffer.from(got.bytes).toString('base64') : undefined;
    if (text !== undefined && key !== clusterKey(request.name)) shared.set(key, text);
    return text;
  };

  const time = iso(now());
  const format = (objects: Reserve['objects']): string => JSON.stringify({ time, objects } satisfies Reserve);
  // The certificate shares the ConfigMap.
  const fits = (objects: Reserve['objects']): boolean =>
    format(objects).length + (plan.input.certificate?.length ?? 0) <= MAX_RESERVE_BYTES;

  const objects: Record<string, string> = {};
  for (const key of [clusterKey(request.name), channelKey(published.channelName), bundleKey(served.digest)]) {
    const text = await find(key);
    if (text === undefined) throw new StoreError('unavailable', `the store has lost \`${key}\`: sync again`);
    objects[key] = text;
  }

  // Add the bundles of the cluster's other URLs, as far as they fit: hand-written ones, then earlier webhooks.
  const cluster = await existingCluster(store, request.name);
  for (const routing of [undefined, ...(cluster.routings ?? []).map(urlRoutingOf).reverse()]) {
    const { digest = served.digest } = servedFor(published.channel, request.name, cluster, routing) ?? {};
    const text = await find(bundleKey(digest));
    if (text !== undefined && fits({ ...objects, [bundleKey(digest)]: text })) objects[bundleKey(digest)] = text;
  }

  // A reserve that is too large becomes empty, and `render` warns of that. The older one must not stay in its place: it
  // would bring back policies that were replaced.
  const text = fits(objects) ? format(objects) : '';
  return { text, stamp: stampOf(source, text) };
}

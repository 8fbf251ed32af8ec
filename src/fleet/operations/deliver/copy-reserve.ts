/**
 * Makes the reserve of a local copy: the objects of the store that answer the cluster's newest webhooks, with their
 * signatures.
 */
import { bundleKey, type Channel, channelKey, clusterKey, StoreError } from '#runtime/bundle';
import type { Reserve } from '#runtime/store/reserve.ts';
import { iso } from '../documents/channels.ts';
import type { Fleet } from '../fleet.ts';
import { type Plan, renderAgain } from '../plan/plan.ts';
import { MAX_RESERVE_BYTES, stampOf } from '../pods/copy-reserve.ts';

/** The channel and the bundles that the clusters of one sync share, in base64 by their keys. */
const sharedObjects = new WeakMap<Channel, Map<string, string>>();

/**
 * Makes a new reserve for the cluster's local copy if one is due, and renders the plan again with it. Otherwise it
 * returns the same plan. Call it once the store has the cluster's document. Rejects with `StoreError`.
 */
export async function withFreshReserve({ store, now }: Fleet, plan: Plan): Promise<Plan> {
  const { request, published, served } = plan;
  const source = plan.reserve?.dueFor;
  if (source === undefined) return plan;

  const read = async (key: string): Promise<string> => {
    // An unverified read keeps the line of signatures, which the local copy checks itself.
    const got = await store.get(key, { isUnverified: true });
    if (got.kind !== 'object') throw new StoreError('unavailable', `the store has lost \`${key}\`: sync again`);
    return Buffer.from(got.bytes).toString('base64');
  };

  // All clusters of a channel share its document and bundle, so those are read once.
  const shared = sharedObjects.get(published.channel) ?? new Map<string, string>();
  sharedObjects.set(published.channel, shared);
  const objects = { [clusterKey(request.name)]: await read(clusterKey(request.name)) };
  for (const key of [channelKey(published.channelName), bundleKey(served.digest)]) {
    objects[key] = shared.get(key) ?? (await read(key));
    shared.set(key, objects[key]);
  }

  const whole = JSON.stringify({ time: iso(now()), objects } satisfies Reserve);
  // The certificate shares the ConfigMap.
  const size = whole.length + (plan.input.certificate?.length ?? 0);
  // A reserve that is too large becomes empty, and `render` warns of that. The older one must not stay in its place: it
  // would bring back policies that were replaced.
  const text = size > MAX_RESERVE_BYTES ? '' : whole;
  return renderAgain(plan, { freshReserve: { text, stamp: stampOf(source, text) } });
}

/** Reads from the store alone which policies a cluster runs. */
import { type CompiledPolicies, viewOf } from '#engine/policy';
import type { Channel, Cluster } from '#runtime/bundle';
import type { Archive } from '../bundles/archive.ts';
import { presentPins } from '../rollout/pins.ts';
import { firstLabels, wantedView } from '../rollout/views.ts';
import { lastRouting } from '../state/read-state.ts';

export interface ServedView {
  readonly view: CompiledPolicies;
  /** What its webhooks are pinned to. Absent if the cluster has none yet. */
  readonly pin: Awaited<ReturnType<typeof presentPins>>[number] | undefined;
}

/** Returns the cluster's view at `now`, in milliseconds since the epoch. Rejects with `StoreError` or `BundleError`. */
export async function readServedView(
  archive: Archive,
  channel: Channel,
  [name, cluster]: readonly [string, Cluster],
  now: number,
): Promise<ServedView> {
  // A cluster that needs new webhooks for the channel's revision still runs the older one of its pin.
  const pins = await presentPins(archive, channel, name, cluster);
  const pin = pins.find(({ routing }) => routing === lastRouting(name, cluster)) ?? pins.at(-1);
  const { digest, labels } = pin ?? wantedView(channel, name, firstLabels(name, cluster));

  return { view: viewOf(await archive.policies(digest), { cluster: name, labels, now }), pin };
}

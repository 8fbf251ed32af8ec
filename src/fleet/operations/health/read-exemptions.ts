/** Reads from the store what is exempt in each cluster. */
import pMap from 'p-map';
import { excludedNamespacesOf } from '#compiler/webhook';
import { memo } from '#engine/values';
import { type BundleStore, type Cluster, isInEffect, readChannel, StoreError } from '#runtime/bundle';
import { type Archive, createArchive } from '../bundles/archive.ts';
import { isLostObject } from '../bundles/bundles.ts';
import { readClusters } from '../documents/clusters.ts';
import { connectionOf, routingOptionsOf } from '../documents/connection.ts';
import { IN_PARALLEL } from '../fleet.ts';
import { type Exemption, exemptionsInView, ofExcludedNamespace, ofSuspension } from './exemption.ts';
import { readServedView } from './served-view.ts';

/** The exemptions of one cluster, or why they are not known. */
export type ClusterExemptions =
  | { readonly cluster: string; readonly exemptions: readonly Exemption[] }
  | { readonly cluster: string; readonly problem: string };

const NOT_IN_STORE = 'postern.yaml has this cluster, but the store does not; `postern status` says how to connect it';

interface Sources {
  readonly archive: Archive;
  readonly channelNamed: (name: string) => ReturnType<typeof readChannel>;
  /** Milliseconds since the epoch. */
  readonly now: number;
}

/**
 * Reads the exemptions that hold at `now` in the named clusters, or without `names` in all. Those also include the
 * clusters that postern.yaml has `declared`, but the store lacks. Rejects with `StoreError` if the store does not answer.
 */
export async function readExemptions(
  store: BundleStore,
  names: readonly string[],
  now: number,
  declared: readonly string[],
): Promise<readonly ClusterExemptions[]> {
  const { clusters, unreadable } = await readClusters(store, names);
  const channels = memo<ReturnType<typeof readChannel>>(clusters.size);
  const sources = {
    archive: createArchive(store),
    channelNamed: (name: string) => channels(name, () => readChannel(store, name)),
    now,
  };

  const readOne = ([name, cluster]: readonly [string, Cluster]): Promise<ClusterExemptions> =>
    exemptionsOf(sources, name, cluster).catch((error: Error) => {
      if (error instanceof StoreError && error.code === 'unavailable') throw error;
      const fix = isLostObject(error) ? '; `postern doctor` says how to restore it' : '';
      return { cluster: name, problem: `${error.message}${fix}` };
    });

  const missing = names.length > 0 ? [] : declared.filter((name) => !clusters.has(name) && !unreadable.has(name));

  return [
    ...(await pMap(clusters, readOne, IN_PARALLEL)),
    ...[...unreadable].map(([cluster, problem]) => ({ cluster, problem })),
    ...missing.map((cluster) => ({ cluster, problem: NOT_IN_STORE })),
  ];
}

async function exemptionsOf(sources: Sources, name: string, cluster: Cluster): Promise<ClusterExemptions> {
  const { archive, channelNamed, now } = sources;
  const { channel } = (await channelNamed(cluster.channel)) ?? {};
  if (!channel) return { cluster: name, problem: `the channel ${cluster.channel} does not exist` };

  const { view, pin } = await readServedView(archive, channel, [name, cluster], now);

  const excluded =
    pin && !pin.legacy
      ? (await archive.routing(pin.routing)).excluded
      : excludedNamespacesOf(routingOptionsOf(connectionOf(name, cluster)));
  const suspensions = (cluster.suspensions ?? []).filter((suspension) => isInEffect(suspension, now));

  return {
    cluster: name,
    exemptions: [...exemptionsInView(view), ...excluded.map(ofExcludedNamespace), ...suspensions.map(ofSuspension)],
  };
}

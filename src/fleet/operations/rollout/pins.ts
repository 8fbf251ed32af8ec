/** Chooses a cluster's pins: for each routing that it may be using, the newest revision that the routing covers. */

import { viewKey } from '#engine/policy';
import { type Channel, type Cluster, digestFor, type Pin, pinFor, publishedPin, urlRoutingOf } from '#runtime/bundle';
import type { Archive, View } from '../bundles/archive.ts';
import { assumedRouting } from '../older-formats/routing.ts';
import { isSameLabels, isSameView } from './views.ts';

/** How many routings stay in a cluster's document. Older ones are retired, unless the cluster is seen to use them. */
export const MOST_ROUTINGS = 8;

/** Returns the pin that each of a cluster's routings serves now, with the newest routing last. */
export async function presentPins(
  archive: Archive,
  channel: Channel | undefined,
  name: string,
  cluster: Cluster,
): Promise<readonly Pin[]> {
  if (cluster.routings)
    return cluster.routings.map((own) => bare((channel && pinFor(channel, name, cluster, urlRoutingOf(own))) ?? own));

  // A hand-written document has no connection. Its webhooks are hand-written too, and follow the channel without a pin.
  if (!channel || !cluster.connection) return [];

  // A document without routings gets one pin, for webhook URLs that name no routing.
  const known = pinFor(channel, name, cluster, undefined);
  if (known) return [bare(known)];
  const digest = digestFor(channel, name);
  const routing = await assumedRouting(archive, name, cluster, digest);
  return routing === undefined ? [] : [{ routing, legacy: true, revision: channel.revision, digest }];
}

export interface PinTarget {
  /** The revision of the channel that the pin is for. */
  readonly channel: Channel;
  /** The name of the cluster. */
  readonly name: string;
  readonly wanted: Required<View>;
  /** When the pin is written, RFC 3339. */
  readonly movedAt: string;
  /** Before format 3, a channel cannot change the labels of a pin. */
  readonly keepsLabels?: boolean;
  /** In a rollback, the revision that it goes back to. */
  readonly restored?: Channel | undefined;
}

/**
 * Moves a routing's pin to the target revision. If the routing does not cover that, the pin keeps its revision, or in a
 * rollback returns to the one that it had at the restored revision.
 */
export async function nextPin(archive: Archive, pin: Pin, target: PinTarget): Promise<Pin> {
  const {
    channel: { candidate },
    movedAt,
  } = target;
  const { routing, shadow: _, before: kept, ...rest } = pin;
  const { labels: old = {} } = pin;
  const { revision, digest, labels = old } = await servedBy(archive, pin, target);
  const isShadowed = candidate?.shadow && (await archive.covers(routing, { digest: candidate.digest, labels }));

  // If several entries of one phase change, a request could mix both views. So `before` records the old view and the
  // time, which lets all instances switch at the same moment.
  const before = isSameView(pin, { digest, labels })
    ? kept
    : (await archive.changesSeveralEntries(routing, pin, { digest, labels })) && {
        revision: pin.revision,
        digest: pin.digest,
        ...(!isSameLabels(old, labels) && { labels: old }),
        movedAt,
      };

  return bare({
    ...rest,
    routing,
    revision,
    digest,
    labels,
    ...(isShadowed && { shadow: candidate.digest }),
    ...(before && { before }),
  });
}

/** Chooses the revision, bundle and labels that a routing serves for the target. */
async function servedBy(
  archive: Archive,
  pin: Pin,
  target: PinTarget,
): Promise<Pick<Pin, 'revision' | 'digest' | 'labels'>> {
  const { channel, name, wanted, restored, keepsLabels } = target;
  if (isSameView(pin, wanted)) return { revision: channel.revision, ...wanted };
  if (await archive.covers(pin.routing, wanted)) {
    const compiled = await archive.policies(wanted.digest);
    if (!keepsLabels || viewKey(compiled, wanted) === viewKey(compiled, pin))
      return { revision: channel.revision, ...wanted };
  }

  // In a rollback, a routing that cannot serve the restored revision goes back to what it served at that time.
  return (restored && publishedPin(restored, name, urlRoutingOf(pin))) ?? pin;
}

/**
 * Normalises a pin, so that equal pins have equal JSON. It fixes the order of the fields, and drops those that only a
 * channel or a cluster's document has.
 */
function bare({ routing, legacy, revision, digest, labels = {}, shadow, before }: Pin): Pin {
  return {
    routing,
    ...(legacy ? { legacy } : {}),
    revision,
    digest,
    labels,
    ...(shadow ? { shadow } : {}),
    ...(before ? { before } : {}),
  };
}

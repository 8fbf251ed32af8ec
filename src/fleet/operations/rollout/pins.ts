/** Chooses the pins of a cluster: for each routing that it may be using, the newest revision that the routing covers. */

import { viewKey } from '#engine/policy';
import { type Channel, type Cluster, digestFor, type Pin, pinFor, publishedPin, urlRoutingOf } from '#runtime/bundle';
import type { Archive, View } from '../bundles/archive.ts';
import { assumedRouting } from '../older-formats/routing.ts';
import { isSameLabels, isSameView } from './views.ts';

/** How many routings stay in a cluster's document. Older ones are retired, unless the cluster is seen to use them. */
export const MOST_ROUTINGS = 8;

/** What each routing of a cluster serves now, the newest routing last. */
export async function presentPins(
  archive: Archive,
  channel: Channel | undefined,
  name: string,
  cluster: Cluster,
): Promise<readonly Pin[]> {
  if (cluster.routings)
    return cluster.routings.map((own) => bare((channel && pinFor(channel, name, cluster, urlRoutingOf(own))) ?? own));
  // A document that was written by hand belongs to webhooks that were too. They follow the channel.
  if (!channel || !cluster.connection) return [];
  const known = pinFor(channel, name, cluster, undefined);
  if (known) return [bare(known)];
  const digest = digestFor(channel, name);
  const routing = await assumedRouting(archive, name, cluster, digest);
  return routing === undefined ? [] : [{ routing, legacy: true, revision: channel.revision, digest }];
}

export interface PinTarget {
  /** The revision of the channel that the pin is for. */
  readonly channel: Channel;
  readonly name: string;
  readonly wanted: Required<View>;
  /** When the pin is written, RFC 3339. */
  readonly movedAt: string;
  /** Before format 3, a channel cannot change the labels of a pin. */
  readonly keepsLabels?: boolean;
  /** In a rollback, the revision that it goes back to. */
  readonly restored?: Channel | undefined;
}

/** The pin of a routing for a revision of the channel. If the routing does not cover that, it keeps what it has. */
export async function nextPin(archive: Archive, pin: Pin, target: PinTarget): Promise<Pin> {
  const {
    channel: { candidate },
    movedAt,
  } = target;
  const { routing, shadow: _, before: kept, ...rest } = pin;
  const { labels: old = {} } = pin;
  const { revision, digest, labels = old } = await servedBy(archive, pin, target);
  const isShadowed = candidate?.shadow && (await archive.covers(routing, { digest: candidate.digest, labels }));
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
  // The routing did not cover the restored revision at its time either. It goes back to what it served then.
  return (restored && publishedPin(restored, name, urlRoutingOf(pin))) ?? pin;
}

/** Without the fields that only a channel or a cluster's document has, and in one order, so that equal pins have equal JSON. */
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

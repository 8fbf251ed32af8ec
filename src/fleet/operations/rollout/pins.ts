/** Chooses a cluster's pins: for each routing that it may be using, the newest revision that the routing covers. */

import { type Channel, type Cluster, digestFor, type Pin, pinFor, publishedPin, urlRoutingOf } from '#runtime/bundle';
import type { Archive, View } from '../bundles/archive.ts';
import { assumedRouting } from '../older-formats/routing.ts';
import { without } from '../without.ts';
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
  // Both the channel and the cluster's document can have a pin for a routing. `pinFor` chooses between them.
  if (cluster.routings)
    return cluster.routings.map((stored) => {
      const served = channel && pinFor(channel, name, cluster, urlRoutingOf(stored));
      return normalizePin(served ?? stored);
    });

  // A hand-written document has no connection. Its webhooks are hand-written too, and follow the channel without a pin.
  return channel && cluster.connection ? pinsWithoutRoutings(archive, channel, name, cluster) : [];
}

/**
 * Returns the one pin of a cluster whose document has no routings, as in store format 1. It is for webhook URLs that
 * name no routing. Empty if the channel has no such pin, and its bundle is lost.
 */
export async function pinsWithoutRoutings(
  archive: Archive,
  channel: Channel,
  name: string,
  cluster: Cluster,
): Promise<readonly Pin[]> {
  const known = pinFor(channel, name, cluster, undefined);
  if (known) return [normalizePin(known)];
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
  /** The revision that a rollback goes back to. */
  readonly restored?: Channel | undefined;
}

/**
 * Moves a routing's pin to the target revision. If the routing does not cover that, the pin keeps its revision, or in a
 * rollback returns to the one that it had at the restored revision.
 */
export async function nextPin(archive: Archive, pin: Pin, target: PinTarget): Promise<Pin> {
  const { candidate } = target.channel;
  const { revision, digest, labels = pin.labels ?? {} } = await servedBy(archive, pin, target);
  // `publish/effects.ts` counts a cluster as behind for as long as its pin lacks the channel's shadow.
  const isShadowed = candidate?.shadow && (await archive.covers(pin.routing, { digest: candidate.digest, labels }));
  const before = await viewUntilSwitch(archive, pin, { digest, labels }, target.movedAt);

  return normalizePin({
    ...without(pin, 'shadow', 'before'),
    revision,
    digest,
    labels,
    ...(isShadowed && { shadow: candidate.digest }),
    ...(before && { before }),
  });
}

/**
 * Returns the field `before` of a pin that moves to the view `next`. If several entries of one phase change, one
 * request could be decided partly by each view. So `before` records the old view and the time of the move, which lets
 * all instances of the function switch at the same moment.
 */
async function viewUntilSwitch(
  archive: Archive,
  pin: Pin,
  next: Required<View>,
  movedAt: string,
): Promise<Pin['before']> {
  if (isSameView(pin, next)) return pin.before;
  if (!(await archive.changesSeveralEntries(pin.routing, pin, next))) return undefined;

  const { revision, digest, labels = {} } = pin;
  return { revision, digest, ...(!isSameLabels(labels, next.labels) && { labels }), movedAt };
}

/** Chooses the revision, bundle and labels that a routing serves for the target. */
async function servedBy(
  archive: Archive,
  pin: Pin,
  target: PinTarget,
): Promise<Pick<Pin, 'revision' | 'digest' | 'labels'>> {
  const { channel, name, wanted, restored } = target;
  if (isSameView(pin, wanted) || (await archive.covers(pin.routing, wanted)))
    return { revision: channel.revision, ...wanted };

  // In a rollback, a routing that cannot serve the restored revision goes back to what it served at that time.
  return (restored && publishedPin(restored, name, urlRoutingOf(pin))) ?? pin;
}

/**
 * Normalises a pin, so that equal pins have equal JSON. It fixes the order of the fields, and drops those that only a
 * channel or a cluster's document has. A new field of `Pin` is lost unless it is listed here.
 */
function normalizePin({ routing, legacy, revision, digest, labels = {}, shadow, before }: Pin): Pin {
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

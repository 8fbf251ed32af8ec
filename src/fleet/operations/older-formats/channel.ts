/**
 * Chooses the store format in which a channel is written, and converts the channel to it.
 *
 * - Formats 1 to 3 differ in the channel's own fields: 2 brought pins, and 3 labels. A channel gets the newest of these
 *   that the deployed function is known to read.
 * - From 4 on, the fields are the same, and `bundleFormat` says what the channel's bundles need. A channel gets such a
 *   format only while a bundle needs it.
 */

import { BUNDLE_FORMATS, bundleFormatOf, type Channel, FIRST_FORMAT, type StoredChannel } from '#runtime/bundle';
import { type Archive, unlessLost } from '../bundles/archive.ts';
import type { StoredClusters } from '../documents/clusters.ts';
import { reasonToDeploy, requireDeployed } from '../documents/deployed.ts';
import type { Fleet } from '../fleet.ts';
import { without } from '../without.ts';

/**
 * Chooses the store format in which to write a channel: at least `needed`. `oldestFormat` can lower the result once the
 * pins are known. `found` is the stored channel.
 *
 * With `asksFunction`, it throws `InputError` if the function does not read that format. Without it, as in a rollback,
 * only the store decides.
 */
export async function formatFor(
  fleet: Fleet,
  found: StoredChannel | undefined,
  { clusters }: StoredClusters,
  needed: number,
  asksFunction: boolean,
): Promise<number> {
  // Only a channel of format 4 or later has `bundleFormat`.
  const written = found?.channel.bundleFormat;
  if (written && written >= needed) return written;

  // From 4 on, a format only says that a bundle needs it. Writing it before that would needlessly lock out older
  // commands.
  if (needed >= FIRST_FORMAT.bundleFormatInChannel) {
    if (asksFunction) await requireDeployed(fleet, needed);
    return needed;
  }

  // Format 3 or less will do. Take the newest that the function reads: a stored channel with labels shows that it is 3.
  if (found?.channel.labels) return FIRST_FORMAT.labels;

  // A cluster's document with routings shows that the function reads format 2, which also brought pins.
  const hasRoutings = [...clusters.values()].some(({ routings }) => routings);
  if (!asksFunction) return Math.max(hasRoutings || found?.channel.pins ? FIRST_FORMAT.routings : 1, needed);

  // `--deployed` may be left over from an earlier upgrade, so it counts only for a format that is needed.
  const readsLabels = (await reasonToDeploy({ ...fleet, isDeployed: false }, FIRST_FORMAT.labels)) === undefined;
  if (readsLabels) return FIRST_FORMAT.labels;

  const readsPins = hasRoutings || (await reasonToDeploy(fleet, FIRST_FORMAT.routings)) === undefined;
  const known = readsPins ? FIRST_FORMAT.routings : 1;
  if (needed > known) await requireDeployed(fleet, needed);
  return Math.max(known, needed);
}

/**
 * Lowers a format of 4 or more to the oldest that the channel's bundles need, but not below 3. Such a format only says
 * that a bundle needs it, and lowering it lets a team go back to an older function.
 *
 * The bundle that a pin switches away from does not count: a function that cannot load it switches at once.
 */
export async function oldestFormat(
  archive: Archive,
  format: number,
  { digest, candidate, pins = [] }: Channel,
): Promise<number> {
  if (format < FIRST_FORMAT.bundleFormatInChannel) return format;

  const pinned = pins.flatMap((pin) => [pin.digest, pin.shadow]);
  let oldest: number = FIRST_FORMAT.labels;
  for (const bundleDigest of new Set([digest, candidate?.digest, ...pinned])) {
    if (bundleDigest === undefined) continue;
    const compiled = await unlessLost(archive.policies(bundleDigest));
    // What a lost bundle needs is unknown, so it keeps the format from being lowered.
    oldest = Math.max(oldest, compiled ? bundleFormatOf(compiled) : format);
  }
  return oldest;
}

/**
 * Converts a channel to a store format, by dropping the fields of later formats or by setting `bundleFormat`. A
 * function refuses a channel with a field that it does not know, so a new field must be dropped here for older formats.
 */
export function inFormat(format: number, channel: Channel): Channel {
  if (format >= FIRST_FORMAT.bundleFormatInChannel) {
    const bundleFormat = BUNDLE_FORMATS.find((known) => known === format);
    // With a lower number in its place, a function would accept a channel whose bundle it cannot read.
    if (!bundleFormat) throw new Error(`the bundle format ${format} is missing from BUNDLE_FORMATS`);
    return { ...channel, bundleFormat };
  }
  if (format === FIRST_FORMAT.labels) return channel;

  const { candidate, pins } = channel;
  const rest = without(channel, 'labels', 'relabels', 'rollbacks', 'withdrawn');
  // A canary by `percent` already lists the chosen clusters (publish/intent.ts). Drop `percent`, or a function that
  // reads only format 1 would choose more clusters by itself.
  if (format === 1)
    return {
      ...without(rest, 'author', 'commit', 'pins'),
      ...(candidate && { candidate: without(candidate, 'labels', 'percent') }),
    };

  // Format 2 has pins, but no labels anywhere.
  return {
    ...rest,
    ...(candidate && { candidate: without(candidate, 'labels') }),
    ...(pins && {
      pins: pins.map((pin) => ({
        ...without(pin, 'labels'),
        ...(pin.before && { before: without(pin.before, 'labels') }),
      })),
    }),
  };
}

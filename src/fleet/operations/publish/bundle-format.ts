/** Works out a channel's `bundleFormat`, by which older-readers.ts tells whether a Pod can read the channel's bundles. */

import type { CompiledPolicies } from '#engine/policy';
import { BUNDLE_FORMATS, bundleFormatOf, type Channel } from '#runtime/bundle';
import { type Archive, unlessLost } from '../bundles/archive.ts';

/**
 * Gives a new revision the newest format among the bundles that it serves, if that is one of `BUNDLE_FORMATS`.
 * `compiled` are the policies that it brings, and `current` is the revision before it.
 *
 * The bundle that a pin switches away from does not count: a function that cannot load it switches at once.
 */
export async function withBundleFormat(
  archive: Archive,
  next: Channel,
  compiled: CompiledPolicies,
  current: Channel | undefined,
): Promise<Channel> {
  const atMost = Math.max(bundleFormatOf(compiled), current?.bundleFormat ?? 0);
  if (atMost < BUNDLE_FORMATS[0]) return next;

  const pinned = (next.pins ?? []).flatMap((pin) => [pin.digest, pin.shadow]);
  let newest = 0;
  for (const digest of new Set([next.digest, next.candidate?.digest, ...pinned])) {
    if (digest === undefined) continue;
    const policies = await unlessLost(archive.policies(digest));
    // What a lost bundle needs is unknown, so it keeps the format from being lowered.
    newest = Math.max(newest, policies ? bundleFormatOf(policies) : atMost);
  }
  if (newest < BUNDLE_FORMATS[0]) return next;

  const bundleFormat = BUNDLE_FORMATS.find((known) => known === newest);
  // With a lower number in its place, a function would accept a channel whose bundle it cannot read.
  if (!bundleFormat) throw new Error(`the bundle format ${newest} is missing from BUNDLE_FORMATS`);
  return { ...next, bundleFormat };
}

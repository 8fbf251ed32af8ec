/** What needs attention only because time passes: exceptions end, and clusters get newer than this release. */

import { minuteInUtc } from '#authoring/output/table.ts';
import { minorOf, NEWEST_VERSION } from '#engine/kubernetes';
import { DAY_MS, groupsOf } from '#engine/values';
import type { Channel } from '#runtime/bundle';
import { unlessLost } from '../bundles/archive.ts';
import type { Fleet } from '../fleet.ts';

/** An item of `exceptions` in the JSON of `status` and `sync`, so its fields must keep their names. */
export interface EndingException {
  readonly name: string;
  readonly channel: string;
  readonly owner: string;
  /** RFC 3339. */
  readonly expires: string;
}

/** Long enough for an owner who is on leave for a week. */
const SOON_MS = 14 * DAY_MS;

/**
 * The exceptions of these channels and their canaries that end within two weeks, or have ended. Rejects with
 * `StoreError`.
 */
export async function endingExceptions(
  { archive, now }: Fleet,
  channels: Iterable<readonly [name: string, channel: Channel]>,
): Promise<readonly EndingException[]> {
  const ending = new Map<string, EndingException>();

  for (const [channel, { digest, candidate }] of channels) {
    const enforced = candidate && !candidate.shadow ? [digest, candidate.digest] : [digest];
    const bundles = await Promise.all(enforced.map((bundle) => unlessLost(archive.policies(bundle))));

    for (const { name, owner, expires } of bundles.flatMap((bundle) => bundle?.exceptions ?? []))
      if (Date.parse(expires) - now() < SOON_MS)
        ending.set(`${channel} ${name} ${expires}`, { name, channel, owner, expires });
  }
  return [...ending.values()];
}

/**
 * Formats the ends of exceptions: "node-agent of team-a in stable ends at …". One that several channels have stands
 * once. `now` is in milliseconds since the epoch.
 */
export function describeEndings(exceptions: readonly EndingException[], now: number): readonly string[] {
  return groupsOf(exceptions, ({ name, owner, expires }) => `${name} ${owner} ${expires}`).map((same) => {
    const [{ name, owner, expires }] = same;
    const channels = same.map(({ channel }) => channel).join(', ');
    return `${name} of ${owner} in ${channels} ${Date.parse(expires) > now ? 'ends' : 'ended'} at ${minuteInUtc(expires)}`;
  });
}

/** One warning if a version like `1.38` is newer than all whose rules postern has, or else none. */
export function newerVersionWarnings(kubernetes: string | undefined): readonly string[] {
  const newest = NEWEST_VERSION;
  if (kubernetes === undefined || !(minorOf(kubernetes) > minorOf(newest))) return [];

  return [`Kubernetes ${kubernetes} is newer than this release knows, so it decides as ${newest}: upgrade postern`];
}

/**
 * Detects that the store has lost a revision, as after a restore from a backup.
 *
 * A restored bucket has valid signatures, so a new instance of the function serves its older policies, and all else in
 * the store agrees with them. The sender lives longer than an instance, and remembers the newest revision it has seen.
 *
 * `send-probe.ts` stores the result as `lostRevision` in the sender's report. A restart of the sender forgets it.
 */
import type { Fleet } from '#fleet/operations/for-sender.ts';
import { type Channel, type Cluster, isOlder, readChannel } from '#runtime/bundle';

/**
 * Takes the revision that has answered a probe. Resolves to a newer revision with other policies, which the store once
 * had and has lost, or to `undefined` if there is none.
 */
export type FindLostRevision = (cluster: Cluster, served: number) => Promise<number | undefined>;

/**
 * Creates a finder, which reads the channel only when the served revision has changed, or while one is lost. The finder
 * rejects with `StoreError` or `BundleError`.
 */
export function lostRevisionFinder({ store }: Fleet): FindLostRevision {
  const newestByChannel = new Map<string, Channel>();
  /** The channel and the served revision for which the last check found nothing lost. */
  let lastCleanCheck: string | undefined;

  return async ({ channel: name }, served) => {
    const checkKey = `${name} ${served}`;
    if (checkKey === lastCleanCheck) return undefined;

    const newestSeen = newestByChannel.get(name);
    const present = (await readChannel(store, name))?.channel;
    if (!present) return undefined;

    // An older revision with the same bundle enforces the same policies, so nothing is lost.
    const isLost = newestSeen && isOlder(present, newestSeen) && present.digest !== newestSeen.digest;
    lastCleanCheck = isLost ? undefined : checkKey;
    if (!newestSeen || !isOlder(present, newestSeen)) newestByChannel.set(name, present);
    return isLost ? newestSeen.revision : undefined;
  };
}

/**
 * Keeps the facts of a running instance from going back in time.
 *
 * The store can go back: it is restored from a backup, or somebody puts an older snapshot back. And of two reads that
 * overlap, the older one can end last.
 *
 * `held-states.ts` passes each result of `read-facts.ts` through this before it goes into a cluster's state.
 * `read-facts.ts` does not download a `refused` snapshot again, so a refusal is not reconsidered as time passes.
 */
import { timeSince } from '#engine/values';
import type { KeptSource } from '../decider/fact-sources.ts';
import type { FactsState } from './state.ts';

/**
 * The margin before a source counts as further behind, or the clock as set back. Snapshots between two confirmations
 * are dated a millisecond apart, so their time can be a little after the confirmation.
 */
const TOLERANCE_MS = 1_000;

/**
 * Chooses between the facts that an instance `held` and those that it has just `read`.
 *
 * A snapshot that is dated before the held one is not used, and is noted as `refused`. A later one is used, but for
 * each source in which it is further behind, the earlier snapshot is `kept`. `now` is in milliseconds since the epoch.
 *
 * For example, the held snapshot is of 12:00. The new one is of 12:01, but says that its namespaces were last confirmed
 * at 11:50. Reviews then take the namespaces from the held snapshot, and all else from the new one.
 */
export function newerFacts(held: FactsState | undefined, read: FactsState, now: number): FactsState {
  const { id, time, etag = '', maxAgeSeconds } = read;

  // A read that has failed brings the facts that it began with. Another one may have succeeded since.
  if (read.failedAt !== undefined && held && held.seenInStoreAt !== read.seenInStoreAt) return held;

  // Nothing can be compared without both times, and any snapshot may replace that of the reserve. A failed read brings
  // the earlier facts with their time, unless the new snapshot is too large.
  if (read === held || time === undefined) return read;
  if (held?.time === undefined || held.isFromReserve) return { ...read, readAt: now };

  // Of two overlapping reads, the one that began later (`seenInStoreAt`) wins. A start in the future counts as
  // infinitely long ago.
  const sinceRead = ({ seenInStoreAt = now }: FactsState): number => timeSince(seenInStoreAt, now);
  const isOvertaken = id !== held.id && sinceRead(read) > sinceRead(held);
  if (isOvertaken) return held;

  // The clock was set back since the held facts came, so their time cannot be compared with that of a later snapshot.
  const { readAt = now } = held;
  if (held.hasWrongTime || readAt > now + TOLERANCE_MS) {
    if (id !== held.id) return { ...read, readAt: now };
    const { refused: _, ...withoutRefusal } = read;
    return { ...withoutRefusal, readAt: Math.min(readAt, now), hasWrongTime: true };
  }

  // The same snapshot again: keep when it first came, and the earlier sources that are kept with it.
  if (id === held.id) return { ...read, readAt, ...(held.kept && { kept: held.kept }) };

  // Refuse an earlier snapshot. The held one counts as no later than its first read, so that a writer whose clock is
  // ahead does not lock the next one out.
  const heldTime = Math.min(held.time, readAt);
  if (time < heldTime) {
    return { ...held, ...(maxAgeSeconds !== undefined && { maxAgeSeconds }), refused: { etag, time } };
  }

  // Take the later snapshot, but keep the held state of each source that was confirmed more recently there.
  const kept = [...(read.behind ?? [])].flatMap(([name, confirmedAt]) => {
    const source = heldSource(held, name, heldTime);
    return source.confirmedAt > confirmedAt + TOLERANCE_MS ? [source] : [];
  });
  return { ...read, readAt: now, kept };
}

/**
 * Returns which snapshot has the held state of a source, and when that was confirmed. `time` dates the held snapshot.
 */
function heldSource({ id = '', baseId, kept, behind }: FactsState, name: string, time: number): KeptSource {
  const inHeldSnapshot = {
    name,
    id,
    ...(baseId && { baseId }),
    confirmedAt: Math.min(time, behind?.get(name) ?? time),
  };
  return kept?.find((source) => source.name === name) ?? inHeldSnapshot;
}

/**
 * Tells whether a source of a snapshot is old, and words the messages about that. What an old source may still decide
 * is up to `snapshot-decision.ts`.
 *
 * A source is one list of facts, such as the namespaces or one kind of param (`facts/sources.ts`). It is confirmed when
 * the cluster's sender has proved that its copy matches the API server. A source is in one of three states:
 *
 * - Current: it was confirmed at the snapshot's time.
 * - Lagging: it was confirmed earlier, but within `maxAgeSeconds`. It answers, with a warning.
 * - Old: the sender cannot list it, or it was confirmed longer ago than that. Its objects are its "last state".
 */

import type { Facts, Needs } from '#engine/policy';
import { ageInUnit } from '#engine/values';
import { FactError, paramSource, REFUSED_SNAPSHOT, type Snapshot, stateOfSource } from '#runtime/facts';
import type { FactsReference } from './fact-sources.ts';

export interface OldSource {
  readonly name: string;
  /** The time since the API server last confirmed it. */
  readonly ageMs: number;
  /** Why its list fails. Absent if the whole snapshot is older than `maxAgeSeconds`, as when the sender is away. */
  readonly failure: string | undefined;
  /** True if only this source's list fails, and the sender still renews the others. */
  readonly failsAlone: boolean;
}

/** The error for a source that `failsAlone`. A probe reports it as `old`, since the other facts are current. */
export class OldSourceError extends FactError {}

/**
 * Describes a source that is old: its list fails, or it was last confirmed more than `maxAgeSeconds` ago. Returns
 * `undefined` for a source that is current. `now` is in milliseconds since the epoch.
 */
export function oldSource(
  { time: dated = 0, sender }: Snapshot,
  name: string,
  { maxAgeSeconds, readAt = dated }: FactsReference,
  now: number,
): OldSource | undefined {
  // A snapshot is at least as old as its first read, whatever its writer's clock says.
  const time = Math.min(dated, readAt);
  const isBeyondLimit = (since: number): boolean => maxAgeSeconds !== undefined && now - since > maxAgeSeconds * 1000;

  // A source can have several lists. If its state has no `confirmedAt`, one of them is missing from the snapshot, and
  // those that are there are current.
  const state = stateOfSource(sender, name);
  const behind = state?.confirmedAt === undefined ? undefined : state;
  const confirmedAt = behind ? Date.parse(behind.confirmedAt ?? '') : time;

  // If the whole snapshot is too old, so is its note of a failure, which is then ignored.
  const failure = isBeyondLimit(time) ? undefined : (behind?.failure ?? sender?.failure);

  const isOld = failure !== undefined || isBeyondLimit(confirmedAt);
  const failsAlone = failure !== undefined && sender?.failure === undefined;
  return isOld ? { name, ageMs: now - confirmedAt, failure, failsAlone } : undefined;
}

/** If a read this recent found no newer snapshot in the store, old facts are due to the sender, not the store. */
const RECENT_READ_MS = 30_000;

/** Words the remark for a request that an old source has decided. `now` is in milliseconds since the epoch. */
export function oldSourceText({ name, ageMs, failure }: OldSource, reference: FactsReference, now: number): string {
  const text = `decided by the last state of the source "${name}", which is ${ageText(ageMs)} old`;
  if (failure !== undefined) return `${text}, because it cannot be listed: ${failure}`;

  // The store may have a newer snapshot. `steps/late-facts.ts` then adds why this instance lacks it.
  const { seenInStoreAt = now, refused } = reference;
  if (refused || now - seenInStoreAt > RECENT_READ_MS) return text;
  return `${text}, because the cluster's sender has not renewed it`;
}

/**
 * Words the remark for a source that is not old yet, but which its snapshot says is behind the others: its watch lags,
 * or it is being listed again. `undefined` if the snapshot does not say so.
 */
export function lagText({ sender }: Snapshot, name: string, now: number): string | undefined {
  const confirmedAt = stateOfSource(sender, name)?.confirmedAt;
  if (confirmedAt === undefined) return undefined;

  const age = ageText(now - Date.parse(confirmedAt));
  return `the source "${name}" may be out of date by up to ${age}, because the cluster's sender has not caught up with the API server`;
}

/** Says why an instance refuses a snapshot, for the log and for probes. `time` is in milliseconds since the epoch. */
export function refusalText(time: number): string {
  return `${REFUSED_SNAPSHOT}, because its date ${new Date(time).toISOString()} is before that of the one in use`;
}

/**
 * Builds the `stale` error for a request that an old source must not decide.
 *
 * Keep the source's name in double quotes. A probe reports this text, and commands of any release find the source in it
 * by them (`fleet/operations/state/source-problems.ts`).
 */
export function oldSourceError({ name, failure, failsAlone }: OldSource, maxAgeSeconds: number | undefined): FactError {
  const cause =
    failure === undefined
      ? `the cluster's facts are older than the ${maxAgeSeconds} seconds allowed`
      : `the cluster's sender cannot renew its facts: ${failure}`;
  const message = `${cause} (source "${name}")`;
  return failsAlone ? new OldSourceError('stale', message) : new FactError('stale', message);
}

/** Adds a `doubt` to each param that an old source lacks, to tell the engine that it may have been created since. */
export function withOldAbsences(facts: Facts, needs: Needs, oldOf: (source: string) => OldSource | undefined): Facts {
  const params = new Map(facts.params);
  for (const need of needs.params) {
    const fact = params.get(need.key);
    const old = oldOf(paramSource(need));

    // An `error` can be out of date too: the cluster may serve that kind by now.
    const isMissing = fact?.kind === 'absent' || fact?.kind === 'error';
    if (!old || !isMissing) continue;

    const doubt = `its param is not in the last state of the source "${old.name}", which is ${ageText(old.ageMs)} old`;
    params.set(need.key, { ...fact, doubt });
  }
  return { ...facts, params };
}

/** Formats a duration for a message: `90 seconds`, `5 minutes` or `3 hours`. */
export function ageText(ms: number): string {
  const { count, unit } = ageInUnit(ms);
  return `${Math.round(count)} ${unit.name}s`;
}

/**
 * Merges the lists that a writer has read with the stored snapshot, so that facts never go back in time.
 *
 * There is one rule: **a writer replaces a stored list only with what the API server has confirmed since the writer
 * found that list in the store.** Whatever it cannot confirm, it copies from the store. That copy is the "last state".
 *
 * For example, a sender's copy of the namespaces was confirmed at 12:00:00. At 12:00:05 the sender finds a snapshot
 * that `postern sync` has stored, which may have newer namespaces. The sender repeats the stored namespaces until the
 * API server has confirmed its own copy for 12:00:05 or later.
 *
 * The rule compares only times of one machine, and no `resourceVersion`. So it holds for clocks that differ, and for a
 * cluster that was rebuilt.
 */
import { hasCode } from '#cluster-client';
import { once } from '#engine/values';
import { type FactsScope, holdsScope, type Snapshot } from '#runtime/facts';
import { MAX_SKEW_MS } from '#runtime/serve';
import type { Content } from './contents.ts';
import { type LastState, lastStateOf, scopeOfSubject } from './last-state.ts';
import type { Part } from './lists.ts';
import { mayBeAbsent } from './named-namespaces.ts';
import type { StoredHead } from './stored.ts';
import { isOfSecrets } from './table.ts';

export interface MergeInput {
  /** What all routings of the cluster need. */
  readonly scope: FactsScope;
  /** What the newest routing needs. An export removes the rights to the other lists, so those may be forbidden. */
  readonly newest: FactsScope;
  /** Reads the stored snapshot. Resolves to `undefined` if there is none that can be used. */
  readonly stored: () => Promise<Snapshot | undefined>;
}

/** What this writer knows of the last snapshot that another one stored. Times are milliseconds since the epoch. */
export interface Predecessor {
  /** When this writer first saw that snapshot. A list must be confirmed at this time or later to replace it. */
  readonly foundAt: number;
  /** True if that snapshot was stored while this writer was running, and is still in the store. */
  readonly isRival: boolean;
  /** The latest `time` of any snapshot, also if the store was restored since. */
  readonly latestTime: number;
}

export interface Merger {
  /** Notes which snapshot the store has now. Call it before reading the lists, which must be confirmed since then. */
  onFound(head: StoredHead, now: number): Predecessor;
  /** Chooses for each part between the `listed` table and its last state. Rejects if `input.stored` does. */
  merge(listed: readonly Content[], input: MergeInput): Promise<readonly Content[]>;
  /**
   * Notes that the result of `merge` was stored as `head`. Do not call it if the write lost against another writer:
   * that result was merged with a snapshot which has been replaced.
   */
  onStored(head: StoredHead, merged: readonly Content[]): void;
}

/** Creates the merger of one writer. It remembers what that writer has found and stored in earlier turns. */
export function createMerger(): Merger {
  /** The snapshot that this writer last found or stored. */
  let known: StoredHead | undefined;
  let foundAt = 0;
  let isRival = false;
  /**
   * What this writer last stored for each part. A mirror keeps its `Part` objects from turn to turn, so the stored
   * snapshot is read only once for a list that keeps failing.
   */
  let lastStates = new WeakMap<Part, LastState | undefined>();
  /**
   * When each part was last confirmed, to recognize a table that is older. Once a namespace is confirmed to be gone,
   * its list counts as empty, but the failing mirror still has the old objects. They must not come back.
   */
  const confirmations = new WeakMap<Part, number>();

  /**
   * Returns the state to store for a part: this writer's own if it was confirmed since `foundAt`, or else the last
   * state. If the store has no usable snapshot, an unconfirmed own state will do. `undefined` if nothing is known.
   */
  const stateOf = async (content: Content, { scope, stored }: MergeInput): Promise<LastState | undefined> => {
    const { part, error, ...own } = content;
    const isOutdated = error !== undefined && own.confirmedAt < (confirmations.get(part) ?? 0);
    const usable = own.table && !isOutdated ? own : undefined;
    if (usable) confirmations.set(part, own.confirmedAt);

    if (usable && own.confirmedAt >= foundAt) return usable;
    if (lastStates.has(part)) return lastStates.get(part);

    const snapshot = await stored();
    return snapshot ? lastStateOf(content, scope, snapshot) : usable;
  };

  return {
    onFound(head, now) {
      // This is the first turn, or somebody else has changed the stored snapshot.
      if (!known || head.etag !== known.etag) {
        const knownTime = known && known.time < now + MAX_SKEW_MS ? known.time : 0;
        const time = head.time || 0;

        // A large step back in time means that the store was restored from a backup. This writer then knows more than
        // the store does, and keeps its last states. A smaller step can come from another writer's clock.
        const isRestored = time < knownTime - MAX_SKEW_MS;
        if (!isRestored) lastStates = new WeakMap();

        isRival = known !== undefined && !isRestored;
        known = { ...head, time: Math.max(time, knownTime) };
        foundAt = now;
      }

      // If the clock was set back, `foundAt` would lie in the future, and no confirmation could reach it.
      foundAt = Math.min(foundAt, now);
      return { foundAt, isRival, latestTime: known.time };
    },

    async merge(listed, input) {
      const readingOnce = { ...input, stored: once(input.stored) };
      const merged = listed.map(async (content): Promise<Content> => {
        const { part, error, confirmedAt } = content;
        const isForbidden = hasCode(error, 'forbidden');

        // A forbidden list that only older routings need gets no last state: its right was removed on purpose.
        const state = isForbidden && !isNeededBy(input.newest, part) ? undefined : await stateOf(content, readingOnce);

        const kept = isForbidden && mayHaveLostNamespace(part, state) ? undefined : state;
        return { part, error, confirmedAt, ...kept };
      });
      return withOnlySealedSecrets(await Promise.all(merged));
    },

    onStored(head, merged) {
      [known, isRival] = [head, false];
      for (const { part, error: _, ...state } of merged) lastStates.set(part, state.table && state);
    },
  };
}

/** Whether a scope asks for the part's objects. Its narrowing, which says what is kept of them, is ignored. */
export function isNeededBy({ narrowing: _, ...scope }: FactsScope, { subject }: Part): boolean {
  return holdsScope(scope, scopeOfSubject(subject, scope));
}

/**
 * Whether a forbidden list may be empty only because its namespace was deleted. It must then count as unread.
 *
 * Deleting a namespace also deletes its objects and the sender's Role. If the namespace is created again, the list is
 * forbidden, and "no objects" is true only of the namespace that is gone.
 */
function mayHaveLostNamespace({ subject }: Part, state: LastState | undefined): boolean {
  const entry = subject.kind === 'params' ? subject.param : subject.kind === 'lookup' ? subject.lookup : undefined;
  return mayBeAbsent(entry?.namespace) && state?.table?.bytes === 0 && state.table.leftOut.size === 0;
}

/**
 * Drops the table of each list of Secrets that the copied sealed text does not cover, so that it counts as unread.
 *
 * All Secrets are sealed as one text, which a sender cannot open. While that text is copied from the store, no other
 * Secret can be added to it. If nothing is copied, the contents stay as they are.
 */
function withOnlySealedSecrets(contents: readonly Content[]): readonly Content[] {
  const scope = contents.find(({ sealed }) => sealed)?.sealed?.scope;
  const isUnread = ({ part }: Content): boolean => scope !== undefined && isOfSecrets(part) && !isNeededBy(scope, part);
  return contents.map((content) => (isUnread(content) ? { ...content, table: undefined } : content));
}

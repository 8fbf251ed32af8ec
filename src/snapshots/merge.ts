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
 *
 * The choice is made for each "part": one entry of the scope (`lists.ts`). A part that ends without a table is
 * "unread": the snapshot leaves it out of its scope, so a binding that needs it is undecided.
 */
import { hasCode } from '#cluster-client';
import { once } from '#engine/values';
import { type FactsScope, holdsScope, type Snapshot } from '#runtime/facts';
import type { Content } from './contents.ts';
import { type LastState, lastStateOf, scopeOfSubject } from './last-state.ts';
import type { ListPart } from './lists.ts';
import { mayLackNamespace } from './named-namespaces.ts';
import { afterFinding, afterStoring, changeOfStore, NO_PREDECESSOR, type Predecessor } from './predecessor.ts';
import type { StoredHead } from './stored.ts';
import { isOfSecrets } from './table.ts';

export interface MergeInput {
  /** What all routings of the cluster need. */
  readonly scope: FactsScope;
  /**
   * What the newest routing needs. An export removes the sender's rights to the lists that only older routings need, so
   * those may be forbidden.
   */
  readonly newest: FactsScope;
  /** Reads the stored snapshot. Resolves to `undefined` if there is none that can be used. */
  readonly stored: () => Promise<Snapshot | undefined>;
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

/**
 * What a writer remembers of each part. A mirror keeps its `ListPart` objects from turn to turn, so they are the keys.
 */
interface MergeMemory {
  /** What this writer last stored. With it, the stored snapshot is read only once for a list that keeps failing. */
  lastStates: WeakMap<ListPart, LastState | undefined>;
  /** The `confirmedAt` of the last table that this writer could use. */
  readonly confirmations: WeakMap<ListPart, number>;
}

/** All that the choice for a part depends on. */
interface MergeContext extends MergeInput, Pick<Predecessor, 'foundAt'> {
  readonly memory: MergeMemory;
}

/** Creates the merger of one writer. It remembers what that writer has found and stored in earlier turns. */
export function createSnapshotMerger(): Merger {
  const memory: MergeMemory = { lastStates: new WeakMap(), confirmations: new WeakMap() };
  let predecessor = NO_PREDECESSOR;

  return {
    onFound(head, now) {
      // After a restore from a backup, this writer knows more than the store does, so it keeps its last states.
      const change = changeOfStore(predecessor, head, now);
      if (change === 'replaced') memory.lastStates = new WeakMap();

      predecessor = afterFinding(predecessor, change, head, now);
      return predecessor;
    },

    async merge(listed, input) {
      const turn = { ...input, stored: once(input.stored), foundAt: predecessor.foundAt, memory };
      const merged = await Promise.all(listed.map((content) => mergeContent(content, turn)));
      return withOnlySealedSecrets(merged);
    },

    onStored(head, merged) {
      predecessor = afterStoring(predecessor, head);
      for (const { part, error: _, ...state } of merged) memory.lastStates.set(part, state.table && state);
    },
  };
}

/** Returns what to store for one part. Without a table, the part counts as unread. */
async function mergeContent(content: Content, turn: MergeContext): Promise<Content> {
  const { part, error, confirmedAt } = content;
  const unread = { part, error, confirmedAt };
  const isForbidden = hasCode(error, 'forbidden');

  // A forbidden list that only older routings need gets no last state: its right was removed on purpose.
  if (isForbidden && !isNeededBy(turn.newest, part)) return unread;

  const state = await chooseState(content, turn);
  if (isForbidden && mayHaveLostNamespace(part, state)) return unread;

  return { ...unread, ...state };
}

/** Applies the rule at the top of this file to one part. Returns `undefined` if nothing is known of it. */
async function chooseState(content: Content, turn: MergeContext): Promise<LastState | undefined> {
  const { memory, foundAt, scope } = turn;

  // The writer's own table wins if it was confirmed since the writer found the stored snapshot.
  const listedState = takeListedState(content, memory);
  if (listedState && listedState.confirmedAt >= foundAt) return listedState;

  // Otherwise the last state stays. The writer remembers it, unless somebody else has stored a snapshot since.
  if (memory.lastStates.has(content.part)) return memory.lastStates.get(content.part);
  const snapshot = await turn.stored();
  if (snapshot) return lastStateOf(content, scope, snapshot);

  // The store has no usable snapshot, so an unconfirmed table replaces nothing.
  return listedState;
}

/**
 * Returns the state that this writer has read itself, and notes when it was confirmed. Returns `undefined` if there is
 * no table, or if the list fails and its table is older than the last one that was noted.
 *
 * For example, once a namespace is confirmed to be gone, its list counts as empty. But the failing mirror still has the
 * old objects, and they must not come back.
 */
function takeListedState(
  { part, error, ...listedState }: Content,
  { confirmations }: MergeMemory,
): LastState | undefined {
  const isOutdated = error !== undefined && listedState.confirmedAt < (confirmations.get(part) ?? 0);
  if (!listedState.table || isOutdated) return undefined;

  confirmations.set(part, listedState.confirmedAt);
  return listedState;
}

/** Whether a scope asks for the part's objects. Its narrowing, which says what is kept of them, is ignored. */
export function isNeededBy({ narrowing: _, ...scope }: FactsScope, { subject }: ListPart): boolean {
  return holdsScope(scope, scopeOfSubject(subject, scope));
}

/**
 * Whether a forbidden list may be empty only because its namespace was deleted. It must then count as unread.
 *
 * Deleting a namespace also deletes its objects and the sender's Role. If the namespace is created again, the list is
 * forbidden, and "no objects" is true only of the namespace that is gone.
 */
function mayHaveLostNamespace({ subject }: ListPart, state: LastState | undefined): boolean {
  const isEmpty = state?.table?.bytes === 0 && state.table.leftOut.size === 0;
  if (subject.kind === 'params') return isEmpty && mayLackNamespace(subject.param.namespace);
  if (subject.kind === 'lookup') return isEmpty && mayLackNamespace(subject.lookup.namespace);
  return false;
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

/**
 * Holds the state in use of each cluster, and decides whether one that was just read replaces it.
 *
 * Each new state goes through `keep`: the result of a check, which reads all of a cluster's documents (`checks.ts`),
 * and that of a partial refresh (`refresh.ts`, `prefetch.ts`). Those overlap and end in any order, so `keep` is what
 * stops a slow read from bringing back an older token, revision or snapshot.
 */
import { refusalText } from '../decider/old-facts.ts';
import type { Cache } from './cache.ts';
import { newerFacts } from './newer-facts.ts';
import { type ClusterState, type FactsState, objectIdsOf } from './state.ts';
import { isMoreRecent } from './state-age.ts';

interface HeldStatesOptions {
  /** Milliseconds since the epoch. */
  readonly now: () => number;
  /** Called once for each snapshot of the store that this instance does not take. */
  readonly onRefusal?: (cluster: string, message: string) => void;
}

export interface HeldStates {
  /** The states of the clusters that have a document, by name. Each later `keep` changes this same map. */
  readonly known: ReadonlyMap<string, ClusterState>;
  /** Returns the state in use, also for a name that turned out to have no document. */
  peek(name: string): ClusterState | undefined;
  /** Whether no state was kept yet, not even for a name without a document. */
  isEmpty(): boolean;
  /**
   * Takes a state that was read into use, unless the held one is newer, and returns the one now in use. The facts never
   * go back (see `newerFacts`), except with `isEvicted`, when the held snapshot was evicted from memory.
   */
  keep(name: string, read: ClusterState, isEvicted?: boolean): ClusterState;
}

/** The most names without a document that are remembered. The oldest is forgotten first. */
const MAX_UNKNOWN = 10_000;

/**
 * Creates an empty set of states. Whenever it keeps one, it lets `cache` free the bundles and snapshots that no state
 * names any more.
 *
 * It relies on `readClusterState` never taking the document from a state that has one: a name moves from `unknown` to
 * `known`, and never back. A cluster that was removed still has a document, which says so.
 */
export function createHeldStates(cache: Cache, options: HeldStatesOptions): HeldStates {
  const { now } = options;
  const known = new Map<string, ClusterState>();
  /** The names without a document, in the order in which they were last kept. */
  const unknown = new Map<string, ClusterState>();

  const peek: HeldStates['peek'] = (name) => known.get(name) ?? unknown.get(name);

  const keep: HeldStates['keep'] = (name, read, isEvicted = false) => {
    const held = peek(name);
    // INVARIANT: checks of one cluster may overlap; the one that began last has the newest state.
    if (held && (isMoreRecent(held.checkedAt, read.checkedAt, now()) || hasOlderDocument(read, held, now())))
      return hasMissingFacts(read, held) ? keep(name, { ...held, facts: read.facts }) : held;

    const facts = read.facts && newerFacts(isEvicted ? undefined : held?.facts, read.facts, now());
    const state = facts ? { ...read, facts } : read;
    if (facts?.refused && facts.refused.etag !== held?.facts?.refused?.etag)
      options.onRefusal?.(name, refusalText(facts.refused.time));

    // Deleting first also moves a name that stays unknown to the end of the order.
    unknown.delete(name);
    if (state.document) {
      known.set(name, state);
    } else {
      unknown.set(name, state);
      for (const oldest of unknown.keys()) if (unknown.size > MAX_UNKNOWN) unknown.delete(oldest);
    }

    // Running reviews may still need what the old state named. `touch` keeps that for a while, and `evict` frees what
    // was given up earlier.
    for (const id of objectIdsOf(held)) if (!objectIdsOf(state).includes(id)) cache.touch(id);
    cache.evict(() => [...known.values()].flatMap(objectIdsOf));
    return state;
  };

  return { known, peek, keep, isEmpty: () => known.size + unknown.size === 0 };
}

/**
 * Whether `held` has another document than `state`, and has read it later. `checkedAt` cannot tell: a failed check has
 * none of its own, but it can have read a document with other tokens.
 */
function hasOlderDocument(state: ClusterState, held: ClusterState, now: number): boolean {
  return state.document?.etag !== held.document?.etag && isMoreRecent(held.documentReadAt, state.documentReadAt, now);
}

/** Whether `state` has read the snapshot of the same document, after the later check of `held` has failed to. */
function hasMissingFacts(state: ClusterState, held: ClusterState): state is ClusterState & { facts: FactsState } {
  const seenAt = ({ facts }: ClusterState): number => facts?.seenInStoreAt ?? 0;
  return (
    held.facts?.failedAt !== undefined && seenAt(state) > seenAt(held) && state.document?.etag === held.document?.etag
  );
}

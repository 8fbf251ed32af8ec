/**
 * Keeps the state of each cluster: its document, its channel, and the bundle and facts in use. A "check" reads them
 * from the store again.
 *
 * **Freshness.** A state that was checked more than `refreshSeconds` ago is checked again before a request is answered
 * from it, so an instance that was idle or frozen never answers from an old one. From half that age on, the check runs
 * after a response where the platform can do that, so busy instances do not wait.
 *
 * **Failures.** A check that fails is recorded. The last good state stays in use, and the pauses between checks grow.
 *
 * **The head** of the store (`bundle/head.ts`) changes before any document does. While it stays the same, one read of
 * it stands for the documents of all clusters.
 *
 * Only plain values are kept between requests: on Workers, a request must not wait for a promise of another one.
 */

import { timeSince } from '#engine/values';
import { abortable, type BundleStore, type Channel } from '#runtime/bundle';
import { after, withDeadline } from '../deadline.ts';
import type { Decider } from '../decide/decider.ts';
import { refusalText } from '../decide/old-facts.ts';
import { createCache } from './cache.ts';
import { createHeadWatch, followsHead } from './head-watch.ts';
import { createLookups } from './lookups.ts';
import { newerFacts } from './newer-facts.ts';
import { patienceFor } from './patience.ts';
import { type ReadContext, readClusterState } from './read-cluster.ts';
import { createRefresh, type Refresh } from './refresh.ts';
import { LONGEST_WAIT_MS, reserveWaitMs } from './reserve-wait.ts';
import { createRoutingUse } from './routing-use.ts';
import { CHECK_TIMEOUT_MS, type LoadInTurn, polledLoads, sharedLoads } from './shared-load.ts';
import {
  type ClusterState,
  clusterOf,
  freshAt,
  heldBy,
  isFailing,
  mainServing,
  type RoutingId,
  type Stored,
} from './state.ts';

export interface ClustersOptions {
  readonly store: BundleStore;
  readonly decider: Decider;
  readonly now: () => number;
  readonly sleep: (milliseconds: number) => Promise<unknown>;
  readonly refreshSeconds: number;
  /** Whether requests may wait for the check of another one. Never on Workers. */
  readonly shareReads: boolean;
  /** The clusters that the server's own settings name. They are exempt from the rate limit for unknown names. */
  readonly expected: readonly string[];
  readonly maxSnapshotReads?: number | undefined;
  readonly onCheck: (event: CheckEvent) => void;
  /** Called once for each snapshot of the store that this instance does not take. */
  readonly onRefusal?: (cluster: string, message: string) => void;
}

export interface CheckEvent {
  readonly cluster: string;
  readonly result: 'changed' | 'unchanged' | 'failed';
  readonly message?: string;
}

export interface Clusters extends Pick<Refresh, 'recentFacts'> {
  /** What is held now, without a check. */
  peek(name: string): ClusterState | undefined;
  /**
   * Returns the state to answer from, and first checks the store if it is older than `refreshSeconds`. With
   * `ageSeconds`, its documents must have been read within that time instead.
   *
   * If the store fails or is slow, this returns the last good state. Without one, it returns a state with the
   * `failure`, or rejects if the check does not end within `budgetMs`.
   */
  current(name: string, budgetMs: number, ageSeconds?: number): Promise<ClusterState>;
  /**
   * Returns the state with `routing` loaded, unless that is unknown or cannot be loaded. It can read the store, so call
   * it only after the caller's token was verified.
   */
  through(name: string, routing: RoutingId, budgetMs: number): Promise<ClusterState>;
  /** Whether a check now would spare later requests the wait. */
  isDueSoon(name: string): boolean;
  /** Checks the store. Never rejects. */
  check(name: string): Promise<ClusterState>;
  /** The clusters that have a document, with their states. */
  known(): readonly (readonly [string, ClusterState])[];
}

interface RunningCheck {
  readonly since: number;
  readonly deadline: number | undefined;
  /** A review has begun it, and has limited its reads. */
  readonly hasLimits: boolean;
  /** Only where requests may share it. */
  readonly done?: Promise<ClusterState>;
}

/** What ends a check early, besides its signal. */
interface CheckLimits extends Partial<Pick<ReadContext, 'deadline' | 'documentsSignal' | 'snapshotSignal'>> {
  /** Whether the head has confirmed the state meanwhile. Nobody waits for the check then, so its failure is ignored. */
  readonly isSuperseded?: () => boolean;
}

/** If the head of the store has not come within this time, the documents are read in parallel with it. */
const HEDGE_MS = 100;
/** A check whose last read is cut off still has a result, such as a new bundle. It needs a moment to return that. */
const WIND_UP_MS = 20;

/** The most names without a document that are remembered. The oldest is forgotten first. */
const MAX_UNKNOWN = 10_000;
/** If more than this many recent routings of a cluster are not loaded, a new unlisted one waits for the next check. */
const MAX_MISSES = 4;
/** An unknown token or routing makes the function look at the store again, but not more often than this. */
export const RECHECK_SECONDS = 1;

/** The clusters of a store. */
export function createClusters(options: ClustersOptions): Clusters {
  const { store, decider, now, refreshSeconds, shareReads, expected, onCheck } = options;
  const states = new Map<string, ClusterState>();
  const unknown = new Map<string, ClusterState>();
  const checking = new Map<string, RunningCheck>();
  const refreshMs = refreshSeconds * 1000;
  const loadOnce = sharedLoads(shareReads);
  const loadInTurn: LoadInTurn = shareReads ? async (_, __, load) => void (await load()) : polledLoads(options.sleep);
  const lookups = createLookups(store, now, refreshMs, loadOnce);
  const cache = createCache(store, decider, now, loadOnce);
  const use = createRoutingUse(now);
  const channels = new Map<string, Stored<Channel>>();
  const head = createHeadWatch(store, now, loadOnce);

  const peek = (name: string): ClusterState | undefined => states.get(name) ?? unknown.get(name);

  /** Milliseconds since the last complete check began; infinite if there was none. */
  const ageOf = (state: ClusterState | undefined): number =>
    timeSince(state?.checkedAt ?? Number.NEGATIVE_INFINITY, now());

  /** Milliseconds since the state was last known to be current. Unlike `ageOf`, a confirmation by the head counts. */
  const stalenessOf = (state: ClusterState): number => timeSince(freshAt(state) ?? Number.NEGATIVE_INFINITY, now());

  /** Whether a failing state is in its backoff: 1, 2, 4, … seconds after each failure, `refreshSeconds` at most. */
  const isPausing = (state: ClusterState): boolean =>
    isFailing(state) &&
    timeSince(state.failure.at, now()) < 1000 * Math.min(refreshSeconds, 2 ** (state.failure.count - 1));

  /**
   * Whether `held` has another document than `state`, and has read it later. `ageOf` cannot tell: a failed check has no
   * `checkedAt` of its own, but it can have read a document with other tokens.
   */
  const isBehind = (state: ClusterState, held: ClusterState): boolean =>
    state.document?.etag !== held.document?.etag &&
    timeSince(held.documentReadAt ?? 0, now()) < timeSince(state.documentReadAt ?? 0, now());

  /**
   * Takes a state that was read into use, unless the held one is newer, and returns the one now in use. The facts never
   * go back (see `newerFacts`), except with `isEvicted`, when the held snapshot is no longer in memory.
   */
  const keep = (name: string, read: ClusterState, isEvicted = false): ClusterState => {
    const held = peek(name);
    // INVARIANT: checks of one cluster may overlap; the one that began last has the newest state.
    if (held && (ageOf(held) < ageOf(read) || isBehind(read, held))) return held;

    const facts = read.facts && newerFacts(isEvicted ? undefined : held?.facts, read.facts, now());
    const state = facts && facts !== read.facts ? { ...read, facts } : read;
    if (facts?.refused && facts.refused.etag !== held?.facts?.refused?.etag)
      options.onRefusal?.(name, refusalText(facts.refused.time));

    if (state.document) {
      unknown.delete(name);
      states.set(name, state);
    } else {
      unknown.delete(name);
      unknown.set(name, state);
      for (const oldest of unknown.keys()) if (unknown.size > MAX_UNKNOWN) unknown.delete(oldest);
    }

    // Free the bundles and snapshots that no cluster holds any more.
    for (const id of heldBy(held)) if (!heldBy(state).includes(id)) cache.touch(id);
    cache.evict(() => [...states.values()].flatMap(heldBy));
    return state;
  };

  const onConfirmed = (cluster: string): void => onCheck({ cluster, result: 'unchanged' });
  const { confirm, recentFacts } = createRefresh({
    store,
    cache,
    head,
    now,
    refreshMs,
    states,
    loadOnce,
    loadInTurn,
    peek,
    keep,
    onConfirmed,
    maxReads: options.maxSnapshotReads,
  });

  /** Runs one check, keeps its result, and reports it to `onCheck`. */
  const run = async (name: string, signal: AbortSignal, limits: CheckLimits): Promise<ClusterState> => {
    const { isSuperseded, deadline, ...signals } = limits;
    const before = peek(name);
    // A local copy may read only its own channel, so it does not guess one.
    const isFirst = states.size + unknown.size === 0 && store.cluster === undefined;
    const reading = {
      store,
      cache,
      now,
      refreshMs,
      channels,
      routings: use.recent(name),
      isFirst,
      deadline,
      ...signals,
    };
    const watching = followsHead(before) && head.refresh(refreshMs / 2, signals.documentsSignal ?? signal);
    const read = await readClusterState(reading, name, before, signal);
    if (isSuperseded?.() && isFailing(read)) return peek(name) ?? read;

    const after = keep(name, read);
    await watching;
    if (after.document && !before?.document) lookups.refund();
    // Report only clusters that exist or are expected: anybody can make up names.
    if (after.document || before?.document || expected.includes(name)) onCheck(eventOf(name, before, after));
    return after;
  };

  /**
   * Whether a check is under way. One that is older than `CHECK_TIMEOUT_MS` does not count, because it will never end:
   * on Workers it is gone with the request that began it.
   */
  const isChecking = (name: string): boolean =>
    timeSince(checking.get(name)?.since ?? Number.NEGATIVE_INFINITY, now()) < CHECK_TIMEOUT_MS;

  /**
   * Whether the running check began without a review, as at an instance's start, and would use the reserve too late.
   */
  const isTooPatient = (name: string, deadline: number | undefined): boolean => {
    const running = checking.get(name);
    if (!running || running.deadline !== undefined || deadline === undefined || mainServing(peek(name))) return false;
    return running.since + LONGEST_WAIT_MS > now() + reserveWaitMs(deadline - now());
  };

  /**
   * Starts a check, or joins the running one where reads are shared. `limits.deadline` is that of a request which
   * cannot be answered without this check.
   */
  const begin = (name: string, signal: AbortSignal, limits: CheckLimits = {}): Promise<ClusterState> => {
    const { deadline } = limits;
    const running = checking.get(name)?.done;
    if (running && isChecking(name) && !isTooPatient(name, deadline)) return running;
    const done = run(name, signal, limits).finally(() => checking.delete(name));
    const hasLimits = limits.documentsSignal !== undefined;
    checking.set(name, { since: now(), deadline, hasLimits, ...(shareReads ? { done } : {}) });
    return done;
  };

  /** Renews a state that can still answer. Resolves to the last good one if the store does not answer in time. */
  const renew = async (
    name: string,
    held: ClusterState,
    budgetMs: number,
    mayConfirm: boolean,
  ): Promise<ClusterState> => {
    const { documentsMs, snapshotMs } = patienceFor(held, budgetMs, refreshMs, now());
    const startedAt = now();
    const until = (totalMs: number): AbortSignal => after(totalMs - Math.max(0, now() - startedAt));
    let isConfirmed = false;

    const check = (): Promise<ClusterState> => {
      const signals = { documentsSignal: until(documentsMs), snapshotSignal: until(snapshotMs) };
      // A check that began after a response has its own, longer timeout.
      const isInBackground = shareReads && isChecking(name) && !checking.get(name)?.hasLimits;
      const overdue = isInBackground ? signals.documentsSignal : until(budgetMs + WIND_UP_MS);

      const done = begin(name, until(budgetMs), { ...signals, isSuperseded: () => isConfirmed });
      return abortable(done, overdue).catch(() => peek(name) ?? held);
    };
    if (!mayConfirm) return check();

    // Try the head first, which is cheaper. If it is slow or confirms nothing, race it against a full check.
    const confirming = confirm(name, refreshMs, budgetMs / 4, snapshotMs);
    await abortable(confirming, after(HEDGE_MS)).catch(() => undefined);
    if (timeSince(head.confirmedAt(held) ?? 0, now()) <= refreshMs) return (await confirming) ?? check();

    const checked = check();
    const confirmed = confirming.then((state) => {
      isConfirmed = state !== undefined;
      return state ?? checked;
    });
    return Promise.race([confirmed, checked]);
  };

  const current: Clusters['current'] = async (name, budgetMs, ageSeconds) => {
    const held = peek(name);
    const isFresh =
      held && (ageSeconds === undefined ? stalenessOf(held) <= refreshMs : ageOf(held) <= ageSeconds * 1000);
    if (held && (isFresh || isPausing(held))) return held;

    if (held && mainServing(held)) {
      // While the store fails, one request looks after it and the others go on.
      if (isFailing(held) && isChecking(name)) return held;
      return renew(name, held, budgetMs, ageSeconds === undefined && followsHead(held));
    }

    // Without a state to fall back on, the request waits for the store.
    const signal = after(budgetMs);
    const deadline = now() + budgetMs;
    if (!held?.document && !expected.includes(name)) await lookups.take(name, signal);

    const check = () =>
      withDeadline(begin(name, shareReads ? AbortSignal.timeout(CHECK_TIMEOUT_MS) : signal, { deadline }), signal);
    let checked: ClusterState | undefined;
    await loadInTurn(`cluster ${name}`, budgetMs / 4, async () => {
      checked = await check();
    });

    // The other request's check can have failed for its own deadline.
    const latest = peek(name);
    return checked ?? (latest && mainServing(latest) ? latest : check());
  };

  const through: Clusters['through'] = async (name, routing, budgetMs) => {
    const state = peek(name) ?? {};
    const isNew = use.add(name, routing);
    if (state.serving?.has(routing) || (!isNew && isPausing(state))) return state;

    // A routing that is not listed can be retired, or newer than the state. But it can also be made up, so it must not
    // cost a read each time.
    const isListed = routing === undefined || clusterOf(state)?.routings?.some((pin) => pin.routing === routing);
    const isRecent = !isChecking(name) && ageOf(state) <= RECHECK_SECONDS * 1000;
    const misses = use.recent(name).filter((called) => !state.serving?.has(called)).length;
    if (!isListed && isRecent && (!isNew || misses > MAX_MISSES)) return state;

    const signal = after(budgetMs / 2);
    const deadline = now() + budgetMs / 2;
    // `begin` may join a check that began before this routing was known. Then a second check is needed.
    const checked = await withDeadline(begin(name, signal, { deadline }), signal);
    return checked.serving?.has(routing) || isFailing(checked)
      ? checked
      : withDeadline(begin(name, signal, { deadline }), signal);
  };

  return {
    through,
    recentFacts,
    peek,
    current,
    isDueSoon: (name) => {
      const state = states.get(name);
      return state !== undefined && stalenessOf(state) > refreshMs / 2 && !isPausing(state) && !isChecking(name);
    },
    check: async (name) =>
      (followsHead(peek(name)) && (await confirm(name, refreshMs / 2, CHECK_TIMEOUT_MS))) ||
      begin(name, AbortSignal.timeout(CHECK_TIMEOUT_MS)),
    known: () => [...states],
  };
}

/** Describes the outcome of a check, by comparing the states before and after it. */
function eventOf(cluster: string, before: ClusterState | undefined, after: ClusterState): CheckEvent {
  if (after.failure && after.failure !== before?.failure) {
    return { cluster, result: 'failed', message: after.failure.message };
  }
  if (!after.document && before?.checkedAt === undefined) {
    return {
      cluster,
      result: 'failed',
      message: 'the store has no document of the cluster: `postern sync` writes it',
    };
  }
  const isSame =
    mainServing(after)?.digest === mainServing(before)?.digest && after.document?.etag === before?.document?.etag;
  return { cluster, result: isSame ? 'unchanged' : 'changed' };
}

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
 * **Concurrent requests** take turns to renew a cluster's state (`shared-load.ts`).
 */

import { timeSince } from '#engine/values';
import { abortable, type BundleStore, type Served, servedFor } from '#runtime/bundle';
import { after, withDeadline } from '../deadline.ts';
import type { Decider } from '../decider/decider.ts';
import { type Cache, createCache } from './cache.ts';
import { type CheckEvent, type ClusterCheck, createCheck } from './checks.ts';
import { createHeadWatch, type HeadWatch } from './head-watch.ts';
import { createHeldStates, type HeldStates } from './held-states.ts';
import { patienceFor, type StoreWait } from './patience.ts';
import { loadServing } from './read-cluster.ts';
import { createRefresh, type Refresh } from './refresh.ts';
import { createRoutingUse, type RoutingUse } from './routing-use.ts';
import { CHECK_TIMEOUT_MS, createSharedLoads, type SharedLoads } from './shared-load.ts';
import { type ClusterState, clusterOf, hasFactsFailedSince, isFailing, mainServing, type RoutingId } from './state.ts';
import { ageOf, isInBackoff, isMoreRecent, stalenessOf } from './state-age.ts';
import { createUnknownNameLimit, type UnknownNameLimit } from './unknown-names.ts';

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
  /** The most snapshots of other clusters that one review refreshes along with its own (`prefetch.ts`). */
  readonly maxSnapshotReads?: number | undefined;
  readonly onCheck: (event: CheckEvent) => void;
  /** Called once for each snapshot of the store that this instance does not take. */
  readonly onRefusal?: (cluster: string, message: string) => void;
}

export interface Clusters extends Pick<Refresh, 'recentFacts' | 'noteReview'> {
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
  withRouting(name: string, routing: RoutingId, budgetMs: number): Promise<ClusterState>;
  /** Whether `current` would wait for the store, although the cluster has a state. */
  isDue(name: string): boolean;
  /** Whether a check now would spare later requests the wait. */
  isDueSoon(name: string): boolean;
  /** Checks the store. Never rejects. */
  check(name: string): Promise<void>;
  /** The clusters that have a document, with their states. */
  known(): readonly (readonly [string, ClusterState])[];
}

/** What the methods of `Clusters` work with. All requests of an instance share it. */
interface ClustersParts extends Pick<ClustersOptions, 'now' | 'refreshSeconds' | 'expected'> {
  /** `refreshSeconds` in milliseconds. */
  readonly refreshMs: number;
  readonly states: HeldStates;
  readonly cache: Cache;
  readonly check: ClusterCheck;
  readonly head: HeadWatch;
  readonly confirm: Refresh['confirm'];
  readonly unknownNames: UnknownNameLimit;
  readonly routingUse: RoutingUse;
  readonly loads: SharedLoads;
  /** The digests of the bundles that `addRouting` has failed to load. */
  readonly failedBundles: Set<string>;
}

/** If the head of the store has not come within this time, the documents are read in parallel with it. */
const HEDGE_MS = 100;
/**
 * How long to wait for a check beyond its budget. If its last read is aborted, it still returns what it has loaded,
 * such as a new bundle, and needs a moment for that.
 */
const WIND_UP_MS = 20;

/**
 * Limits the reads that made-up routings can cause. The first call of a routing that the cluster's document lacks
 * starts a check at once. With more recent routings than this not loaded, `RECHECK_SECONDS` applies to it too.
 */
const MAX_UNLOADED_ROUTINGS = 4;
/** An unknown token or routing makes the function look at the store again, but not more often than this. */
export const RECHECK_SECONDS = 1;

/**
 * Creates an instance's cache of a store's clusters. It begins empty and has no timer: it reads the store only when
 * one of its methods is called.
 *
 * It must be the only one to call `decider.retain`, because it remembers which bundles the decider has loaded.
 */
export function createClusters(options: ClustersOptions): Clusters {
  const { store, decider, now, refreshSeconds, expected, onCheck } = options;
  const refreshMs = refreshSeconds * 1000;

  // What the instance remembers between requests.
  const loads = createSharedLoads(options);
  const unknownNames = createUnknownNameLimit(store, now, refreshMs, loads);
  const cache = createCache(store, decider, now, loads);
  const routingUse = createRoutingUse(now);
  const head = createHeadWatch(store, now, loads);
  const states = createHeldStates(cache, options);
  const shared = { store, now, refreshMs, expected, loads, unknownNames, cache, routingUse, head, states };

  // The cheap way to renew a state is by the head, without reading its documents. The full way is a check.
  const { confirm, recentFacts, noteReview } = createRefresh({
    ...shared,
    onConfirmed: (cluster) => onCheck({ cluster, result: 'unchanged' }),
    maxReads: options.maxSnapshotReads,
  });
  const check = createCheck({ ...shared, onCheck });

  const parts: ClustersParts = { ...shared, refreshSeconds, confirm, check, failedBundles: new Set() };
  return {
    withRouting: (name, routing, budgetMs) => stateWithRouting(parts, name, routing, budgetMs),
    recentFacts,
    noteReview,
    peek: states.peek,
    current: (name, budgetMs, ageSeconds) => currentState(parts, name, budgetMs, ageSeconds),
    isDue: (name) => isOlderThan(parts, name, refreshMs),
    isDueSoon: (name) => isOlderThan(parts, name, refreshMs / 2) && !loads.isRunning(loadIdOf(name)),
    check: (name) => confirmOrCheck(parts, name),
    known: () => [...states.known],
  };
}

/**
 * Returns the state to answer from (`Clusters.current`): the held one if it is fresh, a renewed one if it is old, and
 * the result of a check if nothing can answer yet.
 *
 * Only the last case rejects: with `DeadlineError` after `budgetMs`, or with `TooManyUnknownNames` for an unknown name.
 */
async function currentState(
  parts: ClustersParts,
  name: string,
  budgetMs: number,
  ageSeconds: number | undefined,
): Promise<ClusterState> {
  const { states, loads, check, unknownNames, now, refreshSeconds, refreshMs, expected } = parts;
  const startedAt = now();
  const isFresh = (state: ClusterState, waitedMs = 0): boolean =>
    ageSeconds === undefined
      ? stalenessOf(state, now) <= refreshMs + waitedMs
      : ageOf(state, now) <= ageSeconds * 1000 + waitedMs;

  const held = states.peek(name) ?? {};
  if (isFresh(held) || isInBackoff(held, refreshSeconds, now)) return held;

  // While the store fails, only one request waits for a retry. The others answer from the last good state.
  const canAnswer = mainServing(held) !== undefined;
  if (canAnswer && isFailing(held) && loads.isRunning(loadIdOf(name))) return held;

  const signal = after(canAnswer ? budgetMs + WIND_UP_MS : budgetMs);
  if (!held.document && !expected.includes(name)) await unknownNames.take(name, signal);

  const latest = (): ClusterState => states.peek(name) ?? held;
  const read = (checkSignal: AbortSignal): Promise<void> => {
    // While this request has waited for its turn, another one can have brought a first state, from the reserve.
    const fallback = canAnswer ? held : latest();
    if (!mainServing(fallback)) return check(name, checkSignal, { deadline: startedAt + budgetMs });

    const mayConfirm = ageSeconds === undefined;
    return renewState(parts, name, fallback, { startedAt, budgetMs }, mayConfirm);
  };

  // Another request's result will do only if none of its reads has failed: this one's own could succeed.
  const isEnough = (): boolean =>
    isFresh(latest(), now() - startedAt) && !isFailing(latest()) && !hasFactsFailedSince(latest(), startedAt);

  const loading = loads.run(loadIdOf(name), signal, isEnough, read);
  await withDeadline(loading, signal).catch((error: unknown) => {
    if (!mainServing(latest())) throw error;
  });
  return latest();
}

/** Names all renewals of a cluster's state, so that they take turns. */
function loadIdOf(name: string): string {
  return `cluster ${name}`;
}

/**
 * Renews `held`, a state that is old but can still answer. `patienceFor` says how much of `budgetMs` each read gets,
 * counted from `startedAt`. With `mayConfirm`, a confirmation by the head of the store will do in place of a check.
 */
async function renewState(
  parts: ClustersParts,
  name: string,
  held: ClusterState,
  { startedAt, budgetMs }: StoreWait,
  mayConfirm: boolean,
): Promise<void> {
  const { head, confirm, now, refreshMs } = parts;
  const { documentsMs, snapshotMs } = patienceFor(held, { startedAt, budgetMs }, refreshMs, now());
  const leftOf = (totalMs: number): number => totalMs - Math.max(0, now() - startedAt);

  const check = (isSuperseded?: () => boolean): Promise<void> => {
    const signals = { documentsSignal: after(leftOf(documentsMs)), snapshotSignal: after(leftOf(snapshotMs)) };
    return parts.check(name, after(leftOf(budgetMs)), { ...signals, isSuperseded });
  };
  if (!mayConfirm) return check();

  // Try the head first, which is cheaper.
  const confirming = confirm(name, refreshMs, leftOf(budgetMs) / 4, leftOf(snapshotMs));
  const isSlow = (await abortable(confirming, after(HEDGE_MS)).catch(() => undefined)) === undefined;

  // If the head has confirmed the documents, `confirming` only waits for snapshots. A full check would be no faster.
  const hasHeadConfirmed = timeSince(head.confirmedAt(held) ?? 0, now()) <= refreshMs;
  if (!isSlow || hasHeadConfirmed) return (await confirming) ? undefined : check();

  // The head is slow, so race it against a full check.
  let isConfirmed = false;
  const checking = check(() => isConfirmed);
  const confirmed = confirming.then((result) => {
    isConfirmed = result;
    return isConfirmed ? undefined : checking;
  });
  return Promise.race([confirmed, checking]);
}

/**
 * Records that `routing` has called, and returns the state with its bundle loaded (`Clusters.withRouting`). The state
 * lacks the routing if that is unknown or cannot be loaded. Rejects with `DeadlineError` if a check takes too long.
 */
async function stateWithRouting(
  parts: ClustersParts,
  name: string,
  routing: RoutingId,
  budgetMs: number,
): Promise<ClusterState> {
  const { states, loads, routingUse, now, refreshSeconds } = parts;
  const latest = (): ClusterState => states.peek(name) ?? {};
  const isNew = routingUse.add(name, routing);
  if (latest().serving?.has(routing)) return latest();

  const startedAt = now();
  const signal = after(budgetMs);
  const state = await addRouting(parts, name, routing, signal);
  if (state.serving?.has(routing) || (isInBackoff(state, refreshSeconds, now) && !isNew)) return state;

  // A routing that is not listed can be retired, or newer than the state. But it can also be made up, so it must not
  // cost a read each time.
  const isRecent = !loads.isRunning(loadIdOf(name)) && ageOf(state, now) <= RECHECK_SECONDS * 1000;
  const unloadedRoutings = routingUse.recent(name).filter((called) => !state.serving?.has(called)).length;
  const deservesExtraRead = isNew && unloadedRoutings <= MAX_UNLOADED_ROUTINGS;
  if (!findServed(state, name, routing) && isRecent && !deservesExtraRead) return state;

  // A check that began before this call did not know of the routing, so it cannot say that there is none.
  const isEnough = (): boolean => latest().serving?.has(routing) || isMoreRecent(latest().checkedAt, startedAt, now());
  const check = (): Promise<void> => {
    const checkSignal = after(budgetMs / 2);
    return withDeadline(parts.check(name, checkSignal, { deadline: now() + budgetMs / 2 }), checkSignal);
  };
  await withDeadline(loads.run(loadIdOf(name), signal, isEnough, check), signal);
  return latest();
}

/**
 * Loads only the bundle that the held documents name for a routing, and returns the state, with the routing if that has
 * worked. A bundle never changes, so one from memory or from the reserve will do, also while the store is down.
 */
async function addRouting(
  parts: ClustersParts,
  name: string,
  routing: RoutingId,
  signal: AbortSignal,
): Promise<ClusterState> {
  const { states, failedBundles, now, refreshSeconds } = parts;
  const held = states.peek(name) ?? {};
  const served = findServed(held, name, routing);
  if (!served || (failedBundles.has(served.digest) && isInBackoff(held, refreshSeconds, now))) return held;

  const serving = await loadServing(parts, served, { isAwaited: true, signal });
  const state = states.peek(name) ?? held;
  if (!serving) {
    failedBundles.add(served.digest);
    return state;
  }
  failedBundles.delete(served.digest);

  // A check can have brought other documents meanwhile.
  if (state.document !== held.document || state.channel !== held.channel)
    return addRouting(parts, name, routing, signal);
  return states.keep(name, { ...state, serving: new Map([[routing, serving], ...(state.serving ?? [])]) });
}

/** Returns what a state's documents say must answer a routing; `undefined` if they do not list it. */
function findServed(state: ClusterState, name: string, routing: RoutingId): Served | undefined {
  const cluster = clusterOf(state);
  return cluster && state.channel && servedFor(state.channel.value, name, cluster, routing);
}

/** Whether a cluster's state is older than `maxAgeMs`, and is not in its backoff. */
function isOlderThan({ states, now, refreshSeconds }: ClustersParts, name: string, maxAgeMs: number): boolean {
  const state = states.known.get(name);
  return state !== undefined && stalenessOf(state, now) > maxAgeMs && !isInBackoff(state, refreshSeconds, now);
}

/**
 * Renews a state without a review's deadline (`Clusters.check`): by the head if that can vouch for it, and otherwise by
 * a check. Each of the two may take `CHECK_TIMEOUT_MS`. It ignores the backoff, and the rate limit for unknown names.
 */
async function confirmOrCheck({ loads, check, confirm, refreshMs }: ClustersParts, name: string): Promise<void> {
  const renew = async (): Promise<void> => {
    if (!(await confirm(name, refreshMs / 2, CHECK_TIMEOUT_MS))) await check(name, after(CHECK_TIMEOUT_MS));
  };

  // No review depends on this, so any result of another request will do.
  await loads.run(loadIdOf(name), after(2 * CHECK_TIMEOUT_MS), () => true, renew).catch(() => undefined);
}

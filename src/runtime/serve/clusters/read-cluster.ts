/**
 * Does one check for `clusters.ts`: reads from the store all that a cluster's reviews need, and builds its next state.
 *
 * - The cluster's document has its tokens and routings (its sets of webhook configurations), and names its channel.
 * - The channel says which revision answers each routing, and names that revision's bundle of compiled policies.
 * - The bundles and the snapshot of facts are loaded into the decider. The state has only their ids.
 *
 * If the store fails before the cluster has a bundle, the reserve answers instead (`reserve-wait.ts`).
 */

import {
  BundleError,
  type BundleStore,
  type Channel,
  canonicalJson,
  channelKey,
  clusterKey,
  decodeChannel,
  decodeCluster,
  isOlder,
  MAX_DOCUMENT_BYTES,
  type Revision,
  type Served,
  StoreError,
  servedFor,
} from '#runtime/bundle';
import type { Cache } from './cache.ts';
import { loadClusterFacts } from './read-facts.ts';
import { readRetired } from './read-retired.ts';
import { readsWithReserve } from './reserve-wait.ts';
import {
  type ClusterState,
  clusterOf,
  type FactsState,
  mainServing,
  type RoutingId,
  type Serving,
  type Stored,
  servedAt,
} from './state.ts';
import { countFailures } from './state-age.ts';

/** The channel that `postern init` sets up. */
const USUAL_CHANNEL = 'stable';

export interface ReadContext {
  readonly store: Pick<BundleStore, 'get'>;
  readonly cache: Cache;
  readonly now: () => number;
  readonly refreshMs: number;
  /** The copy of each channel that was read last. Clusters share it, so a change is decoded once. */
  readonly channels: Map<string, Stored<Channel>>;
  /** The routings that called lately, the last one first. */
  readonly routings: readonly RoutingId[];
  /** Whether to read the usual channel before the cluster's document has named its own. */
  readonly mayGuess: boolean;
  /** The deadline of the request that waits for the first bundle of the cluster, if one does. */
  readonly deadline?: number;
  /** Aborts the reads of the cluster's document and of the guessed channel. By default, the check's signal does. */
  readonly documentsSignal?: AbortSignal;
  /** Aborts the read of the snapshot. By default, the check's signal does. */
  readonly snapshotSignal?: AbortSignal;
  /**
   * Set if the check races a slow read of the head and the snapshot. It says whether those have confirmed the state
   * meanwhile, so that the review no longer waits for the check.
   */
  readonly isSuperseded?: (() => boolean) | undefined;
}

/**
 * Checks the store, and returns the cluster's new state. It does not reject: what cannot be read stays as it was
 * `before`, with the `failure` beside it.
 *
 * It takes two round trips, for which the first review of an instance waits: the cluster's document and its channel,
 * and then the bundles and the snapshot that they name. A later check takes one, if the documents are unchanged.
 */
export async function readClusterState(
  context: ReadContext,
  name: string,
  before: ClusterState | undefined,
  signal: AbortSignal,
): Promise<ClusterState> {
  const { now, cache, channels, deadline, isSuperseded, documentsSignal = signal, snapshotSignal = signal } = context;

  const startedAt = now();

  // The `catch` below returns `state`, so what a step has put there stays in use even if a later step fails.
  let state = before ?? {};
  let checkedAt = startedAt;
  // If this check succeeds, an earlier failure must not count as its own, not even one of the same millisecond.
  let failure = state.failure && { ...state.failure, at: Math.min(state.failure.at, startedAt - 1) };
  let isFromReserve = false;

  // Only an instance that has nothing to serve may use the reserve.
  const source = mainServing(state)
    ? context.store
    : readsWithReserve(context.store, now, deadline ?? Number.POSITIVE_INFINITY);

  // Note when a read is answered from the reserve. The state is then only as fresh as that, and counts as failing,
  // because `isFailing` asks whether `failure.at` is at or after `checkedAt`.
  const store: Pick<BundleStore, 'get'> = {
    get: async (key, options) => {
      const got = await source.get(key, options);
      if (got.kind === 'object' && got.reserve) {
        isFromReserve = true;
        checkedAt = got.reserve.time;
        failure = { at: now(), message: `${got.reserve.failure}; the reserve is in use`, count: 1 };
      }
      return got;
    },
  };

  const readChannel = async (channel: string, until: AbortSignal): Promise<Stored<Channel> | undefined> => {
    const found = await readIfChanged(store, channelKey(channel), channels.get(channel), decodeChannel, until);
    if (found) channels.set(channel, found);
    return found;
  };

  try {
    // The channel is most likely the one of the last check, or the usual one: both documents come in one round trip.
    const guessedName = state.channel?.name ?? (context.mayGuess ? USUAL_CHANNEL : undefined);
    const guessedChannelRead = guessedName ? readChannel(guessedName, documentsSignal) : undefined;
    // Nobody awaits a wrong guess, so its failure must not become an unhandled rejection.
    if (guessedChannelRead) guessedChannelRead.catch(() => undefined);

    // Read the cluster's document, and beside it the snapshot, if the instance knows which one that is.
    const documentRead = readIfChanged(store, clusterKey(name), state.document, decodeCluster, documentsSignal);
    const earlyFactsRead = isSuperseded
      ? undefined
      : readFactsEarly(context, name, state, documentRead, snapshotSignal);
    const document = await documentRead;
    if (!document) {
      if (!state.document) return { checkedAt };
      throw new BundleError(
        'missing',
        'the document of the cluster is missing: restore the store (docs/operate/recovery.md#the-bucket-is-lost-or-restored)',
      );
    }
    refuseOlder('the document of the cluster', state.document?.value, document.value);

    // If the head has won the race and was right, do not read the snapshot a second time.
    const isUnchanged = document.etag === state.document?.etag;
    if (isSuperseded?.() && isUnchanged && (await guessedChannelRead)?.etag === state.channel?.etag) return state;

    // Use the new document even if the rest cannot be read, so that a revoked token stops working.
    state = { ...state, document, documentReadAt: checkedAt };
    if ('removed' in document.value) return { document, checkedAt, documentReadAt: checkedAt };

    // Start reading the snapshot, and meanwhile get the channel.
    const channelName = document.value.channel;
    const factsRead =
      (isUnchanged && earlyFactsRead) ||
      loadClusterFacts({ store, cache, now }, name, document.value, state.facts, snapshotSignal);
    const isGuessed = guessedName === channelName;
    const channel = await (isGuessed ? guessedChannelRead : readChannel(channelName, signal));
    if (!channel) throw new BundleError('missing', `the channel \`${channelName}\` does not exist`);
    refuseOlder(`the channel \`${channelName}\``, isGuessed ? state.channel?.value : undefined, channel.value);

    // Load the bundle of each routing in use.
    const cluster = document.value;
    const serving = new Map<RoutingId, Serving>();
    const errors: unknown[] = [];

    // `mainServing` is the first entry of `serving`, so keep the order of `context.routings`. The newest routing is
    // loaded before it calls, so that the switch to it does not depend on the store.
    const newestRouting = cluster.routings?.at(-1)?.routing;
    for (const routing of new Set([...context.routings, newestRouting])) {
      const held = state.serving?.get(routing);
      const served =
        servedFor(channel.value, name, cluster, routing) ??
        (await readRetired(store, channel.value, name, cluster, routing ?? '', signal).catch((error: unknown) => {
          errors.push(error);
          return held;
        }));
      const isAwaited = deadline !== undefined;
      const loaded = served && (await loadServing(context, served, { held, isAwaited, errors, signal }));
      if (loaded) serving.set(routing, loaded);
    }

    // Keep what has loaded, and note what has failed.
    const facts = await factsRead;
    const fatal = errors.find((error) => !(error instanceof ShadowError));

    // If the new revision could not be loaded for any routing, keep the earlier channel. Suppose that revision 8 names
    // a broken bundle, and somebody restores the channel's document of revision 7. With 8 in the state, `refuseOlder`
    // would refuse that repair.
    const hasNeverRun = fatal && ![...serving.values()].some(({ revision }) => revision === channel.value.revision);
    const channelInUse = hasNeverRun && state.channel ? state.channel : { ...channel, name: channelName };

    // New facts count too, even if a bundle cannot be loaded.
    state = { ...state, channel: channelInUse, serving, ...(facts ? { facts } : {}) };
    if (fatal) throw fatal;

    if (isFromReserve) state = { ...state, reserveRevision: (mainServing(state) ?? channel.value).revision };
    if (errors[0] instanceof ShadowError) failure = { at: now(), message: errors[0].message, count: 1 };

    // The check is complete. Drop the times of the partial refreshes before it, and facts that are not needed now.
    const { facts: _, confirmedAt: __, factsReadAt: ___, ...retained } = state;
    return { ...retained, ...(facts ? { facts } : {}), checkedAt, ...(failure ? { failure } : {}) };
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error);
    const count = countFailures(before, startedAt);
    return { ...state, failure: { at: now(), message, count, ...(isLasting(error) && { isLasting: true }) } };
  }
}

/** Whether an error lies in what the store holds, such as a damaged bundle or a wrong signature. */
function isLasting(error: unknown): boolean {
  return (
    error instanceof BundleError || (error instanceof StoreError && ['untrusted', 'too-large'].includes(error.code))
  );
}

/**
 * Reads the snapshot by the held document, while `documentRead` is under way. The result counts only if that finds the
 * same document: another one can trust other keys, or need a later snapshot. So nothing is loaded before then.
 *
 * Returns `undefined` for a cluster without a bundle, so a made-up name costs no further read. Never rejects.
 */
function readFactsEarly(
  { store, cache, now }: ReadContext,
  name: string,
  held: ClusterState,
  documentRead: Promise<Stored<unknown> | undefined>,
  signal: AbortSignal,
): Promise<FactsState | undefined> | undefined {
  const cluster = clusterOf(held);
  if (!cluster || !mainServing(held)) return undefined;

  const get: BundleStore['get'] = async (key, options) => {
    const [got, document] = await Promise.all([store.get(key, options), documentRead]);
    return document?.etag === held.document?.etag ? got : { kind: 'missing' };
  };
  return loadClusterFacts({ store: { get }, cache, now }, name, cluster, held.facts, signal);
}

/** A shadow's bundle could not be loaded. A shadow decides nothing, so the cluster goes on without it. */
class ShadowError extends Error {}

interface ServingLoad {
  /** What the routing has served so far. */
  readonly held?: Serving | undefined;
  /** Whether a request cannot be answered without this load. */
  readonly isAwaited: boolean;
  /** Gets the failure of the main bundle, or of the shadow. */
  readonly errors?: unknown[];
  readonly signal: AbortSignal;
}

/**
 * Loads the bundles that a routing should serve: the main one, a shadow, and during a switch the one before. If the
 * main one fails, it returns `held`.
 */
export async function loadServing(
  { cache, now, refreshMs }: Pick<ReadContext, 'cache' | 'now' | 'refreshMs'>,
  served: Served,
  { held, isAwaited, errors = [], signal }: ServingLoad,
): Promise<Serving | undefined> {
  const { revision, digest, labels, shadow, before } = served;
  const isNew = held?.digest !== digest;
  // With `mustCheck`, loading fails unless every part of the bundle can run, so a broken bundle never replaces a
  // working one. That is skipped for a first bundle that a request waits for, since it replaces nothing.
  const mustCheck = held !== undefined || !isAwaited;
  const isRelabelled = canonicalJson(held?.labels ?? {}) !== canonicalJson(labels ?? {});

  // Shortly after a change, the earlier bundle still answers, so that all instances switch together (`servedAt`).
  const hasChanged = isNew || isRelabelled || held?.before !== undefined;
  const isSwitching = before && hasChanged && servedAt(served, now(), refreshMs) === before;

  const [mainLoad, shadowLoad, beforeLoad] = await Promise.allSettled([
    isNew && cache.loadBundle(digest, mustCheck, signal),
    shadow !== undefined && cache.loadBundle(shadow, false, signal),
    isSwitching && cache.loadBundle(before.digest, false, signal),
  ]);

  if (mainLoad.status === 'rejected') {
    errors.push(mainLoad.reason);
    return held;
  }
  if (shadowLoad.status === 'rejected')
    errors.push(new ShadowError(`the shadow is not compared: ${shadowLoad.reason.message}`));

  return {
    revision,
    digest,
    ...(labels && { labels }),
    loadedAt: held && !isNew ? held.loadedAt : now(),
    ...(shadow !== undefined && shadowLoad.status === 'fulfilled' ? { shadow } : {}),
    ...(isSwitching && beforeLoad.status === 'fulfilled' ? { before: { ...(labels && { labels }), ...before } } : {}),
  };
}

/** Throws `BundleError` if the document that was read has an older revision than the one that is held. */
function refuseOlder(what: string, held: Revision | undefined, read: Revision): void {
  if (!held || !isOlder(read, held)) return;
  throw new BundleError('corrupt', `${what} went back to revision ${read.revision ?? 0}`);
}

/** Reads and decodes a document. Returns `held` if its etag is unchanged, and `undefined` if the store lacks it. */
async function readIfChanged<T>(
  store: Pick<BundleStore, 'get'>,
  key: string,
  held: Stored<T> | undefined,
  decode: (bytes: Uint8Array) => T,
  signal: AbortSignal,
): Promise<Stored<T> | undefined> {
  const condition = held?.etag ? { ifNoneMatch: held.etag } : {};
  const got = await store.get(key, { ...condition, maxBytes: MAX_DOCUMENT_BYTES, signal });
  if (got.kind === 'unchanged') return held;
  return got.kind === 'missing' ? undefined : { value: decode(got.bytes), etag: got.etag };
}

/**
 * Decides reviews out of the bundles and facts that it was given. This one works in the thread that calls it; on Node,
 * a pool of threads has one in each.
 */

import { Work } from '#engine/values';
import { entryOfGuard, type Pair } from '#engine/webhook';
import { type LoadPolicies, loadEngine, MAX_STEPS, PROBE_REGISTRIES } from '#runtime/admission';
import { BundleError, unpackedSize } from '#runtime/bundle';
import {
  type BaseReference,
  type Snapshot,
  type SnapshotChanges,
  snapshotWithChanges,
  sourcesBehind,
} from '#runtime/facts';
import { createImageVerifier, type ImageReview, type ImageVerifier, type RegistryCredentials } from '#runtime/images';
import type { RegistryFetch } from '#runtime/images/http.ts';
import type { PlatformLimits } from '../platform.ts';
import type { AnswerDetails, ReviewAnswer } from './answer.ts';
import { type AnswerInput, answerReview } from './answer-review.ts';
import { type AnswerOrDeferral, deferringAnswerer, FETCH_SHARE, type FetchedFacts } from './deferred-facts.ts';
import type { EngineChoice, Engines } from './engines.ts';
import type { FactsReference, KeptSource, LiveSources } from './fact-sources.ts';
import { sharesOf } from './memory.ts';
import { createObjectCache, type ObjectCache, type Section } from './object-cache.ts';
import { bundleKind, snapshotKind } from './object-kinds.ts';
import { answerProbe, type ProbeTask } from './probe.ts';
import type { RoutingScopes } from './repair.ts';
import { decideBySnapshot } from './snapshot-decision.ts';
import { probeSource } from './snapshot-source.ts';
import { withTimedSources } from './timed-sources.ts';
import { decideInTrial } from './trial.ts';

/** One review of a cluster, and what the cluster runs. */
export interface ReviewTask extends EngineChoice {
  /** The body of the request. */
  readonly text: string;
  /** Digest of a bundle that was loaded. */
  readonly digest: string;
  /** Absent for a cluster whose document names no facts. */
  readonly facts?: FactsReference;
  /** The routings of a cluster with facts. They show which permissions are needed to read those. */
  readonly routings?: RoutingScopes;
  /** Milliseconds until the answer must be there. */
  readonly budgetMs: number;
  /** Whether the answer must name the policies that matched. */
  readonly listsMatches?: boolean;
  /** Whether the URL of the entry says that it fails open. */
  readonly failsOpen?: boolean;
  /** Whether the URL says that a guard follows the call (engine/policy/mutating/guard.ts). */
  readonly isGuarded?: true;
  /** Whether the URL is that of a trial (`trial.ts`). */
  readonly isTrial?: true;
  /** What the URL says of the other webhook of the entry. */
  readonly pair?: Pair;
  /** Set for a call of the probe entry: no policy decides. */
  readonly probe?: ProbeTask;
  /** What all decisions of the review share about images. Absent for a bundle without attestors. */
  readonly images?: ImageReview | undefined;
  /** Fewer steps than a review may take, for a first try. */
  readonly maxSteps?: number;
}

/** A task of the Node server's pool, with what the main thread has fetched for it so far. */
export interface PoolTask extends ReviewTask {
  readonly fetched: FetchedFacts;
}

export interface LoadedFacts {
  /** Milliseconds since the epoch. */
  readonly time: number | undefined;
  /** When each source was confirmed that is older than that, by its name. */
  readonly behind?: ReadonlyMap<string, number>;
  /** Set for a document of changes. */
  readonly base?: BaseReference;
}

export interface Decider {
  /** The memory budget of the instance, which covers request bodies too. */
  readonly memoryBytes?: number | undefined;
  /** Takes a bundle into use. Its policies are loaded when requests need them. Rejects with `BundleError`. */
  loadBundle(digest: string, bytes: Uint8Array<ArrayBuffer>): Promise<void>;
  /** Loads all policies of a bundle in use. Rejects with `BundleError` when any part of it cannot run. */
  checkBundle(digest: string): Promise<void>;
  /** Takes a snapshot of facts into use, or its base, or its changes. Rejects with `FactError` or `BundleError`. */
  loadFacts(id: string, bytes: Uint8Array<ArrayBuffer>): Promise<LoadedFacts>;
  /** Whether a bundle in use has attestors. */
  readonly verifiesImages?: ((digest: string) => boolean) | undefined;
  /** Forgets all bundles and snapshots but these. */
  retain(ids: ReadonlySet<string>): void;
  readonly onCacheMiss?: ObjectCache['onMiss'] | undefined;
  /** Whether a policy could deny or patch the review that begins with this text. */
  mayEnforce(task: EngineChoice & Pick<ReviewTask, 'digest'>, beginning: string): Promise<boolean>;
  /** Answers one review or probe. Calls `onWait` when it begins to wait for the API of the cluster. */
  decide(task: ReviewTask, onWait?: () => void): Promise<ReviewAnswer>;
}

export interface LocalDecider extends Decider {
  readonly images: ImageVerifier;
  /** Like `decide`, but it leaves registries and live look-ups to the main thread (`deferred-facts.ts`). */
  decideOrDefer(task: PoolTask, onWait?: () => void): Promise<AnswerOrDeferral>;
  /** A bundle or snapshot as it was loaded, unless it was evicted. */
  bytesOf(id: string): Uint8Array<ArrayBuffer> | undefined;
}

export interface DeciderOptions extends Pick<PlatformLimits, 'memoryBytes' | 'maxFactsBytes' | 'maxConnections'> {
  /** Replaces `loadEngine` in tests. */
  readonly load?: LoadPolicies;
  /** Milliseconds since the epoch. */
  readonly now?: () => number;
  /** Replaces the timer in tests. */
  readonly sleep?: (milliseconds: number) => Promise<unknown>;
  /** Reads facts from the APIs of clusters. A Worker cannot, so its build leaves that code out. */
  readonly live?: LiveSources;
  /** The private key for Secrets in snapshots, in PEM. */
  readonly unsealingKey?: string;
  /** Logins for registries. */
  readonly credentials?: RegistryCredentials | undefined;
  /** Whether reviews may wait for each other's requests to registries. */
  readonly sharesRequests?: boolean;
  /** Replaces the platform's `fetch`. */
  readonly registryFetch?: RegistryFetch;
}

/** The snapshots in the cache, by their ids. A document of changes names its base, which is an entry of its own. */
type SnapshotSection = Section<Snapshot | SnapshotChanges>;

/** What all reviews of one decider share. */
interface DeciderParts {
  readonly cache: ObjectCache;
  /** By digest. */
  readonly bundles: Section<Engines>;
  readonly snapshots: SnapshotSection;
  /** Absent where the decider cannot connect to the API of a cluster. */
  readonly live: LiveSources | undefined;
  readonly images: ImageVerifier;
  /** Milliseconds since the epoch. */
  readonly now: () => number;
}

/** A probe with less time left than this leaves the preparation of the policies to the next one. */
const PREPARE_MS = 2_000;

/**
 * How long after its deadline a mutating call that fails open may still make the patches that need no live facts. It
 * is a part of the reply's margin. Ending the wait for facts early instead would open the breaker of a slow API.
 */
const PATCHING_MS = 200;

/** Up to so many characters, a parsed review fits beside a full cache. */
const LARGE_REVIEW_LENGTH = 1_000_000;
/**
 * The bytes that the cache gives up for each character of a larger one. Objects with distinct keys take the most: in
 * `npm run bench -- runtime worker`, 4.5 MB of them exhaust the heap beside 20 MB of decoded snapshots.
 */
const REVIEW_EXPANSION = 5;

/**
 * Creates a decider that works in the calling thread.
 *
 * It never reads the store. Its caller loads each bundle and snapshot before a task names it, and says with `retain`
 * which are still needed. To stay within `memoryBytes` it can evict a snapshot even so, but never a bundle.
 */
export function createDecider({
  load = loadEngine,
  now = Date.now,
  sleep,
  live,
  registryFetch,
  unsealingKey,
  credentials,
  sharesRequests,
  maxConnections,
  memoryBytes,
  maxFactsBytes = Number.POSITIVE_INFINITY,
}: DeciderOptions = {}): LocalDecider {
  const cache = createObjectCache(sharesOf(memoryBytes), now, sleep);
  const bundles = cache.section(bundleKind(load));
  const snapshots = cache.section(snapshotKind(unsealingKey));

  const images = createImageVerifier({
    registryFetch,
    credentials,
    sharesRequests,
    maxConnections,
    now,
    cacheBytes: sharesOf(memoryBytes).images,
  });
  const answerOrDefer = deferringAnswerer();
  /** The digests of the bundles with attestors. The cache knows that only while a bundle is decoded. */
  const withAttestors = new Set<string>();

  const parts: DeciderParts = { cache, bundles, snapshots, live, images, now };
  return {
    memoryBytes,
    images,
    bytesOf: cache.bytesOf,
    retain(ids) {
      cache.retain(ids);
      for (const digest of withAttestors) if (!ids.has(digest)) withAttestors.delete(digest);
    },
    onCacheMiss: cache.onMiss,
    async loadBundle(digest, bytes) {
      if ((await bundles.add(digest, bytes)).attestors) withAttestors.add(digest);
    },
    verifiesImages: (digest) => withAttestors.has(digest),
    checkBundle: async (digest) => (bundles.peek(digest) ?? (await restoreBundle(bundles, digest))).check(),
    loadFacts: (id, bytes) => addSnapshot(snapshots, id, bytes, maxFactsBytes),
    async mayEnforce(task, beginning) {
      const bundle = bundles.peek(task.digest) ?? (await restoreBundle(bundles, task.digest));
      return bundle.engineFor(task, now()).mayEnforce(beginning);
    },
    decide: (task, onWait) => decideTask(parts, task, onWait, answerReview),
    decideOrDefer: (task, onWait) => decideTask(parts, task, onWait, (input) => answerOrDefer(input, task.fetched)),
  };
}

/**
 * Decodes a snapshot or a document of changes into the cache, and returns its times and its base. Rejects with
 * `BundleError` if it unpacks to more than `maxFactsBytes`, and otherwise as `Section.add` does.
 */
async function addSnapshot(
  snapshots: SnapshotSection,
  id: string,
  bytes: Uint8Array<ArrayBuffer>,
  maxFactsBytes: number,
): Promise<LoadedFacts> {
  if (unpackedSize(bytes) > maxFactsBytes)
    throw new BundleError(
      'too-large',
      `the snapshot has more than the ${maxFactsBytes} bytes allowed: bind fewer params, and run \`postern sync --forget-previous\``,
    );

  const loaded = await snapshots.add(id, bytes);
  const behind = sourcesBehind(loaded.sender);
  return { time: loaded.time, ...(behind.size > 0 && { behind }), ...('base' in loaded && { base: loaded.base }) };
}

/**
 * Answers one review or probe by the bundle and the facts that the task names. `task.budgetMs` counts from this call,
 * so it includes the time to decode them again.
 *
 * Rejects if the bundle is not loaded. An evicted snapshot is not an error: if the answer needed it, its
 * `snapshotUse` says so, and the caller can load the snapshot and ask again.
 */
async function decideTask<Answer extends AnswerDetails>(
  { cache, bundles, snapshots, live, images, now }: DeciderParts,
  task: ReviewTask,
  onWait: (() => void) | undefined,
  runPolicies: (input: AnswerInput) => Promise<Answer>,
): Promise<Answer | ReviewAnswer> {
  const { cluster, phase, text, digest, facts, budgetMs, listsMatches = false, failsOpen = false, probe } = task;
  const deadline = now() + budgetMs;
  const fetchDeadline = now() + budgetMs * FETCH_SHARE;

  // Get the bundle and the snapshots from the cache, decoded.
  const bundle = bundles.peek(digest) ?? (await restoreBundle(bundles, digest));
  const kept = facts?.kept?.length ? await restoreKept(snapshots, facts.kept) : undefined;
  const snapshot = facts?.id === undefined ? undefined : await restoreSnapshot(snapshots, facts.id, facts.baseId);

  // Evict the bulky snapshots of other clusters if the review needs their memory.
  if (text.length > LARGE_REVIEW_LENGTH) cache.onGrowth(REVIEW_EXPANSION * text.length);

  // Choose where facts come from: the API of the cluster if the decider can ask it, and otherwise the snapshots.
  const liveSource = facts?.live && live?.(cluster, facts.live, deadline, { onWait });
  const storedFacts = facts && !liveSource ? { reference: facts, snapshot, kept, now: now() } : undefined;

  // A probe tries the registries and the facts, and no policy decides.
  if (probe) {
    // Warm up the policies. With the prefilter, probes can be all that an instance gets before its first denial.
    if (budgetMs >= PREPARE_MS) bundle.prepare(task, now());

    const registries =
      bundle.attestors && text.includes(PROBE_REGISTRIES) ? await images.probe(bundle.attestors, fetchDeadline) : [];
    const stored = storedFacts && probeSource(storedFacts);
    const [namespace] = snapshot?.created?.keys() ?? [];
    const report = await answerProbe(
      { ...probe, hasAttestors: Boolean(bundle.attestors?.length), registries, refused: facts?.refused },
      text,
      liveSource ?? stored,
      namespace,
    );
    return stored?.reads.isEvicted ? { ...report, snapshotUse: { isEvicted: true } } : report;
  }

  // Put the question together. Its work ends at the limit of steps, or at the deadline.
  const guarded = phase === 'mutate' ? entryOfGuard(task.entry) : undefined;
  const called = bundle.engineFor(task, now());
  const engine = guarded === undefined ? called : bundle.engineFor({ ...task, entry: guarded }, now());
  const workDeadline = liveSource && failsOpen && phase === 'mutate' ? deadline + PATCHING_MS : deadline;
  const work = new Work(task.maxSteps ?? MAX_STEPS, () => now() > workDeadline);
  const webhook = { isStrict: engine.isStrict, failsOpen };
  const decideByStored = task.isTrial ? decideInTrial : decideBySnapshot;
  const question: AnswerInput = {
    engine,
    denialContext: engine.denialContext,
    policyWords: engine.policyWords,
    phase,
    text,
    work,
    listsMatches,
    failsOpen,
    isGuarded: task.isGuarded,
    guardCall: guarded === undefined ? undefined : { failing: called, isStrict: engine.isStrict },
    pair: task.pair,
    fingerprint: engine.fingerprint,
    images: bundle.attestors && images.source(fetchDeadline, task.images),
    carriedAccess: engine.carriedAccess,
    bySnapshot: storedFacts && ((decoded) => decideByStored(decoded, storedFacts, webhook, task.routings)),
    routings: task.routings,
    ...(liveSource && { source: liveSource }),
  };

  // Answer it. If a first try has run out of steps, say so: the caller can repeat it with all of them.
  const answer = await withTimedSources(question, now, runPolicies);
  return task.maxSteps !== undefined && work.isExhausted ? { ...answer, isCutShort: true } : answer;
}

/** Decodes a bundle again that has lost its decoded form. Rejects if it was never loaded, or was not retained. */
async function restoreBundle(bundles: Section<Engines>, digest: string): Promise<Engines> {
  const bundle = await bundles.restore(digest);
  if (!bundle) throw new Error(`no bundle ${digest} was loaded`);
  return bundle;
}

/**
 * Returns a loaded snapshot, and decodes it again if necessary. If `id` names a document of changes, it is combined
 * with the snapshot `baseId`. Resolves to `undefined` if either was evicted.
 */
async function restoreSnapshot(
  snapshots: SnapshotSection,
  id: string,
  baseId: string | undefined,
): Promise<Snapshot | undefined> {
  const stored = snapshots.peek(id) ?? (await snapshots.restore(id));
  if (!stored || !('base' in stored)) return stored;

  const base = baseId === undefined ? undefined : (snapshots.peek(baseId) ?? (await snapshots.restore(baseId)));
  return base && !('base' in base) ? snapshotWithChanges(base, stored) : undefined;
}

/**
 * Returns the earlier snapshot that is kept for each source, by the name of the source. The value is `undefined` where
 * that snapshot was evicted.
 */
async function restoreKept(
  snapshots: SnapshotSection,
  sources: readonly KeptSource[],
): Promise<ReadonlyMap<string, Snapshot | undefined>> {
  const restored = sources.map(
    async ({ name, id = '', baseId }) => [name, await restoreSnapshot(snapshots, id, baseId)] as const,
  );
  return new Map(await Promise.all(restored));
}

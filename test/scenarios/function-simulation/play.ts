/** Plays a story of `stories.ts` with the real application and engine, and says what each review got. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { encodeBase64 } from '#engine/values';
import { abortable, channelKey, encodeChannel, HEAD_KEY, StoreError, storeBundle, toBytes } from '#runtime/bundle';
import { createApp, createDecider } from '#runtime/serve';
import { memoryStore } from '#runtime/store/memory.ts';
import { withReserve } from '#runtime/store/reserve.ts';
import { retryingStore } from '#runtime/store/retrying.ts';
import { build, namespace, object, policy, requestOf } from '../../support/fixtures/manifests.ts';
import { putCluster, putDocument, putFacts, review, TOKEN } from '../../support/fixtures/served.ts';
import { createLink } from './link.ts';
import { URLS } from './stories.ts';
import { startVirtualClock } from './virtual-clock.ts';

export const PLATFORMS = {
  Node: { sharesReads: true, waitUntil: () => undefined },
  Lambda: { sharesReads: true, takesOneRequest: true },
  'a Worker': { waitUntil: () => undefined, limits: { maxSnapshotReads: 8 } },
};

const CLUSTERS = ['prod', 'dev'];
const ROUTINGS = { earlier: 'a'.repeat(24), newest: 'b'.repeat(24) };
/** The webhook's timeout of 5 seconds, less the time for the way back. */
export const BUDGET_MS = 4_500;
/** How long Lambda's start waits for its reads, before it takes the first review. */
const START_MS = 1_000;
/** A real clock can advance between any two readings, so this one always does. A power of two adds up exactly. */
const TICK_MS = 2 ** -10;

/** A policy that only warns, with this CEL as its text. */
const telling = (name, messageExpression, resources) =>
  policy(name, 'false', {
    resources,
    spec: { validations: [{ expression: 'false', messageExpression }] },
    binding: { validationActions: ['Warn'] },
  });

/** By version: a bundle that tells its version, and for a ConfigMap also that of the facts. */
const BUNDLES = await Promise.all(
  Array.from({ length: 2 * URLS.length }, async (_, version) => {
    const policies = telling('policies', `'policies=${version}'`, ['configmaps', 'secrets']);
    const facts = telling('facts', "'facts=' + namespaceObject.metadata.labels.version", ['configmaps']);
    return (await build([policies, facts])).bundle;
  }),
);

/** Returns the version of the policies for a kind of URL, before the story's publish or after it. */
export function versionFor({ isPending }, url, isPublished) {
  return (isPublished ? URLS.length : 0) + (isPending ? { earlier: 0, newest: 1, 'hand-written': 2 }[url] : 0);
}

/** Returns a function that plays stories in the present test. The caller must have called `controlThreads`. */
export function createPlayer() {
  const callers = new AsyncLocalStorage();
  const clock = startVirtualClock(() => callers.getStore(), TICK_MS);
  return (story) => {
    clock.reset();
    return clock.run(play(story, clock, callers));
  };
}

/**
 * Resolves to the `answers` of the burst, and to those of each kind of URL `afterwards`, when the store works again.
 * Times are in milliseconds since the burst began.
 */
async function play(story, clock, callers) {
  const { now, sleep } = clock;
  const bucket = memoryStore();
  const writer = createWriter(story, bucket, now);
  await writer.connect();

  // Before the burst and after it, the store answers at once.
  let burstAt = Number.POSITIVE_INFINITY;
  /** When the instance has seen a read fail, or has given up on one. */
  const failedAtMs = [];
  const askStore = async (key, options) => {
    const got = await bucket.get(key, options);
    const atMs = now() - burstAt;
    if (atMs < 0) return got;

    const caller = callers.getStore();
    const faults = [caller?.fault, atMs < story.storeFault?.untilMs ? story.storeFault : undefined];
    const fault = faults.find((candidate) => candidate?.keys.test(key));
    if (fault && caller) caller.hasMetFault = true;

    const delayMs = fault?.failsAfterMs ?? story.latencyMs;
    const waiting = Number.isFinite(delayMs) ? sleep(delayMs) : new Promise(() => undefined);
    const hasTimedOut = await abortable(waiting, options.signal).catch(() => true);
    if (!fault && !hasTimedOut) return got;

    failedAtMs.push(now() - burstAt);
    throw new StoreError('unavailable', `get \`${key}\`: ${hasTimedOut ? 'timed out' : 'internal error'}`);
  };

  // The body of a large object follows its headers over a link that all requests share.
  const link = createLink((milliseconds) => callers.exit(() => sleep(milliseconds)));
  const get = async (key, options = {}) => {
    const got = await askStore(key, options);
    if (got.kind !== 'object' || now() < burstAt || !story.large?.keys.test(key)) return got;

    const caller = callers.getStore();
    if (caller?.download) caller.hasMetFault = true;
    const behaviour = { aloneMs: story.large.downloadMs, ...caller?.download, isGone: () => caller?.endsAt <= now() };

    try {
      await link.send(behaviour, (part) => options.onProgress?.(got.etag, part), options.signal);
      return got;
    } catch (error) {
      if (error instanceof StoreError) throw error;
      failedAtMs.push(now() - burstAt);
      throw new StoreError('unavailable', `get \`${key}\`: timed out`);
    }
  };

  const platform = PLATFORMS[story.platform];
  const store = retryingStore({ ...bucket, get });
  const app = createApp({
    store: story.hasReserve ? withReserve(store, await writer.readReserve()) : store,
    decider: createDecider({ now, sleep }),
    clusters: story.start ? CLUSTERS : [],
    log: ({ event, result }) => event === 'check' && result === 'failed' && failedAtMs.push(now() - burstAt),
    platform,
    now,
    sleep,
  });
  const askAll = (url) => Promise.all(CLUSTERS.map((cluster) => ask(app, { cluster, url, readsFacts: true })));

  // The instance's past, and what changes while it is idle.
  for (let count = 0; count < story.earlierReviews; count++) {
    await sleep(61_000);
    await askAll(story.earlierUrl);
  }
  await sleep(1);
  if (story.publishes) await writer.publish(true);
  await writer.send(1);
  await sleep(story.idleMs);

  // The burst.
  const runAs = async ({ fault, download, abandonedAfterMs = Number.POSITIVE_INFINITY }, work) => {
    const caller = { fault, download, endsAt: now() + abandonedAfterMs, hasMetFault: false };
    const running = callers.run(caller, work);
    return Number.isFinite(abandonedAfterMs) ? {} : { ...(await running), hasMetFault: caller.hasMetFault };
  };
  const answer = async (call) => {
    const atMs = now() - burstAt;
    const result = await runAs(call, () => ask(app, call));
    const tookMs = now() - burstAt - atMs;
    if (tookMs >= BUDGET_MS) failedAtMs.push(atMs + tookMs);
    return { ...result, atMs, tookMs };
  };

  burstAt = now();
  const starting = story.start && story.earlierReviews === 0 && runAs(story.start, app.warm);
  if (platform.takesOneRequest) await Promise.race([starting, sleep(START_MS)]);

  const answers = [];
  for (const call of story.reviews) {
    await sleep(Math.max(0, burstAt + call.atMs - now()));
    answers.push(platform.takesOneRequest ? await answer(call) : answer(call));
  }
  const burst = { answers: await Promise.all(answers), failedAtMs: [...failedAtMs] };

  burstAt = Number.POSITIVE_INFINITY;
  await sleep(story.isCutShort ? 0 : 30_000);
  const afterwards = {};
  for (const url of story.isCutShort ? [] : URLS) afterwards[url] = await askAll(url);
  return { ...burst, afterwards };
}

/** Posts a review, and returns the versions that its warnings tell. A version is -1 if the review got none. */
async function ask(app, { cluster, url, readsFacts }) {
  const entry = url === 'hand-written' ? '' : `/routing-${ROUTINGS[url]}`;
  const body = review(requestOf(object(readsFacts ? 'ConfigMap' : 'Secret', 'web', 'shop')));
  const headers = { 'content-type': 'application/json', 'content-length': String(body.length) };
  const address = `https://postern.test/v1/clusters/${cluster}/${TOKEN}/validate${entry}?timeout=5s`;

  const request = { method: 'POST', url: address, headers: new Headers(headers), text: async () => body };
  const text = await (await app.fetch(request)).text();
  const versionOf = (name) => Number(new RegExp(`${name}=(\\d)`).exec(text)?.[1] ?? -1);
  return { policies: versionOf('policies'), facts: versionOf('facts') };
}

/** Writes to the store what the commands and the senders would. */
function createWriter(story, bucket, now) {
  const pinsOf = (isPublished) =>
    Object.entries(ROUTINGS).map(([url, routing]) => {
      const version = versionFor(story, url, isPublished);
      return { routing, revision: version + 1, digest: BUNDLES[version].digest };
    });

  async function publish(isPublished) {
    for (const url of URLS) await storeBundle(bucket, BUNDLES[versionFor(story, url, isPublished)]);

    const version = versionFor(story, 'hand-written', isPublished);
    const pins = pinsOf(isPublished).map((pin) => ({ ...pin, clusters: CLUSTERS }));
    const channel = { revision: version + 1, digest: BUNDLES[version].digest, createdAt: '', pins };
    await putDocument(bucket, HEAD_KEY, toBytes(`version ${version}`));
    await putDocument(bucket, channelKey('stable'), encodeChannel(channel));
  }

  async function send(version) {
    const snapshot = {
      time: new Date(now()).toISOString(),
      namespaces: [namespace('shop', { version: `${version}` })],
    };
    for (const name of CLUSTERS) await putFacts(bucket, name, snapshot);
  }

  return {
    publish,
    send,

    async connect() {
      const document = { cluster: 2, routings: pinsOf(false), facts: { source: 'snapshot' } };
      for (const name of CLUSTERS) await putCluster(bucket, name, [TOKEN], document);
      await publish(false);
      await send(0);
    },

    async readReserve() {
      const keys = (await bucket.list('')).filter((key) => key !== HEAD_KEY);
      const objects = await Promise.all(keys.map(async (key) => [key, encodeBase64((await bucket.get(key)).bytes)]));
      return { time: new Date(now()).toISOString(), objects: Object.fromEntries(objects) };
    },
  };
}

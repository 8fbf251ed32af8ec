/** Instances in front of a store whose reads take time. All timers and reads run on one virtual clock. */
import { setImmediate } from 'node:timers/promises';
import { onTestFinished, vi } from 'vitest';
import { abortable, channelKey, encodeChannel, StoreError, storeBundle, withHead } from '#runtime/bundle';
import { createApp, createDecider, liveSources } from '#runtime/serve';
import { memoryStore } from '#runtime/store/memory.ts';
import { createScheduler } from '../../scenarios/fleet-simulation/scheduler.ts';
import { build, namespace, object, policy, requestOf } from '../../support/fixtures/manifests.ts';
import { putCluster, putDocument, putFacts, review, TOKEN } from '../../support/fixtures/served.ts';
import { random } from '../../support/random.ts';

export const PLATFORMS = {
  Node: { sharesReads: true, waitUntil: () => undefined },
  Lambda: { sharesReads: true, takesOneRequest: true },
  'the Worker': { waitUntil: () => undefined, limits: { maxSnapshotReads: 8 } },
};

const FROZEN = policy('frozen', "!('frozen' in namespaceObject.metadata.labels)");
const BUNDLES = { mild: await build([FROZEN]), strict: await build([FROZEN, policy('closed', 'false')]) };

/**
 * The caller must have called `controlThreads`. With `hasHead`, one read of the store's head can confirm the documents.
 * `more` can replace the `bundles` (the first is `mild`) and the cluster's `facts`, and has `deciderOptions`, and
 * `connectApi` for live facts.
 */
export async function slowStore(platform, hasHead = true, more = {}) {
  const { bundles = BUNDLES, facts = { source: 'snapshot', maxAgeSeconds: 300 }, deciderOptions, connectApi } = more;
  const scheduler = createScheduler(random(1));
  const now = () => scheduler.time + world.clockErrorMs;
  const sleep = (milliseconds) => scheduler.call({ id: 'timer' }, '', () => undefined, milliseconds);

  const timeout = vi.spyOn(AbortSignal, 'timeout').mockImplementation((milliseconds) => {
    const timer = new AbortController();
    void sleep(milliseconds).then(() => timer.abort(new DOMException('timed out', 'TimeoutError')));
    return timer.signal;
  });
  onTestFinished(() => timeout.mockRestore());

  const bucket = withHead(memoryStore(), now);
  const get = async (key, options = {}) => {
    const got = await bucket.get(key, options);
    await abortable(sleep(world.delayOf(key)), options.signal).catch(() => {
      throw new StoreError('unavailable', `get \`${key}\`: timed out`);
    });
    return got;
  };

  /** Moves the clock until `work` has ended. */
  async function run(work) {
    let hasEnded = false;
    const watched = work.finally(() => {
      hasEnded = true;
    });
    while (!hasEnded) {
      const before = scheduler.time;
      const call = await scheduler.next();
      if (hasEnded) scheduler.time = before;
      else if (call) await scheduler.finish(call);
      else await setImmediate();
    }
    return watched;
  }

  function startInstance() {
    const log = (record) => world.logs.push(record);
    const decider = createDecider({ now, live: connectApi && liveSources(connectApi, now), ...deciderOptions });
    const app = createApp({ store: { ...bucket, get }, decider, log, platform, now, sleep });

    return async function ask(
      entry = 'fail.ignore',
      body = review(requestOf(object('ConfigMap', 'web', 'shop'))),
      cluster = 'prod',
    ) {
      const started = scheduler.time;
      const url = `https://postern.test/v1/clusters/${cluster}/${TOKEN}/validate/${entry}?timeout=5s`;
      const headers = { 'content-type': 'application/json', 'content-length': String(body.length) };
      const reply = await app.fetch(new Request(url, { method: 'POST', body, headers }));

      const answer = await reply.json();
      const { allowed, warnings = [], status = answer } = answer.response ?? {};
      return { allowed, warnings, message: status.message, tookMs: scheduler.time - started };
    };
  }

  let revision = 0;
  const world = {
    bucket,
    run,
    sleep,
    startInstance,
    logs: [],
    /** Of the clock that the instances and the sender share. */
    clockErrorMs: 0,
    delayOf: (_key) => 0,
    pass: (milliseconds) => run(sleep(milliseconds)),

    send: (labels = {}, ageMs = 0, note = {}) =>
      putFacts(bucket, 'prod', {
        time: new Date(now() - ageMs).toISOString(),
        namespaces: [namespace('shop', labels)],
        params: { 'postern.dev/v1/Sender': [{ metadata: {}, delayMs: 1_100, ...note }] },
      }),

    async publish(name) {
      const { bundle } = bundles[name];
      await storeBundle(bucket, bundle);
      const channel = { revision: ++revision, digest: bundle.digest, createdAt: '', ...(hasHead && { pins: [] }) };
      await putDocument(bucket, channelKey('stable'), encodeChannel(channel));
      return { revision, digest: bundle.digest };
    },

    /** An instance that has admitted a request a moment ago, and has run long enough to trust the head. */
    async warmInstance() {
      const ask = startInstance();
      for (let count = 0; count < 3; count++) {
        await world.pass(61_000);
        await world.send();
        await run(ask());
      }
      return ask;
    },
  };

  await world.publish('mild');
  await putCluster(bucket, 'prod', [TOKEN], { ...(hasHead && { cluster: 2, routings: [] }), facts });
  return world;
}

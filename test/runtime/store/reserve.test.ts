import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { type BundleStore, clusterKey, factsKey, publish, StoreError, toBytes } from '#runtime/bundle';
import { withReserve } from '#runtime/store/reserve.ts';
import {
  bundleOf,
  outcome,
  putCluster,
  putDocument,
  putFacts,
  review,
  STATUS_TOKEN,
  storeWithCluster,
  TOKEN,
  testApp,
  VALIDATE,
} from '../../support/fixtures/served.ts';

const TIME = '2025-12-31T00:00:00Z';

/** An app whose reserve has the bundle `one` and the token `TOKEN`, and a store that can fail. */
async function appWithReserve(maxStaleSeconds?: number) {
  const inner = await storeWithCluster();
  const objects: Record<string, string> = {};
  for (const key of await inner.list('')) {
    const got = await inner.get(key);
    if (got.kind === 'object') objects[key] = Buffer.from(got.bytes).toString('base64');
  }
  const outage = { fault: undefined as 'fails' | 'refuses' | 'hangs' | undefined };
  const store: BundleStore = {
    ...inner,
    get: async (key, options) => {
      if (outage.fault === 'fails') throw new StoreError('unavailable', 'no answer');
      if (outage.fault === 'refuses') throw new StoreError('denied', 'the credentials have expired');
      if (outage.fault !== 'hangs') return inner.get(key, options);
      await new Promise((resolve) => options?.signal?.addEventListener('abort', resolve));
      throw new StoreError('unavailable', 'no answer');
    },
  };
  const labels: string[] = [];
  const test = await testApp({
    store: withReserve(store, { time: TIME, objects }),
    admit: (_phase, _request, _facts, label) => {
      labels.push(label);
      return outcome();
    },
    ...(maxStaleSeconds === undefined ? {} : { maxStaleSeconds }),
  });
  const ask = async (path = VALIDATE): Promise<string | number | undefined> => {
    const { status } = await test.post(path, review());
    await test.settle();
    return status === 200 ? labels.at(-1) : status;
  };
  return { ...test, inner, outage, ask };
}

describe('an instance with a reserve', () => {
  it.each(['fails', 'refuses', 'hangs'] as const)(
    'decides from it when it starts while the store %s, and says so',
    async (fault) => {
      const { ask, outage, get } = await appWithReserve();
      outage.fault = fault;
      expect(await ask()).toBe('one');
      const status = await get('/status', { authorization: `Bearer ${STATUS_TOKEN}` });
      expect((await status.json()).clusters.prod).toMatchObject({
        checkedAt: '2025-12-31T00:00:00.000Z',
        lastFailure: { message: expect.stringContaining('the reserve is in use') },
      });
    },
  );

  it('follows the store while that answers, and as soon as it answers again', async () => {
    const { ask, outage, inner, tick } = await appWithReserve();
    await publish(inner, 'stable', await bundleOf('two'), '2026-01-01T00:00:01Z');
    outage.fault = 'fails';
    expect(await ask()).toBe('one');
    outage.fault = undefined;
    tick(2);
    expect(await ask()).toBe('two');
    const other = await appWithReserve();
    await publish(other.inner, 'stable', await bundleOf('two'), '2026-01-01T00:00:01Z');
    expect(await other.ask()).toBe('two');
  });

  it('never goes back to it: revoked tokens and old policies stay away while the store fails', async () => {
    const { ask, outage, inner, tick } = await appWithReserve();
    await publish(inner, 'stable', await bundleOf('two'), '2026-01-01T00:00:01Z');
    await putCluster(inner, 'prod', ['new-token']);
    expect(await ask('/v1/clusters/prod/new-token/validate')).toBe('two');
    outage.fault = 'fails';
    tick(60);
    expect(await ask('/v1/clusters/prod/new-token/validate')).toBe('two');
    expect(await ask()).toBe(404);
  });

  it('does not know a cluster that was removed from the store', async () => {
    const { ask, inner } = await appWithReserve();
    await putDocument(inner, clusterKey('prod'), toBytes('{"cluster":1,"removed":true}'));
    expect(await ask()).toBe(404);
  });

  it('refuses wrong tokens, and a reserve older than `maxStaleSeconds`', async () => {
    const { ask, outage } = await appWithReserve(3600);
    outage.fault = 'fails';
    expect(await ask(VALIDATE.replace(TOKEN, 'wrong'))).toBe(404);
    expect(await ask()).toBe(503);
  });
});

describe('while the store hangs, the first review of a cluster with snapshots', () => {
  /** Resolves to the status, and to the simulated milliseconds from the review's arrival until its answer. */
  async function firstReview({ timeout, startMs = 0, lacksSnapshot = false, readsAtStart = false }) {
    const inner = await storeWithCluster({ facts: { source: 'snapshot' } });
    await putFacts(inner, 'prod', { namespaces: [] });
    const objects = {};
    for (const key of await inner.list('')) objects[key] = Buffer.from((await inner.get(key)).bytes).toString('base64');
    if (lacksSnapshot) delete objects[factsKey('prod')];

    const arrivedAt = Date.parse('2026-01-01T00:00:00Z');
    let time = arrivedAt + startMs;
    const timers = [];
    onTestFinished(() => vi.restoreAllMocks());
    vi.spyOn(AbortSignal, 'timeout').mockImplementation((ms) => {
      const controller = new AbortController();
      timers.push({ at: time + ms, controller });
      return controller.signal;
    });

    // The clock moves from timer to timer, but only while a read of the review hangs.
    let hasReview = false;
    const get = async (_, { signal }) => {
      if (!hasReview) await new Promise((resolve) => signal.addEventListener('abort', resolve));
      await new Promise(setImmediate);
      while (!signal.aborted) {
        const next = timers.sort((a, b) => a.at - b.at).shift();
        time = next.at;
        next.controller.abort();
      }
      throw new StoreError('unavailable', 'no answer');
    };
    const { app, post } = await testApp({
      store: withReserve({ ...inner, get }, { time: TIME, objects }),
      clusters: ['prod'],
      now: () => time,
      platform: { sharesReads: true, arrivalTime: () => arrivedAt },
    });

    if (readsAtStart) app.warm();
    // The reads of the start must have begun, or they would count as the review's and move the clock.
    await new Promise(setImmediate);
    hasReview = true;
    const { status } = await post(`${VALIDATE}?timeout=${timeout}`, review());
    return { status, ms: time - arrivedAt };
  }

  it.each([
    ['waits two seconds once', { timeout: '10s' }, 2100],
    ['does not wait again for a snapshot that the reserve lacks', { timeout: '10s', lacksSnapshot: true }, 2100],
    ['waits for half of a short timeout', { timeout: '2s' }, 850],
    ['waits for half of what a slow start has left', { timeout: '5s', startMs: 2500 }, 3600],
    ['gives the store half a second even if it is late', { timeout: '5s', startMs: 3800 }, 4400],
    ['does not wait for the more patient read of the start', { timeout: '2s', readsAtStart: true }, 850],
  ])('%s', async (_, situation, ms) => {
    expect(await firstReview(situation)).toEqual({ status: 200, ms });
  });
});

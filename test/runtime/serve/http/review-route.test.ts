import { afterEach, describe, expect, it, vi } from 'vitest';
import { outcome, review, storeWithCluster, testApp, VALIDATE } from '../../../support/fixtures/served.ts';

const START = Date.parse('2026-01-01T00:00:00Z');
const reviewLines = (logs) => logs.filter(({ event }) => event === 'review');

it("a review's time counts from its arrival at the platform", async () => {
  const { post, logs } = await testApp({ platform: { arrivalTime: () => START - 2_000 } });
  await post(VALIDATE, review());
  expect(reviewLines(logs)).toMatchObject([{ seconds: 2 }]);
});

it('a platform can build the response to a verdict, which no cache may keep', async () => {
  const verdictResponse = (body, headers) => new Response(body, { headers: { ...headers, via: 'platform' } });
  const { post } = await testApp({ platform: { verdictResponse } });

  const { headers } = await post(VALIDATE, review());
  expect(Object.fromEntries(headers)).toMatchObject({ via: 'platform', 'cache-control': 'no-store' });
});

it.each([
  { name: 'a review', path: VALIDATE, lines: 1 },
  { name: 'a probe', path: `${VALIDATE}/routing-abc.probe`, lines: 0 },
])('$name has $lines lines in the log', async ({ path, lines }) => {
  const { post, logs } = await testApp();
  await post(path, review());
  expect(reviewLines(logs)).toHaveLength(lines);
});

it.each([
  { name: 'goes on after a response', runsAfter: true, seconds: 8, readsAhead: true },
  { name: 'goes on, but has a young state', runsAfter: true, seconds: 7, readsAhead: false },
  { name: 'freezes after a response', runsAfter: false, seconds: 8, readsAhead: false },
])('an instance that $name renews its state ahead of time: $readsAhead', async ({ runsAfter, seconds, readsAhead }) => {
  const inner = await storeWithCluster();
  const reads = [];
  const get = (key, options) => reads.push(key) && inner.get(key, options);
  const { post, tick, settle } = await testApp({ store: { ...inner, get }, runsAfter });
  await post(VALIDATE, review());
  await settle();

  reads.length = 0;
  tick(seconds);
  await post(VALIDATE, review());
  await settle();
  expect(reads.length > 0).toBe(readsAhead);
});

describe('on a platform that freezes after a response', () => {
  afterEach(() => vi.useRealTimers());

  /** An app whose policy warns of each request, and whose writes wait for `write.end` once `write.hangs` is set. */
  async function frozenApp() {
    const inner = await storeWithCluster();
    const write = { hangs: false };
    const begun = new Promise((resolve) => (write.begin = resolve));
    const ended = new Promise((resolve) => (write.end = resolve));
    const putIfAbsent = async (...args) => {
      if (write.hangs) {
        write.begin();
        await ended;
      }
      return inner.putIfAbsent(...args);
    };

    const admit = () => outcome({}, { decisions: [{ policy: 'p', binding: 'b', action: 'Warn', message: 'no' }] });
    const app = await testApp({ store: { ...inner, putIfAbsent }, admit, runsAfter: false, keepsViolations: true });

    // The first violation is stored at once. Its repetition waits in memory.
    await app.post(VALIDATE, review());
    await app.post(VALIDATE, review());
    write.hangs = true;
    return { ...app, begun, endWrite: write.end };
  }

  const newViolator = review({ name: 'other' });

  it.each([
    { name: 'a review', limitMs: 1_000, call: ({ post }) => post(VALIDATE, newViolator) },
    {
      name: 'a review with little time',
      limitMs: 500,
      call: ({ post }) => post(`${VALIDATE}?timeout=1s`, newViolator),
    },
    { name: 'a later call of another route', limitMs: 1_000, idleSeconds: 20, call: ({ get }) => get('/healthz') },
  ])('$name waits $limitMs ms for a write that hangs, and then answers', async ({ limitMs, idleSeconds = 0, call }) => {
    const app = await frozenApp();
    app.tick(idleSeconds);
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });

    let status = null;
    call(app).then((response) => (status = response.status));
    await app.begun;

    await vi.advanceTimersByTimeAsync(limitMs - 1);
    expect(status).toBeNull();
    await vi.advanceTimersByTimeAsync(1);
    expect(status).toBe(200);
    app.endWrite();
  });
});

import { expect, it } from 'vitest';
import { review, storeWithCluster, testApp, VALIDATE } from '../../../support/fixtures/served.ts';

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

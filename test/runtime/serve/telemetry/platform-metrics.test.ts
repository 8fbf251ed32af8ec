import { expect, it } from 'vitest';
import { analyticsSink, cloudWatchSink, withMetrics } from '#runtime/serve';
import { withFailureLog } from '#runtime/serve/telemetry/store-failures.ts';
import { r2Store } from '#runtime/store/r2.ts';
import {
  outcome,
  review,
  STATUS_TOKEN,
  storeWithCluster,
  testApp,
  VALIDATE,
} from '../../../support/fixtures/served.ts';

async function measured(options) {
  const [points, logs] = [[], []];
  const sink = analyticsSink({ writeDataPoint: ({ blobs, doubles }) => points.push([...blobs, ...doubles].join()) });
  return { ...(await testApp({ ...options, log: withMetrics((record) => logs.push(record), sink) })), points, logs };
}

it('counts denials and wrong tokens, and nothing for names that do not exist', async () => {
  const { post, points } = await measured({ admit: () => outcome({ allowed: false }) });
  for (const path of [VALIDATE, '/v1/clusters/prod/x/validate', '/v1/clusters/x/x/validate'])
    await post(path, review());
  expect(points).toEqual(['Reviews,prod,1', 'Denied,prod,1', 'Refused,prod,1']);
});

it('counts undecided reviews', async () => {
  const { post, points } = await measured({ store: await storeWithCluster({ channel: 'missing' }) });
  await post(VALIDATE, review());
  expect(points.slice(-3)).toEqual(['StoreFailures,prod,1', 'Reviews,prod,1', 'Undecided,prod,1']);
});

it('a new instance logs and counts why the store fails, and tells callers the code only', async () => {
  const store = r2Store({ get: () => Promise.reject(new Error('get: private detail (10001)')) });
  const { post, points, logs } = await measured({ store });
  expect((await (await post(VALIDATE, review())).json()).message).toMatch(/: the request to R2 failed \(10001\)$/);
  // The channel is read beside the cluster's document, with retries of its own.
  await expect.poll(() => logs.length, { timeout: 30_000 }).toBe(2);
  expect(logs.splice(0)).toContainEqual({
    event: 'store-failure',
    count: 1,
    message: expect.stringContaining('private detail'),
  });
  expect(points).toContain('StoreFailures,,1');
  await post('/v1/clusters/other/x/validate', review());
  expect(logs).toEqual([]);
});

it('a sink that throws does not cost a verdict', async () => {
  const { post } = await testApp({ log: withMetrics(() => undefined, analyticsSink({})) });
  expect((await post(VALIDATE, review())).status).toBe(200);
});

it('CloudWatch gets admitted reviews as a sum, and everything else at once', () => {
  const lines = [];
  let time = 0;
  const sink = cloudWatchSink(
    'f',
    (line) => lines.push(JSON.parse(line)),
    () => time,
  );
  for (; time <= 20_000; time += 100) sink(`c${time}`, { Reviews: 1 });
  expect(lines.splice(0).map(({ Reviews }) => Reviews)).toEqual([1, 100, 100]);
  for (const values of [
    { Reviews: 1, Undecided: 1 },
    { Reviews: 1, Denied: 1 },
    { StoreFailures: 1 },
    { Refused: 3 },
    { Errors: 1 },
  ]) {
    sink('prod', values);
    const metrics = [{ Namespace: 'postern', Metrics: Object.keys(values).map((name) => ({ Name: name })) }];
    expect(lines.splice(0)).toMatchObject([
      { _aws: { Timestamp: time, CloudWatchMetrics: metrics }, cluster: 'prod', ...values },
    ]);
  }
});

it.each([
  ['at the end of a wait for facts', 200, 0],
  ['after two seconds of silence', 2_000, 1],
  ['at the timeout of a check', 10_000, 1],
  ['when a frozen instance wakes', 60_000, 0],
])('a read that is cut off %s, after %i ms, counts %i failures of the store', async (_, waitedMs, failures) => {
  const [logs, caller] = [[], new AbortController()];
  let time = 0;
  const silent = r2Store({ get: () => new Promise(() => undefined) });
  const store = withFailureLog({ store: silent, log: (record) => logs.push(record), now: () => time });

  const reading = store.get('facts/prod.json.gz', { signal: caller.signal });
  time += waitedMs;
  caller.abort();

  await expect(reading).rejects.toMatchObject({ code: 'unavailable' });
  expect(logs).toHaveLength(failures);
});

it.each([
  ['a full hour', false, async () => ({ kind: 'conflict' })],
  ['a write that fails', true, () => Promise.reject(new Error('down'))],
])('violations that are lost to %s count as a failure of the store: %s', async (_, expected, putIfAbsent) => {
  const store = { ...(await storeWithCluster()), putIfAbsent };
  const admit = () => outcome({}, { decisions: [{ policy: 'p', action: 'Audit', message: 'no' }] });
  const { post, get, settle, points, logs } = await measured({ store, admit, keepsViolations: true });

  await post(VALIDATE, review());
  await settle();

  expect(logs.at(-1).event).toBe('lost-violations');
  expect(points.includes('StoreFailures,prod,1')).toBe(expected);
  expect(points.includes('FullHourLosses,prod,1')).toBe(!expected);

  const metrics = await (await get('/metrics', { authorization: `Bearer ${STATUS_TOKEN}` })).text();
  expect(metrics.includes('postern_full_hour_losses_total{cluster="prod"} 1\n')).toBe(!expected);
});

import { expect, it, onTestFinished, vi } from 'vitest';
import { reject } from '#runtime/admission';
import { publish, toBytes } from '#runtime/bundle';
import { createDecider } from '#runtime/serve';
import { memoryStore } from '#runtime/store/memory.ts';
import { build, mutation, NOT_BAD, object, policy, requestOf } from '../../../support/fixtures/manifests.ts';
import { MUTATE, putCluster, review, TOKEN, testApp, VALIDATE } from '../../../support/fixtures/served.ts';

/** The bodies get an eighth: 1,000,000 bytes, of which one cluster's large ones may take half. */
const MEMORY_BYTES = 8_000_000;
const reviewOf = (name, bytes) =>
  review(requestOf(object('ConfigMap', name, 'shop', { data: { a: 'a'.repeat(bytes) } })));
const LARGE = reviewOf('bad', 124_000);
const WARNING = policy('names', NOT_BAD, { binding: { validationActions: ['Warn'] } });

/** An app whose clock stands still. `send` posts a body, of which only `sentBytes` come until the test ends. */
async function startApp(policies, changes = {}) {
  const store = memoryStore();
  await publish(store, 'stable', (await build([policies])).bundle, '2026-01-01T00:00:00Z');
  await putCluster(store, 'prod', [TOKEN]);
  const app = await testApp({ store, decider: { ...createDecider({ memoryBytes: MEMORY_BYTES }), ...changes } });

  const send = (path, text, sentBytes = text.length, onRead = () => undefined) => {
    const chunks = [text.slice(0, 2_000), text.slice(2_000, sentBytes)].map(toBytes);
    const pull = (stream) => {
      onRead();
      if (chunks.length > 0) return stream.enqueue(chunks.shift());
      return sentBytes === text.length ? stream.close() : testEnd.then(() => stream.error(new Error('aborted')));
    };
    const headers = { 'content-type': 'application/json', 'content-length': `${text.length}` };
    return app.post(path, new ReadableStream({ pull }, { highWaterMark: 0 }), headers);
  };
  const testEnd = new Promise((end) => onTestFinished(() => end()));

  /** Four large bodies that never end take all memory of their kind. */
  const flood = async () => {
    for (let count = 0; count < 4; count++) await new Promise((onRead) => void send(VALIDATE, LARGE, 3_000, onRead));
  };
  return { ...app, send, flood };
}

async function resultOf(answering) {
  const reply = await answering;
  const { response } = await reply.json();
  if (!response) return `HTTP ${reply.status}`;
  return response.allowed ? 'admitted' : `denied ${response.status.code}`;
}

it('a review that gets no memory is denied so that its client retries, and counts as an overload', async () => {
  const { send, flood, logs } = await startApp(policy('names'));
  await flood();
  const random = vi.spyOn(Math, 'random').mockReturnValue(0.55);
  onTestFinished(() => random.mockRestore());

  const { response } = await (await send(`${VALIDATE}?timeout=1s`, LARGE)).json();
  expect(response).toMatchObject({
    uid: JSON.parse(LARGE).request.uid,
    allowed: false,
    status: { code: 429, reason: 'TooManyRequests', details: { retryAfterSeconds: 6 } },
  });
  expect(logs.at(-1)).toMatchObject({ result: 'unavailable', code: 429 });
});

it.each([
  { name: 'an ordinary violator', text: reviewOf('bad', 20_000), result: 'denied 422' },
  { name: 'an ordinary compliant review', text: reviewOf('good', 20_000), result: 'admitted' },
  { name: 'a large one whose body does not end', sentBytes: 3_000, result: 'denied 429' },
  { name: 'a large one for a mutation', policies: mutation('stamp'), path: MUTATE, result: 'denied 429' },
  { name: 'a large one that only a warning applies to', policies: WARNING, result: 'HTTP 429' },
  { name: 'a large one that no mutation applies to', path: MUTATE, result: 'HTTP 429' },
])('during a flood, $name gets: $result', async (row) => {
  const { policies = policy('names'), path = VALIDATE, text = LARGE, sentBytes } = row;
  const { send, flood } = await startApp(policies);
  await flood();

  expect(await resultOf(send(`${path}?timeout=1s`, text, sentBytes))).toBe(row.result);
});

it('a large review that has its memory, but whose body is late, is denied and told what helps', async () => {
  const { send } = await startApp(policy('names'));
  const { response } = await (await send(`${VALIDATE}?timeout=1s`, LARGE, 3_000)).json();

  expect(response).toMatchObject({ allowed: false, status: { code: 429 } });
  expect(response.status.message).toContain("raise the webhook's `timeoutSeconds`");
});

it('the pauses before a retry are spread over ten seconds, so that a crowd does not come back together', async () => {
  const decide = async () => ({ kind: 'error', rejection: reject(429, 'not decided') });
  const { send } = await startApp(policy('names'), { decide });
  const random = vi.spyOn(Math, 'random');
  onTestFinished(() => random.mockRestore());

  const pauses = [];
  for (const drawn of [0, 0.35, 0.999]) {
    random.mockReturnValue(drawn);
    const { response } = await (await send(VALIDATE, LARGE)).json();
    pauses.push(response.status.details.retryAfterSeconds);
  }
  expect(pauses).toEqual([1, 4, 10]);
});

it('the rest of a late body is read, so that the server sees it end', async () => {
  const { post } = await startApp(policy('names'));
  const { readable, writable } = new TransformStream();
  const writer = writable.getWriter();
  void writer.write(toBytes(LARGE.slice(0, 3_000)));
  const headers = { 'content-type': 'application/json', 'content-length': `${LARGE.length}` };
  expect(await resultOf(post(`${VALIDATE}?timeout=1s`, readable, headers))).toBe('denied 429');

  // Each write ends only when its chunk has been read.
  for (let at = 3_000; at < LARGE.length; at += 10_000) await writer.write(toBytes(LARGE.slice(at, at + 10_000)));
  await expect(writer.close()).resolves.toBeUndefined();
});

it.each([
  { others: 3, body: 'with a uid', share: 'all', answeredAfterMs: 1_600 },
  { others: 4, body: 'with a uid', share: 'two thirds', answeredAfterMs: 1_100 },
  { others: 4, body: 'without a uid', share: 'all', answeredAfterMs: 1_600 },
])('beside $others other large reviews, a body $body gets $share of its time', async (row) => {
  const { others, body, answeredAfterMs } = row;
  const { send } = await startApp(policy('names'));
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());

  /** Resolves when the review waits for its body or for memory, which sets a timer. */
  async function start(seconds, onAnswer, text = LARGE) {
    const timers = vi.getTimerCount();
    void send(`${VALIDATE}?timeout=${seconds}s`, text, 3_000).then(onAnswer);
    await vi.waitUntil(() => vi.getTimerCount() > timers, { interval: 0, timeout: 60_000 });
  }

  const onAnswer = vi.fn();
  await start(2, onAnswer, body === 'with a uid' ? LARGE : `${' '.repeat(3_000)}${LARGE}`);
  for (let sent = 0; sent < others; sent++) await start(30);

  await vi.advanceTimersByTimeAsync(answeredAfterMs - 500);
  // A further call has made its way through the function, so an early answer would have come too.
  await send(VALIDATE.replace(TOKEN, 'wrong'), LARGE, 3_000);
  expect(onAnswer).not.toHaveBeenCalled();

  await vi.advanceTimersByTimeAsync(500);
  await vi.waitUntil(() => onAnswer.mock.calls.length > 0, { interval: 0, timeout: 60_000 });
});

it.each([
  { holders: 2, bytes: 240_000, seconds: 3, result: 'admitted' },
  { holders: 4, bytes: 124_000, seconds: 5, result: 'denied 429' },
])('behind $holders large reviews that take more than half of its time, a review is $result', async (row) => {
  const { holders, bytes, seconds, result } = row;
  const { send } = await startApp(policy('names'));
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const text = reviewOf('good', bytes);

  // These keep their memory for 2.5 seconds, or in a crowd for 3. The review has 4.5.
  for (let sent = 0; sent < holders; sent++)
    await new Promise((onRead) => void send(`${VALIDATE}?timeout=${seconds}s`, text, 3_000, onRead));
  const timers = vi.getTimerCount();
  const answering = resultOf(send(`${VALIDATE}?timeout=5s`, text));
  await vi.waitUntil(() => vi.getTimerCount() > timers, { interval: 0, timeout: 60_000 });

  await vi.advanceTimersByTimeAsync(3_300);
  expect(await answering).toBe(result);
});

it.each([
  { size: 'large', text: LARGE, code: 429, result: 'denied 429' },
  { size: 'large', text: LARGE, code: 504, result: 'denied 429' },
  { size: 'large', text: LARGE, code: 400, result: 'HTTP 400' },
  { size: 'small', text: reviewOf('bad', 3_000), code: 429, result: 'HTTP 429' },
])('a $size review for which the threads give $code gets: $result', async ({ text, code, result }) => {
  const decide = async () => ({ kind: 'error', rejection: reject(code, 'not decided') });
  const { send } = await startApp(policy('names'), { decide });
  expect(await resultOf(send(VALIDATE, text))).toBe(result);
});

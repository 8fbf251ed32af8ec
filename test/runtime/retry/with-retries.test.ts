import { expect, it } from 'vitest';
import { parseRetryAfter, retryForStatus, withRetries } from '#runtime/retry';

/** The pauses of a request that always gets this answer. */
async function pausesFor(status, retryAfter, options) {
  const pauses = [];
  const sleep = async (milliseconds) => pauses.push(milliseconds);
  await withRetries(async () => status, { afterReply: () => retryForStatus(status, retryAfter), sleep, ...options });
  return pauses;
}

it.each([200, 403, 404, 501])('status %i is final', async (status) => {
  expect(await pausesFor(status, '1')).toEqual([]);
});

it('after 5xx the pause doubles, and two clients do not come back together', async () => {
  const pauses = await pausesFor(500);

  expect(pauses.map((pause) => Math.floor(pause / 50))).toEqual([1, 2, 4]);
  expect(await pausesFor(500)).not.toEqual(pauses);
});

it('after 429 without Retry-After the pauses stay short, and outlast the timeout of a webhook', async () => {
  const pauses = await pausesFor(429);

  expect(Math.max(...pauses)).toBeLessThan(400);
  expect(pauses.reduce((sum, pause) => sum + pause)).toBeGreaterThan(5_000);
});

it('no retry comes before Retry-After, or after ten seconds of pauses', async () => {
  expect((await pausesFor(429, '4')).map((pause) => Math.floor(pause / 1000))).toEqual([4, 4]);
});

it('a pause that would reach the deadline does not begin', async () => {
  expect(await pausesFor(500, undefined, { timeLeft: () => 100 })).toHaveLength(1);
});

it('a signal during a pause ends the request with its last failure', async () => {
  let attempts = 0;
  const send = () => Promise.reject(new Error(`attempt ${++attempts}`));
  const options = { afterError: () => retryForStatus(503, '7'), signal: AbortSignal.timeout(10) };

  await expect(withRetries(send, options)).rejects.toThrow('attempt 1');
});

it.each([
  [' 8', 8_000],
  ['86400', 120_000],
  ['Fri, 01 Jan 2100 00:00:00 GMT', 120_000],
  ['Thu, 01 Jan 2015 00:00:00 GMT', 0],
  ['-1', 0],
  ['soon', 0],
  [null, 0],
])('Retry-After: %s is %i ms', (header, expected) => {
  expect(parseRetryAfter(header)).toBe(expected);
});

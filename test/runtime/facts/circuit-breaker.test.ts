/** A resource that hangs must not take the connections that other facts need. */
import { expect, it } from 'vitest';
import { withCircuitBreaker } from '#runtime/facts';

const LIMITS = (place) => `/apis/example.com/v1/namespaces/${place}/limits/all`;

function start() {
  let time = 0;
  const open = [];
  const api = (call) => new Promise((resolve, reject) => open.push({ ...call, resolve, reject }));
  const breaker = withCircuitBreaker(api, () => time);
  const call = (path, timeoutMs = 4_000) =>
    breaker({ path, timeoutMs }).then(
      () => 'answered',
      ({ message }) => message,
    );

  async function timeOut(path, { timeoutMs = 4_000, afterMs = timeoutMs, bytes = 0 } = {}) {
    const result = call(path, timeoutMs);
    const last = open.pop();
    if (bytes > 0) last.onData(bytes);
    time += afterMs;
    last.reject(new Error('no answer'));
    await result;
  }
  return { open, call, timeOut };
}

it('after a timeout only two calls try that resource, until one is answered', async () => {
  const { open, call, timeOut } = start();
  await timeOut(LIMITS('a'));

  const [first, , third] = ['b', 'c', 'd'].map((place) => call(LIMITS(place)));
  for (const path of ['/api/v1/namespaces/a', '/api/v1/namespaces/a/configmaps/all', '/api/v1/namespaces/b'])
    call(path);
  expect([await third, open.length]).toEqual(['the last calls for example.com/v1/limits have timed out', 5]);

  open[0].resolve({ status: 200, text: '{}' });
  await first;
  for (const place of ['e', 'f', 'g']) call(LIMITS(place));
  expect(open).toHaveLength(8);
});

it('a trial that fails makes room for the next one', async () => {
  const { open, call, timeOut } = start();
  for (let round = 0; round < 4; round++) await timeOut(LIMITS('a'));

  for (const place of ['b', 'c', 'd']) call(LIMITS(place));
  expect(open).toHaveLength(2);
});

it.each([
  ['has got bytes, as a listing that a user has made too long', { bytes: 1 }],
  ['had little time', { timeoutMs: 500 }],
  ['has failed early', { afterMs: 10 }],
])('a call that %s limits nothing', async (_, how) => {
  const { open, call, timeOut } = start();
  await timeOut(LIMITS('a'), how);

  for (const place of ['b', 'c', 'd']) call(LIMITS(place));
  expect(open).toHaveLength(3);
});

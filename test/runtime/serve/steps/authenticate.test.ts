import { expect, it } from 'vitest';
import { digestOf, toBytes } from '#runtime/bundle';
import { createAuthenticator } from '#runtime/serve/steps/authenticate.ts';

const digest = (token) => digestOf(toBytes(token));
const stateOf = (value) => ({ document: { value: { channel: 'stable', ...value } } });
const ACCEPTS = stateOf({ tokens: [await digest('secret')] });
const ACCEPTS_OTHER = stateOf({ tokens: [await digest('other')] });
const LIMITED = stateOf({
  ...ACCEPTS.document.value,
  sources: { ranges: ['203.0.113.0/24'], probeToken: await digest('p') },
});
const PROBE = { routing: 'abc', entry: 'probe' };
const WITH_PROBE_TOKEN = { request: { headers: new Headers({ authorization: 'Bearer p' }) } };

const callOf = (more) => ({
  cluster: 'prod',
  token: 'secret',
  source: '198.51.100.1',
  deadline: 10_000,
  request: { headers: new Headers() },
  waits: { during: (_cause, wait) => wait() },
  ...more,
});

/** An instance that holds one state, and gets another one if it reads the store. `reads` has the limits of each ask. */
function instanceWith({ held, stored = held, refreshSeconds = 15 }) {
  const seen = { reads: [], events: [], refused: [] };
  async function current(_cluster, budgetMs, ageSeconds) {
    seen.reads.push({ budgetMs, ageSeconds });
    return ageSeconds === undefined ? held : stored;
  }

  const metrics = { refused: (cluster) => seen.refused.push(cluster ?? 'unknown') };
  const log = ({ event }) => seen.events.push(event);
  return { seen, ...createAuthenticator({ clusters: { current }, metrics, log, now: () => 1_000, refreshSeconds }) };
}

it.each([
  { name: 'the right token', held: ACCEPTS },
  { name: 'a token that was just added', held: ACCEPTS_OTHER, stored: ACCEPTS },
  { name: 'a wrong token', held: ACCEPTS_OTHER, code: 404, refused: ['prod'], events: ['rejected-token'] },
  {
    name: 'a wrong token while the store fails',
    held: { ...ACCEPTS_OTHER, failure: {} },
    code: 404,
    refused: ['prod'],
    events: ['rejected-token'],
  },
  {
    name: 'a removed cluster',
    held: { document: { value: { removed: true } } },
    code: 404,
    refused: ['prod'],
    events: ['rejected-token'],
  },
  { name: 'an unknown cluster', held: {}, stored: ACCEPTS, code: 404, refused: ['unknown'] },
  { name: 'a name that no cluster can have', held: ACCEPTS, call: { cluster: '../prod' }, code: 404 },
  { name: 'a document that cannot be read', held: { failure: { message: 'down' } }, code: 503 },
  { name: 'an address in its ranges', held: LIMITED, call: { source: '203.0.113.7' } },
  {
    name: 'another address',
    held: LIMITED,
    call: WITH_PROBE_TOKEN,
    code: 404,
    refused: ['prod'],
    events: ['rejected-source'],
  },
  { name: "a command's probe from there", held: LIMITED, call: { ...PROBE, ...WITH_PROBE_TOKEN } },
])('a caller with $name gets $code', async ({ call, code, refused = [], events = [], ...states }) => {
  const { authenticate, seen } = instanceWith(states);

  expect((await authenticate(callOf(call)))?.code).toBe(code);
  expect(seen).toMatchObject({ refused, events });
});

it.each([
  { name: 'a review', held: ACCEPTS, ages: [undefined] },
  { name: 'a wrong token', held: ACCEPTS_OTHER, ages: [undefined, 1] },
  { name: 'a probe', held: ACCEPTS, call: PROBE, ages: [1] },
  { name: 'a probe of an instance that never caches', held: ACCEPTS, call: PROBE, refreshSeconds: 0, ages: [0] },
])('$name accepts a state of the ages $ages, within its deadline', async ({ call, ages, ...row }) => {
  const { authenticate, seen } = instanceWith(row);
  await authenticate(callOf(call));
  expect(seen.reads).toEqual(ages.map((ageSeconds) => ({ budgetMs: 9_000, ageSeconds })));
});

it.each([
  { name: 'the right token', state: ACCEPTS, isAccepted: true },
  { name: 'a wrong token', state: ACCEPTS_OTHER, isAccepted: false },
  { name: 'another address, even with the token for probes', state: LIMITED, isAccepted: false },
])('a decision may begin early for $name: $isAccepted', async ({ state, isAccepted }) => {
  const { isAcceptedBy, seen } = instanceWith({});
  expect(await isAcceptedBy(state, callOf(WITH_PROBE_TOKEN))).toBe(isAccepted);
  expect(seen).toEqual({ reads: [], events: [], refused: [] });
});

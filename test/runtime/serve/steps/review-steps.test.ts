import { describe, expect, it, vi } from 'vitest';
import { moveChannel, publish, storeBundle } from '#runtime/bundle';
import { createDecider } from '#runtime/serve';
import { memoryStore } from '#runtime/store/memory.ts';
import { bundleOf, outcome, putCluster, review, TOKEN, testApp, VALIDATE } from '../../../support/fixtures/served.ts';

const START = '2026-01-01T00:00:00Z';
const JSON_TYPE = { 'content-type': 'application/json' };

/** The HTTP status of an error, or else `admitted` or the code of the denial. */
async function resultOf(answering) {
  const reply = await answering;
  const { response, message } = await reply.json();
  if (!response) return `${reply.status} ${message}`;
  return response.allowed ? 'admitted' : `denied ${response.status.code}`;
}

const BYTES = review().length;
const CONTAINERS = review().match(/[[{]/g).length;

it.each([
  { name: "the platform's limit of bytes", limits: { maxBodyBytes: BYTES }, result: 'admitted' },
  { name: 'one byte more', limits: { maxBodyBytes: BYTES - 1 }, result: 'denied 413' },
  { name: "the user's higher limit", limits: { maxBodyBytes: 1 }, maxBodyBytes: BYTES, result: 'admitted' },
  { name: 'the limit of objects', limits: { maxJsonCollections: CONTAINERS }, result: 'admitted' },
  { name: 'one object more', limits: { maxJsonCollections: CONTAINERS - 1 }, result: 'denied 413' },
])('a review with $name is $result', async ({ limits, maxBodyBytes, result }) => {
  const { post } = await testApp({ platform: { limits }, maxBodyBytes });
  expect(await resultOf(post(VALIDATE, review()))).toBe(result);
});

it.each([
  { name: 'a small body', token: TOKEN, headers: { 'content-length': `${BYTES}` }, result: /^admitted/ },
  { name: 'a body of unknown length', token: TOKEN, result: /^429 postern: too many large reviews/ },
  { name: 'a wrong token, which does not wait', token: 'wrong', result: /^404/ },
])('while a large body is under way, $name gets $result', async ({ token, headers, result }) => {
  const decider = createDecider({ load: () => ({ admit: () => outcome() }), memoryBytes: 800_000 });
  const { post, tick } = await testApp({ decider });
  await post(VALIDATE, review());
  await new Promise((pull) => void post(VALIDATE, new ReadableStream({ pull }, { highWaterMark: 0 })));

  const answering = post(VALIDATE.replace(TOKEN, token), review(), { ...JSON_TYPE, ...headers });
  setTimeout(() => tick(10), 50);
  expect(await resultOf(answering)).toMatch(result);
});

it.each([
  { size: 'small', headers: { 'content-length': `${BYTES}` } },
  { size: 'large', headers: { 'content-length': '1000000' } },
])('a caller that gives up during a $size body is no internal error', async ({ headers }) => {
  const { post, logs } = await testApp();
  const body = new ReadableStream({ pull: (stream) => stream.error(new Error('aborted')) }, { highWaterMark: 0 });

  expect(await resultOf(post(VALIDATE, body, { ...JSON_TYPE, ...headers }))).toMatch(/^400 .*the whole body/);
  expect(logs.filter(({ event }) => event !== 'check')).toMatchObject([{ event: 'review', result: 'invalid' }]);
});

async function storeWithChannel(content) {
  const store = memoryStore();
  const [enforced, trial] = [await bundleOf('enforced'), await bundleOf('trial')];
  await storeBundle(store, enforced);
  await storeBundle(store, trial);
  await moveChannel(store, 'stable', undefined, { digest: enforced.digest, ...content(trial.digest) }, START);
  await putCluster(store, 'prod', [TOKEN]);
  return store;
}

it.each([
  { seconds: 10, result: /^admitted/ },
  { seconds: 10.001, result: /^503 postern: the channel `stable` expired/ },
])('$seconds seconds into the last ten of a channel, a review gets $result', async ({ seconds, result }) => {
  const { post, tick } = await testApp({ store: await storeWithChannel(() => ({ expires: '2026-01-01T00:00:10Z' })) });
  tick(seconds);
  expect(await resultOf(post(VALIDATE, review()))).toMatch(result);
});

it.each([
  { name: 'an unknown routing', path: `${VALIDATE}/routing-abc`, result: /^503 .*run `postern sync`/ },
  {
    name: 'a bundle that cannot run',
    label: 'broken',
    path: VALIDATE,
    result: /^500 .*policies cannot be loaded: the engine refuses/,
  },
])('the error for $name says why there are no policies', async ({ label = 'one', path, result }) => {
  const store = memoryStore();
  await publish(store, 'stable', await bundleOf(label), START);
  await putCluster(store, 'prod', [TOKEN]);
  expect(await resultOf((await testApp({ store })).post(path, review()))).toMatch(result);
});

describe('a shadow that denies', () => {
  it.each([
    { name: 'with time left', takesSeconds: 9.499, events: ['shadow', 'review'] },
    { name: 'without', takesSeconds: 9.5, events: ['review'] },
  ])('changes no verdict, and logs $events $name', async ({ takesSeconds, events }) => {
    const store = await storeWithChannel((digest) => ({ candidate: { digest, shadow: true } }));
    let time = Date.parse(START);
    const logs = [];
    const load = ({ label }) => ({ admit: () => outcome({ allowed: label === 'enforced' }) });
    const decider = createDecider({ load });
    const slowAtFirst = (get) => async (key, options) => {
      if (key.startsWith('clusters/')) time = Date.parse(START) + takesSeconds * 1000;
      return get(key, options);
    };

    const log = ({ event }) => event !== 'check' && logs.push(event);
    const { post } = await testApp({
      store: { ...store, get: slowAtFirst(store.get) },
      decider,
      log,
      now: () => time,
      runsAfter: false,
    });
    expect(await resultOf(post(VALIDATE, review()))).toBe('admitted');
    expect(logs).toEqual(events);
  });
});

it.each([
  { name: 'a timeout', error: new DOMException('late', 'TimeoutError'), result: /^504/, isLogged: false },
  { name: 'a bug', error: new Error('secret'), result: /^500 postern: internal error$/, isLogged: true },
  {
    name: 'a body that was read before',
    error: new TypeError('Body is unusable'),
    result: /^500 .*express\.json/,
    isLogged: true,
  },
])('$name while a review is decided gives $result', async ({ error, result, isLogged }) => {
  const decider = { ...createDecider({ load: () => ({}) }), decide: () => Promise.reject(error) };
  const { post, logs } = await testApp({ decider });

  expect(await resultOf(post(VALIDATE, review()))).toMatch(result);
  expect(logs.some(({ event }) => event === 'error')).toBe(isLogged);
});

/** An app whose decider verifies images or not. `tasks` gets what it is asked, and `events` the order of reads and decisions. */
async function watchedApp({ verifiesImages = true, ...options } = {}) {
  const inner = await storeWithChannel(() => ({}));
  const real = createDecider({ load: () => ({ admit: () => outcome() }) });
  const seen = { tasks: [], events: [] };

  function decide(task) {
    seen.tasks.push(task);
    seen.events.push('decision');
    return real.decide(task);
  }
  async function get(key, getOptions) {
    await seen.beforeRead?.();
    seen.events.push('read');
    return inner.get(key, getOptions);
  }

  const decider = { ...real, decide, verifiesImages: () => verifiesImages };
  return Object.assign(seen, await testApp({ store: { ...inner, get }, decider, runsAfter: false, ...options }));
}

it.each([
  { name: 'verifies images', verifiesImages: true, lateAfter: Date.parse(START) + 4_750 },
  { name: 'does not', verifiesImages: false, lateAfter: undefined },
])('a registry is late after half of the time, if the bundle $name', async ({ verifiesImages, lateAfter }) => {
  const { post, tasks } = await watchedApp({ verifiesImages });
  await post(VALIDATE, review());
  expect(tasks.map(({ images }) => images?.lateAfter)).toEqual([lateAfter]);
});

it.each([
  { name: 'a known caller whose policies call registries', first: 'decision', result: /^admitted/ },
  { name: 'policies that call nobody', verifiesImages: false, first: 'read', result: /^admitted/ },
  { name: 'a wrong token', path: VALIDATE.replace(TOKEN, 'wrong'), first: 'read', result: /^404/ },
  { name: 'an unknown routing', path: `${VALIDATE}/routing-abc`, first: 'read', result: /^503/ },
  { name: 'a token that the store has revoked', revokes: true, first: 'decision', result: /^404/ },
])('when the store is due to be read, a review begins with a $first for $name', async (row) => {
  const app = await watchedApp(row);
  await app.post(VALIDATE, review());
  if (row.revokes) await putCluster(app.store, 'prod', ['another']);
  app.tick(3_600);
  app.events.length = 0;

  // A read waits for a decision that should begin without it, and otherwise leaves time for a wrong one.
  const hasDecided = () => expect(app.events).toContain('decision');
  app.beforeRead = () =>
    row.first === 'decision'
      ? vi.waitFor(hasDecided, { interval: 1, timeout: 5_000 })
      : new Promise((done) => setTimeout(done, 5));

  expect(await resultOf(app.post(row.path ?? VALIDATE, review()))).toMatch(row.result);
  expect(app.events[0]).toBe(row.first);
  expect(app.events.filter((event) => event === 'decision')).toHaveLength(
    row.first === 'decision' || !row.path ? 1 : 0,
  );
});

/** A cluster can touch only what is its own. test/e2e/store-routes.long.test.ts runs the routes on each platform. */
import { gunzipSync, strFromU8 } from 'fflate';
import { beforeEach, describe, expect, it } from 'vitest';
import {
  type BundleStore,
  bundleKey,
  CLUSTER_RIGHTS,
  channelKey,
  clusterKey,
  contentDigest,
  encodeChannel,
  encodeCluster,
  encodeRetired,
  encodeViolations,
  gzip,
  MAX_ROUTED_BYTES,
  publish,
  StoreError,
  signatureHeaders,
  signedStore,
  toBytes,
  toEntityTag,
  violationsKey,
} from '#runtime/bundle';
import { functionStore } from '#runtime/store/function.ts';
import { memoryStore } from '#runtime/store/memory.ts';
import {
  bundleOf,
  putCluster,
  putDocument,
  review,
  storeWithCluster,
  TOKEN,
  testApp,
  VALIDATE,
} from '../../../support/fixtures/served.ts';
import { documentFor, newSigner, signedBy } from '../joined.ts';

const START = Date.parse('2026-01-01T00:00:00Z');
const [ci, prod, dev, gone, stranger] = await Promise.all(Array.from({ length: 5 }, newSigner));
const [OWN, OTHER] = [await bundleOf('one'), await bundleOf('of dev')];
const digestOf = (letter) => `sha256-${letter.repeat(64)}`;
const BATCH = await encodeViolations({ violations: [], reviews: 1, matched: new Map(), dropped: 0 });
const SNAPSHOT = 'facts/prod.json.gz';
const VIOLATIONS = violationsKey('prod', START, '0001');

let bucket: BundleStore;
let store: BundleStore;
let app: Awaited<ReturnType<typeof testApp>>;
let time = START;
beforeEach(async () => {
  bucket = memoryStore();
  store = signedStore(bucket, { trusted: [ci.publicKey], signer: ci });
  await publish(store, 'stable', OWN, '2026-01-01T00:00:00Z');
  await publish(store, 'next', OTHER, '2026-01-01T00:00:00Z');
  await putCluster(store, 'prod', [TOKEN], { keys: [prod.publicKey] });
  await putCluster(store, 'dev', [TOKEN], { keys: [dev.publicKey], channel: 'next' });
  await putCluster(store, 'old', [TOKEN], { facts: { source: 'snapshot', key: prod.publicKey } });
  await store.putIfAbsent(clusterKey('gone'), encodeCluster({ removed: true, keys: [gone.publicKey] }));
  time = START;
  app = await testApp({ store, now: () => time });
});

/** A signed request, which can be sent more than once. `alter` changes it after it was signed. */
async function signed(key, { as = 'prod', signer = prod, at = time, body, headers: given, alter = {} } = {}) {
  const [method, path] = [body ? 'PUT' : 'GET', `/v1/store/${as}/${key}`];
  const headers = { ...(body && { 'content-digest': await contentDigest(body) }), ...given };
  const signature = signer && (await signatureHeaders({ method, path, headers: new Headers(headers) }, signer, at));
  const init = { method, body, ...alter, headers: { ...headers, ...signature, ...alter.headers } };
  return async () => app.app.fetch(new Request(`https://postern.test${alter.path ?? path}`, init));
}
const send = async (key, options) => (await signed(key, options))();
const statusOf = async (key, options) => (await send(key, options)).status;
const CREATE = { 'if-none-match': '*' };
const replacing = async (key) => ({ 'if-match': toEntityTag((await bucket.get(key)).etag ?? 'none') });
const bodyFor = (key, at = time, signer = prod) =>
  key.startsWith('violations/') ? BATCH : signedBy(signer, key, documentFor(key, at));
const contents = async () => [...(await bucket.listEtags(''))];
const clientOf = (options = {}) =>
  functionStore({
    url: 'https://postern.test',
    cluster: 'prod',
    signers: async () => [prod],
    fetch: async (url, init) => app.app.fetch(new Request(url, init)),
    now: () => time,
    ...options,
  });

/** Each kind of key, and what `prod` may do with it. */
const KEYS = [
  ['head.json', 'read'],
  ['clusters/prod.json', 'read'],
  ['retired/prod/routing-a.json', 'read'],
  ['channels/stable.json', 'read'],
  [bundleKey(OWN.digest), 'read'],
  [SNAPSHOT, 'read create replace'],
  ['facts/prod/base-0.json.gz', 'read create replace'],
  ['facts/prod/base-1.json.gz', 'read create replace'],
  ['probes/prod.json.gz', 'read create replace'],
  ['probes/prod/copy.json.gz', 'read create replace'],
  ['audits/prod.json.gz', 'read create replace'],
  ['inventories/prod.json.gz', 'read create replace'],
  [VIOLATIONS, 'create'],
  ...[
    'clusters/dev.json',
    'clusters/prod.json.json',
    'retired/dev/routing-a.json',
    'retired/prod-2/routing-a.json',
    'channels/next.json',
    'channels/stable/1.json',
    bundleKey(OTHER.digest),
    'bundles/conditional-writes',
    'routings/routing-a.json.gz',
    'notes/lease.json',
    'facts/dev.json.gz',
    'facts/prod-2.json.gz',
    'facts/prod/base-2.json.gz',
    'facts/dev/base-0.json.gz',
    'probes/dev.json.gz',
    'probes/dev/copy.json.gz',
    'audits/dev.json.gz',
    'inventories/dev.json.gz',
    violationsKey('dev', START, '0001'),
  ].map((key) => [key, '']),
];

/** The statuses of a read, a creation and a replacement. */
async function tryAll(key, options = {}) {
  const read = await statusOf(key, options);
  const write = async (condition) => {
    const body = options.body ?? (await bodyFor(key, time, options.signer ?? prod));
    return statusOf(key, { ...options, body, headers: { ...options.headers, ...condition } });
  };
  const created = await write(CREATE);
  time += 1_000;
  return { read, create: created, replace: await write(await replacing(key)) };
}

it('the table of this test has each right', () => {
  expect(KEYS.filter(([, access]) => access).map(([, access]) => access)).toEqual(
    CLUSTER_RIGHTS.map(({ access }) => access.join(' ')),
  );
});

describe.each(KEYS)('%s', (key, allowed) => {
  it(`its cluster may: ${allowed || 'nothing'}`, async () => {
    const others = async () => (await contents()).filter(([one]) => one !== key || !allowed.includes('create'));
    const before = await others();
    const isThere = (await bucket.get(key)).kind === 'object';
    expect(await tryAll(key)).toEqual({
      read: allowed.includes('read') ? (isThere ? 200 : 204) : 403,
      create: allowed.includes('create') ? 204 : 403,
      replace: allowed.includes('replace') ? 204 : 403,
    });
    expect(await others()).toEqual(before);
  });

  it.each([
    ["another cluster's key", { signer: dev }, 404],
    ['the signing key of the project', { signer: ci }, 404],
    ['a key that only claims to be its own', { signer: { ...stranger, publicKey: prod.publicKey } }, 404],
    ['the webhook token', { signer: null, headers: { authorization: `Bearer ${TOKEN}`, signature: TOKEN } }, 404],
    ['a removed cluster', { as: 'gone', signer: gone }, 404],
    ['an unknown cluster', { as: 'nobody', signer: stranger }, 404],
    ['the derived key of a sender', { as: 'old' }, 404],
    ['a clock that is behind', { at: START - 301_000 }, 401],
    ['a clock that is ahead', { at: START + 302_000 }, 401],
  ])('%s gets nothing', async (_, options, status) => {
    const before = await contents();
    expect(await tryAll(key, options)).toEqual({ read: status, create: status, replace: status });
    expect(await contents()).toEqual(before);
  });

  it('an oversized body is not stored', async () => {
    const before = await contents();
    const body = new Uint8Array(MAX_ROUTED_BYTES + 1);
    expect(await statusOf(key, { body, headers: CREATE })).toBe(allowed.includes('create') ? 413 : 403);
    expect(await contents()).toEqual(before);
  });
});

it('an unknown cluster, a bad signature and an unknown path get the same answer', async () => {
  const answers = [
    await send(SNAPSHOT, { as: 'nobody' }),
    await send(SNAPSHOT, { signer: dev }),
    await app.get('/nothing'),
  ];
  const [first, ...rest] = await Promise.all(answers.map(async (one) => [[...one.headers], await one.text()]));
  expect(rest).toEqual([first, first]);
});

it('a wrong clock is told so', async () => {
  await expect(clientOf({ now: () => START - 3_600_000 }).get(SNAPSHOT)).rejects.toThrow(
    'signed at 2025-12-31T23:00:00.000Z, but it is 2026-01-01T00:00:00.000Z: set the clock',
  );
});

it.each([
  ['path', { path: '/v1/store/prod/probes/prod.json.gz' }, 404],
  ['method', { method: 'GET', body: undefined }, 404],
  ['condition', { headers: { 'if-none-match': '"YQ=="' } }, 404],
  ['list of conditions', { headers: { 'if-match': '"YQ=="' } }, 404],
  ['digest', { headers: { 'content-digest': await contentDigest(BATCH) }, body: BATCH }, 404],
  ['body', { body: await signedBy(prod, SNAPSHOT, documentFor(SNAPSHOT, START - 1)) }, 400],
])('a request whose %s was changed on its way is refused', async (_, alter, status) => {
  expect(await statusOf(SNAPSHOT, { body: await bodyFor(SNAPSHOT), headers: CREATE, alter })).toBe(status);
  expect(await bucket.list('facts/')).toEqual([]);
});

it('a key that has left the document is refused a second later, and a new one counts', async () => {
  expect(await statusOf('head.json')).toBe(204);
  await putCluster(store, 'prod', [TOKEN], { keys: [stranger.publicKey] });
  time += 1_000;
  expect([await statusOf('head.json'), await statusOf('head.json', { signer: stranger })]).toEqual([404, 204]);
  expect(await clientOf({ signers: async () => [prod, stranger] }).get('head.json')).toEqual({ kind: 'missing' });
});

it('a document that no trusted key has signed gives no access', async () => {
  await putCluster(signedStore(bucket, { trusted: [ci.publicKey], signer: dev }), 'prod', [TOKEN], {
    keys: [dev.publicKey],
  });
  expect(await statusOf(SNAPSHOT, { signer: dev })).toBe(503);
});

it('a store without signatures has no store routes', async () => {
  app = await testApp({ store: await storeWithCluster({ keys: [prod.publicKey] }) });
  expect(await statusOf('head.json')).toBe(404);
});

describe.each([
  SNAPSHOT,
  'probes/prod.json.gz',
  'probes/prod/copy.json.gz',
  'audits/prod.json.gz',
  'inventories/prod.json.gz',
])('%s', (key) => {
  it('is not replaced by a replay, nor by an older document', async () => {
    const old = await bodyFor(key);
    const create = await signed(key, { body: old, headers: CREATE });
    await create();
    time += 1_000;
    const replace = await signed(key, { body: await bodyFor(key), headers: await replacing(key) });
    await replace();
    time += 1_000;
    expect(await statusOf(key, { body: await bodyFor(key), headers: await replacing(key) })).toBe(204);
    const newest = await contents();
    expect([(await create()).status, (await replace()).status]).toEqual([412, 412]);
    expect(await statusOf(key, { body: old, headers: await replacing(key) })).toBe(409);
    expect(await contents()).toEqual(newest);
  });

  // Its time was compared with nothing, so it must not reach the store: the etag could be right again by then.
  it('is not written with an etag that it does not have now', async () => {
    await bucket.putIfAbsent(key, await bodyFor(key));
    const headers = await replacing(key);
    await bucket.putIfMatch(key, toBytes('newer'), (await bucket.get(key)).etag);
    bucket.putIfMatch = async () => ({ kind: 'stored', etag: 'a' });
    expect(await statusOf(key, { body: await bodyFor(key), headers })).toBe(412);
  });

  it.each([
    ['damaged', () => toBytes('nonsense')],
    ['from the future', () => bodyFor(key, START + 3_600_000)],
  ])('is replaced when it is %s', async (_, stored) => {
    await bucket.putIfAbsent(key, await stored());
    expect(await statusOf(key, { body: await bodyFor(key), headers: await replacing(key) })).toBe(204);
  });

  const beginningOf = (document) =>
    gzip(toBytes(`${strFromU8(gunzipSync(document)).split(',', 2)},"scope":1,"owners":1}`));
  const declaring = (size) => {
    const document = documentFor(key, START, { padding: 'x'.repeat(300_000) });
    new DataView(document.buffer).setUint32(document.length - 4, size, true);
    return document;
  };
  it.each([
    ['has no signature', () => documentFor(key, START), 400],
    ['another cluster has signed', () => bodyFor(key, START, dev), 400],
    ['was signed for another key', () => signedBy(prod, 'facts/dev.json.gz', documentFor(key, START)), 400],
    ['is not gzip', () => signedBy(prod, key, toBytes('nonsense')), 400],
    ['is cut short', () => signedBy(prod, key, documentFor(key, START).slice(0, -9)), 400],
    ['is of another kind', () => signedBy(prod, key, gzip(toBytes('{"cluster":1}'))), 400],
    ['has only its beginning', () => signedBy(prod, key, beginningOf(documentFor(key, START))), 400],
    ['is dated in the future', () => bodyFor(key, START + 301_000), 400],
    ['is smaller than it says', () => signedBy(prod, key, declaring(400_000)), 400],
    ['is larger than it says', () => signedBy(prod, key, declaring(100)), 413],
  ])('is not stored when it %s', async (_, body, status) => {
    expect(await statusOf(key, { body: await body(), headers: CREATE })).toBe(status);
    expect(await bucket.get(key)).toEqual({ kind: 'missing' });
  });
});

it.each([
  ['of another hour', violationsKey('prod', START + 7_200_000, '0001'), BATCH, 400],
  ['beyond the last slot', violationsKey('prod', START, '2000'), BATCH, 400],
  ['under a key of its own', 'violations/prod/anything', BATCH, 400],
  ['that are none', VIOLATIONS, gzip(toBytes('{}')), 400],
  ['that unpack to more than 1 MiB', VIOLATIONS, gzip(new Uint8Array(2 ** 20 + 1)), 413],
])('violations %s are not stored', async (_, key, body, status) => {
  expect(await statusOf(key, { body, headers: CREATE })).toBe(status);
  expect(await bucket.list('violations/')).toEqual([]);
});

it('a write needs a condition, and a key must be one', async () => {
  expect(await statusOf(SNAPSHOT, { body: await bodyFor(SNAPSHOT) })).toBe(400);
  expect(await statusOf('retired/prod/%2e%2e%2fdev/a.json')).toBe(400);
});

describe('a bundle', () => {
  const pin = { routing: 'a', revision: 1, digest: digestOf('a') };
  const before = { revision: 1, digest: digestOf('b'), movedAt: '2026-01-01T00:00:00Z' };
  const read = (letter, headers) => statusOf(bundleKey(digestOf(letter)), { headers });

  it('may be read when the channel or the document names it', async () => {
    const pins = [{ ...pin, before, shadow: digestOf('c'), clusters: ['prod'] }];
    const channel = { revision: 2, digest: OWN.digest, candidate: { digest: digestOf('d') }, pins };
    await putDocument(store, channelKey('stable'), encodeChannel(channel));
    expect(await read('e')).toBe(403);
    const routings = [{ ...pin, digest: digestOf('e') }];
    await putCluster(store, 'prod', [TOKEN], { keys: [prod.publicKey], routings, revision: 2 });
    const statuses = [];
    for (const letter of 'eabcdf') statuses.push(await read(letter));
    expect(statuses).toEqual([204, 204, 204, 204, 204, 403]);
  });

  it('may be read after a retired routing of its own that names it', async () => {
    await store.putIfAbsent('retired/prod/a.json', encodeRetired({ pin }));
    await store.putIfAbsent('retired/dev/b.json', encodeRetired({ pin: { ...pin, digest: digestOf('b') } }));
    expect(await read('b', { 'postern-retired': 'retired/dev/b.json' })).toBe(403);
    const client = clientOf();
    await expect(client.get(bundleKey(pin.digest))).rejects.toMatchObject({ code: 'denied' });
    await client.get('retired/prod/a.json');
    expect(await client.get(bundleKey(pin.digest))).toEqual({ kind: 'missing' });
  });
});

describe('a flood', () => {
  const reviewed = async () => (await app.post(VALIDATE, review())).status;

  it('is refused, while reviews and other clusters go on', async () => {
    const again = await signed('head.json');
    const statuses = [];
    for (let count = 0; count < 200; count++) statuses.push((await again()).status);
    expect([statuses.indexOf(429), statuses.lastIndexOf(204)]).toEqual([160, 159]);
    expect([await reviewed(), await statusOf('head.json', { as: 'dev', signer: dev })]).toEqual([200, 204]);
    time += 100;
    expect((await again()).status).toBe(204);
  });

  it('of documents that unpack to much is refused sooner', async () => {
    const document = gzip(toBytes(`{"time":"2026-01-01T00:00:00Z","facts":2}${' '.repeat(2 ** 21)}`));
    const again = await signed(SNAPSHOT, { body: await signedBy(prod, SNAPSHOT, document), headers: CREATE });
    let count = 0;
    while ((await again()).status !== 429) count++;
    expect(count).toBeLessThan(20);
  });

  it('has few requests under way at a time', async () => {
    const { get } = bucket;
    const waiting = [];
    bucket.get = (key, options) =>
      key === SNAPSHOT ? new Promise((resolve) => waiting.push(resolve)) : get(key, options);
    const again = await signed(SNAPSHOT);
    const slow = Array.from({ length: 13 }, again);
    expect((await Promise.race(slow)).status).toBe(429);
    expect(await reviewed()).toBe(200);
    await expect.poll(() => waiting.length).toBe(12);
    for (const resolve of waiting) resolve({ kind: 'missing' });
    await Promise.all(slow);
    expect(await statusOf('head.json')).toBe(204);
  });

  it('of bad signatures and made-up names costs few reads, and nothing of the quota', async () => {
    const { get } = bucket;
    let reads = 0;
    bucket.get = (...asked) => ++reads && get(...asked);
    const again = await signed('head.json', { signer: dev });
    for (let count = 0; count < 200; count++) {
      await again();
      await app.get(`/v1/store/name-${count}/head.json`, { signature: 'none' });
    }
    expect(reads).toBeLessThan(60);
    expect([await statusOf('head.json'), await reviewed()]).toEqual([204, 200]);
  });
});

it("a store that fails is logged, and the provider's text stays in the log", async () => {
  bucket.get = () => Promise.reject(new StoreError('denied', 'get `a`: AccessDenied; arn:aws:iam::1:role/secret'));
  const failed = await clientOf()
    .get(SNAPSHOT)
    .catch((error) => error);
  expect(failed).toMatchObject({ code: 'unavailable', message: expect.stringMatching(/AccessDenied \(503\)$/) });
  expect(app.logs).toEqual([{ event: 'store-failure', count: 1, message: expect.stringContaining('role/secret') }]);
});

it.each([200, 204, 304, 404, 412, 502])('a %i of a proxy is no answer of the store', async (status) => {
  const client = clientOf({ fetch: async () => new Response(null, { status, headers: { etag: '"YQ=="' } }) });
  await expect(client.get(SNAPSHOT)).rejects.toBeInstanceOf(StoreError);
  await expect(client.putIfAbsent(SNAPSHOT, BATCH)).rejects.toBeInstanceOf(StoreError);
});

it('a sender can write to a store whose methods belong to a class', async () => {
  const inherited = Object.create(bucket);
  app = await testApp({ store: signedStore(inherited, { trusted: [ci.publicKey] }), now: () => time });

  const created = await send(SNAPSHOT, { body: await bodyFor(SNAPSHOT), headers: CREATE });
  time += 60_000;
  const replaced = await send(SNAPSHOT, { body: await bodyFor(SNAPSHOT), headers: await replacing(SNAPSHOT) });

  expect([created.ok, replaced.ok]).toEqual([true, true]);
});

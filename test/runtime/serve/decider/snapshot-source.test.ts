import { describe, expect, it } from 'vitest';
import { readSnapshot } from '#runtime/facts';
import { probeSource, snapshotSource } from '#runtime/serve/decider/snapshot-source.ts';

const NOW = Date.parse('2027-01-01T12:00:00Z');
const ago = (seconds) => new Date(NOW - seconds * 1000).toISOString();
const MAPS = 'ConfigMap params (v1)';
const RBAC = { clusterroles: [], clusterrolebindings: [], roles: [], rolebindings: [], otherAuthorizers: true };

/** A snapshot with the namespace `shop` and its ConfigMap `limits`. `sources` are the states of those that are behind. */
function snapshotWith({ sources, origin = 'newest', params, ...rest } = {}) {
  const limits = { metadata: { name: 'limits', namespace: 'shop' }, origin };
  const snapshot = readSnapshot({
    facts: 1,
    time: ago(0),
    namespaces: [{ metadata: { name: 'shop' }, origin }],
    params: params ?? { 'v1/ConfigMap': [limits] },
    rbac: RBAC,
  });
  return { ...snapshot, created: new Map([['shop', 0]]), ...(sources && { sender: { sources } }), ...rest };
}

const lagging = (name) => ({ name, confirmedAt: ago(10) });
const failing = (name, seconds = 10) => ({ name, confirmedAt: ago(seconds), failure: 'forbidden' });

const needsOf = (some) => ({ kind: 'needs', namespaces: [], params: [], access: [], ...some });
const paramNeed = (namespace, kind = 'ConfigMap') => ({ key: 'p', apiVersion: 'v1', kind, namespace, name: 'limits' });
const SHOP = { namespaces: ['shop'] };
const NEW = { namespaces: ['new'] };
const LIMITS = { params: [paramNeed('shop')] };
const RIGHT = { key: 'a', user: { username: 'jane' }, verb: 'use', resource: { resource: 'pods' } };

function sourceWith({ reference, kept, mayUse = true, ...rest }) {
  const snapshot = 'snapshot' in rest ? rest.snapshot : snapshotWith(rest);
  return snapshotSource(
    { reference: { id: 'a', maxAgeSeconds: 60, ...reference }, snapshot, kept, now: NOW },
    () => mayUse,
  );
}

/** Returns the facts or the error, and what the source has noted. */
async function ask({ needs, request, ...row }) {
  const source = sourceWith(row);
  const answer = await source.answer(needsOf(needs), request).then(
    (facts) => ({ facts }),
    (error) => ({ error }),
  );
  return { ...answer, reads: source.reads };
}

const UNREAD = { isRead: false, isEvicted: false, lacksNamespace: false, expectsNewerSnapshot: false };
const READ = { ...UNREAD, isRead: true };
const CURRENT = { ...READ, expectsNewerSnapshot: true };
const old = (name) => expect.objectContaining({ name });

it.each([
  { name: 'a current source', needs: SHOP, reads: CURRENT },
  { name: 'a file, which never changes', needs: SHOP, reference: { maxAgeSeconds: undefined }, reads: READ },
  {
    name: 'a source that lags',
    needs: { ...SHOP, ...LIMITS },
    sources: [lagging(MAPS)],
    reads: { ...CURRENT, lag: expect.stringContaining(MAPS) },
  },
  { name: 'an old source', needs: SHOP, sources: [failing('namespaces')], reads: { ...READ, old: old('namespaces') } },
  {
    name: 'a current and an old source',
    needs: { ...SHOP, ...LIMITS },
    sources: [failing(MAPS)],
    reads: { ...CURRENT, old: old(MAPS) },
  },
  {
    name: 'an old source that must not answer',
    needs: { ...SHOP, ...LIMITS },
    sources: [failing(MAPS)],
    mayUse: false,
    error: 'stale',
    reads: READ,
  },
  { name: 'a new namespace', needs: NEW, error: 'not-covered', reads: { ...CURRENT, lacksNamespace: true } },
  { name: 'a namespace that format 1 lacks', needs: NEW, created: undefined, error: 'not-covered', reads: CURRENT },
  {
    name: 'a new namespace, just after their list has failed',
    needs: NEW,
    sources: [failing('namespaces', 60)],
    error: 'stale',
    reads: { ...CURRENT, lacksNamespace: true },
  },
  {
    name: 'a new namespace, long after that',
    needs: NEW,
    sources: [failing('namespaces', 61)],
    error: 'stale',
    reads: READ,
  },
  {
    name: 'a param in a new namespace, whose list must not answer',
    needs: { params: [paramNeed('new')] },
    sources: [failing('namespaces')],
    mayUse: false,
    error: 'stale',
    reads: CURRENT,
  },
  { name: 'a kind that the snapshot lacks', needs: LIMITS, params: {}, error: 'not-covered', reads: CURRENT },
  {
    name: 'a right that RBAC cannot judge',
    needs: { access: [RIGHT] },
    error: 'not-covered',
    reads: { ...CURRENT, unknownRight: RIGHT },
  },
  {
    name: 'such a right, by old roles',
    needs: { access: [RIGHT] },
    sources: [failing('RBAC')],
    error: 'not-covered',
    reads: { ...READ, unknownRight: RIGHT, old: old('RBAC') },
  },
  {
    name: 'an evicted snapshot',
    needs: SHOP,
    snapshot: undefined,
    error: 'unavailable',
    reads: { ...READ, isEvicted: true },
  },
  {
    name: 'no snapshot',
    needs: SHOP,
    snapshot: undefined,
    reference: { id: undefined },
    error: 'unavailable',
    reads: READ,
  },
])('a decision learns what its answer rests on: $name', async ({ name: _, error, reads, ...row }) => {
  const asked = await ask(row);
  expect({ error: asked.error?.code, reads: asked.reads }).toEqual({ error, reads });
});

it.each([
  { reference: { live: {} }, code: 'unavailable', says: 'it has no POSTERN_UNSEALING_KEY' },
  { reference: {}, code: 'unavailable', says: 'were evicted from memory' },
  { reference: { failure: 'S3 is down' }, code: 'unavailable', says: 'S3 is down' },
  { reference: { id: undefined }, code: 'unavailable', says: 'the store has no snapshot' },
  { reference: { id: undefined, failure: 'S3 is down' }, code: 'unavailable', says: 'S3 is down' },
  { reference: { id: undefined, isTooLarge: true, failure: 'too large' }, code: 'too-large', says: 'too large' },
])('without a snapshot, the error says "$says"', async ({ reference, code, says }) => {
  const { error } = await ask({ needs: SHOP, snapshot: undefined, reference });
  expect(error).toMatchObject({ code, message: expect.stringContaining(says) });
});

it.each([
  { name: 'a right', needs: { access: [RIGHT] }, says: 'RBAC does not grant the right to use pods' },
  {
    name: 'a URL path',
    needs: { access: [{ ...RIGHT, resource: undefined, path: '/secret' }] },
    says: 'the right to use a URL path',
  },
  {
    name: 'a sealed Secret',
    needs: { params: [paramNeed('shop'), paramNeed('shop', 'Secret')] },
    says: 'need `secretParams: true`',
  },
  {
    name: 'a Secret in a new namespace',
    needs: { params: [paramNeed('new', 'Secret')] },
    params: { 'v1/Secret': [] },
    says: 'push newer ones',
  },
  { name: 'a new namespace', needs: NEW, says: 'push newer ones' },
])('the error for $name says what is missing', async ({ name: _, says, ...row }) => {
  expect((await ask(row)).error.message).toContain(says);
});

it('a param that an old source lacks is in doubt', async () => {
  const { facts } = await ask({ needs: LIMITS, params: { 'v1/ConfigMap': [] }, sources: [failing(MAPS)] });
  expect(facts.params.get('p')).toEqual({ kind: 'absent', doubt: expect.stringContaining(MAPS) });
});

it.each([
  { name: 'current', isOffered: true },
  { name: 'lagging', sources: [lagging('namespaces')] },
  { name: 'old', sources: [failing('namespaces')] },
  { name: 'answered by an earlier snapshot', kept: new Map([['namespaces', snapshotWith()]]) },
  { name: 'evicted', snapshot: undefined },
])('a namespace is offered unasked only if its source is current: $name', ({ name: _, isOffered = false, ...row }) => {
  const source = sourceWith(row);
  const facts = source.atHand('shop');
  expect({ isOffered: facts.namespaces.has('shop'), reads: source.reads }).toEqual({ isOffered, reads: UNREAD });

  facts.onNamespaceRead?.();
  expect(source.reads).toEqual(isOffered ? CURRENT : UNREAD);
});

describe('an earlier snapshot with a newer state of one source', () => {
  const keptFor = (earlier) => new Map([[MAPS, earlier]]);

  it.each([
    { name: 'answers for that source alone', earlier: snapshotWith({ origin: 'earlier' }), origin: 'earlier' },
    { name: 'yields if it was made for other policies', earlier: snapshotWith({ params: {} }), origin: 'newest' },
    { name: 'yields if it was evicted', earlier: undefined, origin: 'newest' },
  ])('$name', async ({ earlier, origin }) => {
    const { facts } = await ask({ needs: { ...SHOP, ...LIMITS }, kept: keptFor(earlier) });
    expect(facts.params.get('p').value[0].origin).toBe(origin);
    expect(facts.namespaces.get('shop').value.origin).toBe('newest');
  });

  const leftOut = [{ name: MAPS, leftOut: [{ namespace: 'shop', largest: 'a' }] }];

  it.each([
    {
      lacks: 'the namespace',
      earlier: { params: { 'v1/ConfigMap': [] }, created: new Map(), namespaces: new Map() },
      code: 'not-covered',
    },
    { lacks: 'large objects', earlier: { sources: leftOut }, code: 'too-large' },
  ])('does not yield to the older state if it lacks $lacks', async ({ earlier, code }) => {
    expect((await ask({ needs: LIMITS, kept: keptFor(snapshotWith(earlier)) })).error).toMatchObject({ code });
  });
});

const CREATION = { operation: 'CREATE', resource: { group: '', resource: 'namespaces' }, namespace: 'new' };

it.each([
  { name: 'its creation', request: CREATION, isKnown: true },
  {
    name: 'its creation, by an earlier snapshot',
    request: CREATION,
    kept: new Map([[MAPS, snapshotWith()]]),
    isKnown: true,
  },
  { name: 'its creation, in format 1', request: CREATION, created: undefined, isKnown: true },
  { name: 'its update', request: { ...CREATION, operation: 'UPDATE' } },
  { name: 'a Pod in it', request: { ...CREATION, resource: { group: '', resource: 'pods' } } },
  {
    name: 'a custom resource of that name',
    request: { ...CREATION, resource: { group: 'example.com', resource: 'namespaces' } },
  },
])('a new namespace is known to have no params only in its creation: $name', async ({ name: _, isKnown, ...row }) => {
  const { facts } = await ask({ needs: { params: [paramNeed('new')] }, ...row });
  expect(facts?.params.get('p')).toEqual(isKnown && { kind: 'absent' });
});

describe('the facts of `serve -f`', () => {
  const params = { 'v1/ConfigMap': [], 'postern.dev/v1/AssumedNamespace': [{ metadata: { name: 'invalid' } }] };

  it("assume a namespace that no file has, with Kubernetes' defaults", async () => {
    const { facts } = await ask({ needs: { namespaces: ['shop', 'new'], params: [paramNeed('other')] }, params });

    expect(facts.namespaces.get('shop').value.origin).toBe('newest');
    expect(facts.namespaces.get('new').value.metadata.labels).toEqual({ 'kubernetes.io/metadata.name': 'new' });
    expect(facts.params.get('p')).toEqual({ kind: 'absent' });
  });

  it('do not assume one whose file was refused', async () => {
    expect((await ask({ needs: { namespaces: ['invalid'] }, params })).error).toMatchObject({ code: 'not-covered' });
  });
});

it.each([
  { name: 'a current snapshot', snapshot: snapshotWith() },
  {
    name: 'objects that were left out',
    snapshot: snapshotWith({ sources: [{ name: 'namespaces', leftOut: [{ namespace: 'shop' }] }] }),
  },
  { name: 'an old source', snapshot: snapshotWith({ sources: [failing('namespaces')] }), error: 'stale' },
])('a probe with $name fails: $error', async ({ snapshot, error }) => {
  const answer = probeSource({ reference: {}, snapshot, now: NOW }).answer(needsOf(SHOP));
  expect(
    await answer.then(
      () => undefined,
      ({ code }) => code,
    ),
  ).toBe(error);
});

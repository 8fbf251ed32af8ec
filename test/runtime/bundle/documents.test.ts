import { describe, expect, it } from 'vitest';
import type { CompiledPolicies } from '#engine/policy';
import {
  type BundleStore,
  bundleKey,
  type Candidate,
  type Channel,
  channelKey,
  decodeChannel,
  decodeCluster,
  digestFor,
  encodeBundle,
  encodeChannel,
  encodeCluster,
  isName,
  publish,
  readChannel,
  readRevision,
  toBytes,
} from '#runtime/bundle';
import { memoryStore } from '#runtime/store/memory.ts';

const digest = `sha256-${'a'.repeat(64)}`;
const other = `sha256-${'b'.repeat(64)}`;

describe('decodeCluster', () => {
  it.each([
    [{}, 1],
    [{ routings: [] }, 2],
    [{ keys: [`ed25519:${'A'.repeat(43)}`] }, 5],
    [{ routings: [], keys: [`ed25519:${'A'.repeat(43)}`, `ed25519:${'B'.repeat(43)}`] }, 5],
  ])('a document with %j has format %i', (fields, format) => {
    const cluster = { channel: 'a', tokens: [digest], ...fields };
    const bytes = encodeCluster(cluster);
    expect(JSON.parse(new TextDecoder().decode(bytes)).cluster).toBe(format);
    expect(decodeCluster(bytes)).toEqual(cluster);
  });

  it('one or two tokens, a channel, and perhaps facts and a version', () => {
    expect(decodeCluster(toBytes(JSON.stringify({ cluster: 1, channel: 'stable', tokens: [digest, other] })))).toEqual({
      channel: 'stable',
      tokens: [digest, other],
    });
    const facts = { source: 'snapshot', maxAgeSeconds: 60 };
    expect(decodeCluster(toBytes(JSON.stringify({ cluster: 1, channel: 'a', tokens: [digest], facts })))).toMatchObject(
      { facts },
    );
    const version = { kubernetes: '1.37', celCosts: '1.36' };
    expect(
      decodeCluster(toBytes(JSON.stringify({ cluster: 1, channel: 'a', tokens: [digest], ...version }))),
    ).toMatchObject(version);
  });

  it.each<readonly [string, unknown]>([
    ['text that is not JSON', undefined],
    ['a list', []],
    ['no version', { channel: 'a', tokens: [digest] }],
    ['a newer version', { cluster: 11, channel: 'a', tokens: [digest] }],
    ['a key that is none', { cluster: 5, channel: 'a', tokens: [digest], keys: ['ssh-ed25519 AAAA'] }],
    ['an empty list of keys', { cluster: 5, channel: 'a', tokens: [digest], keys: [] }],
    ['an unknown member', { cluster: 1, channel: 'a', tokens: [digest], allowedAddresses: ['10.0.0.0/8'] }],
    ['no channel', { cluster: 1, tokens: [digest] }],
    ['an invalid channel name', { cluster: 1, channel: '../x', tokens: [digest] }],
    ['no tokens', { cluster: 1, channel: 'a' }],
    ['an empty list of tokens', { cluster: 1, channel: 'a', tokens: [] }],
    ['a token in plain text', { cluster: 1, channel: 'a', tokens: ['secret'] }],
    ['a patch release', { cluster: 1, channel: 'a', tokens: [digest], kubernetes: '1.36.8' }],
    ['an unknown source of facts', { cluster: 1, channel: 'a', tokens: [digest], facts: { source: 'live' } }],
    [
      'facts of a negative age',
      { cluster: 1, channel: 'a', tokens: [digest], facts: { source: 'snapshot', maxAgeSeconds: -1 } },
    ],
  ])('%s is refused', (_, document) => {
    expect(() => decodeCluster(toBytes(JSON.stringify(document) ?? 'no'))).toThrowError(
      expect.objectContaining({ name: 'BundleError' }),
    );
  });

  it.each([
    ['prod', true],
    ['eu-west-1.prod', true],
    ['a'.repeat(63), true],
    ['a'.repeat(64), false],
    ['', false],
    ['Prod', false],
    ['-a', false],
    ['a/b', false],
    ['..', false],
    [7, false],
  ])('%j as a name: %s', (text, expected) => {
    expect(isName(text)).toBe(expected);
  });
});

describe('decodeChannel', () => {
  const createdAt = '2026-01-02T03:04:05Z';

  it.each<readonly [string, Channel]>([
    ['only what is required', { revision: 7, digest, createdAt }],
    ['an expiry', { revision: 7, digest, createdAt, expires: '2026-02-01T00:00:00Z' }],
    [
      'a candidate for some clusters',
      { revision: 7, digest, createdAt, candidate: { digest: other, clusters: ['a'] } },
    ],
    ['a shadow', { revision: 7, digest, createdAt, candidate: { digest: other, shadow: true } }],
    ['changes', { revision: 7, digest, createdAt, changes: ['+ a'], reason: 'x', restored: 3 }],
  ])('%s comes back as it was encoded', (_, channel) => {
    expect(decodeChannel(encodeChannel(channel))).toEqual(channel);
  });

  it.each<readonly [string, object]>([
    ['revision 0', { channel: 1, revision: 0, digest }],
    ['a path for a digest', { channel: 1, revision: 1, digest: '../../x' }],
    ['a newer version', { channel: 11, revision: 1, digest }],
    ['an unknown member', { channel: 1, revision: 1, digest, onlyFor: ['a'] }],
    ['an invalid expiry', { channel: 1, revision: 1, digest, expires: 'soon' }],
    ['a candidate without a digest', { channel: 1, revision: 1, digest, candidate: { percent: 10 } }],
    ['a share above 100 %', { channel: 1, revision: 1, digest, candidate: { digest, percent: 101 } }],
  ])('%s is refused', (_, document) => {
    expect(() => decodeChannel(toBytes(JSON.stringify(document)))).toThrowError(
      expect.objectContaining({ name: 'BundleError' }),
    );
  });
});

describe('the bundle of a cluster', () => {
  const names = Array.from({ length: 1000 }, (_, index) => `cluster-${index}`);
  const chosen = (candidate: Omit<Candidate, 'digest'>): readonly string[] =>
    names.filter(
      (name) =>
        digestFor({ revision: 1, digest, createdAt: '', candidate: { digest: other, ...candidate } }, name) === other,
    );

  it('is the candidate for the clusters that it names', () => {
    expect(chosen({ clusters: ['cluster-7', 'cluster-9'] })).toEqual(['cluster-7', 'cluster-9']);
  });

  it('is the candidate for a share of all, and clusters stay in a share that grows', () => {
    const [ten, fifty] = [chosen({ percent: 10 }), chosen({ percent: 50 })];
    expect(ten.length).toBeGreaterThan(50);
    expect(ten.length).toBeLessThan(150);
    expect(ten.filter((name) => !fifty.includes(name))).toEqual([]);
    expect(chosen({ percent: 100 })).toEqual(names);
  });

  it('is never a shadow', () => {
    expect(chosen({ shadow: true, percent: 100 })).toEqual([]);
  });
});

describe('moving a channel', () => {
  const bundle = (kubernetes: string) =>
    encodeBundle({ compiled: { kubernetes, validating: [], mutating: [], params: [] } as unknown as CompiledPolicies });

  it('stores the bundle, raises the revision, and keeps the revisions before', async () => {
    const store = memoryStore();
    const [one, two] = [await bundle('one'), await bundle('two')];
    const first = { revision: 1, digest: one.digest, createdAt: 't1', reason: 'publish' };
    const second = { revision: 2, digest: two.digest, createdAt: 't2', reason: 'publish' };
    expect(await publish(store, 'stable', one, 't1')).toEqual(first);
    expect(await publish(store, 'stable', two, 't2')).toEqual(second);
    expect((await readChannel(store, 'stable'))?.channel).toEqual(second);
    expect(await readRevision(store, 'stable', 1)).toEqual(first);
    expect((await store.get(bundleKey(one.digest))).kind).toBe('object');
  });

  it('of two writers at the same time one wins, and the other is told', async () => {
    const store = memoryStore();
    await publish(store, 'stable', await bundle('one'), 't1');
    const [two, three] = [await bundle('two'), await bundle('three')];
    const moved = await Promise.all([publish(store, 'stable', two, 't2'), publish(store, 'stable', three, 't3')]);
    expect(moved.filter((channel) => channel === undefined)).toHaveLength(1);
  });

  it('the revision rises also when the channel was deleted', async () => {
    const inner = memoryStore();
    for (const name of ['1', '2', '3', '4', '5']) await publish(inner, 'stable', await bundle(name), name);
    const store: BundleStore = {
      ...inner,
      get: async (key, options) => (key === channelKey('stable') ? { kind: 'missing' } : inner.get(key, options)),
      putIfAbsent: async (key, bytes) =>
        key === channelKey('stable') ? { kind: 'stored', etag: '' } : inner.putIfAbsent(key, bytes),
    };
    expect(await publish(store, 'stable', await bundle('6'), '6')).toMatchObject({ revision: 6 });
  });

  it('a damaged bundle of the same name is replaced', async () => {
    const store = memoryStore();
    const one = await bundle('one');
    await store.putIfAbsent(bundleKey(one.digest), toBytes('damaged'));
    await publish(store, 'stable', one, 't1');
    expect(await store.get(bundleKey(one.digest))).toMatchObject({ kind: 'object', bytes: one.bytes });
  });
});

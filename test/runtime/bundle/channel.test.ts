import { describe, expect, it } from 'vitest';
import type { CompiledPolicies } from '#engine/policy';
import {
  type BundleStore,
  bundleKey,
  type Candidate,
  type Channel,
  channelKey,
  decodeChannel,
  digestFor,
  encodeBundle,
  encodeChannel,
  moveChannel,
  publish,
  readChannel,
  readRevision,
  storeBundle,
  toBytes,
} from '#runtime/bundle';
import { revisionKey } from '#runtime/bundle/keys.ts';
import { memoryStore } from '#runtime/store/memory.ts';

const digest = `sha256-${'a'.repeat(64)}`;
const other = `sha256-${'b'.repeat(64)}`;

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
    ['a newer version', { channel: 13, revision: 1, digest }],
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

describe('a channel', () => {
  const at = (revision) => ({ revision, digest, createdAt: 't1' });

  it('and a revision that the store lacks are undefined', async () => {
    expect(await readChannel(memoryStore(), 'stable')).toBeUndefined();
    expect(await readRevision(memoryStore(), 'stable', 1)).toBeUndefined();
  });

  it.each([1, 2, 3, 6, 7, 8])('that was deleted at revision %i goes on with the next number', async (last) => {
    const store = memoryStore();
    for (let revision = 1; revision <= last; revision++)
      await store.putIfAbsent(revisionKey('stable', revision), encodeChannel(at(revision)));

    expect(await moveChannel(store, 'stable', undefined, { digest }, 't2')).toMatchObject({ revision: last + 1 });
  });

  it('gets the copy that its last writer has left out, so that a rollback finds it', async () => {
    const store = memoryStore();
    await store.putIfAbsent(channelKey('stable'), encodeChannel(at(4)));

    await moveChannel(store, 'stable', await readChannel(store, 'stable'), { digest: other }, 't2');
    expect(await readRevision(store, 'stable', 4)).toEqual(at(4));
  });

  it('has moved although its copy cannot be written', async () => {
    const inner = memoryStore();
    const putIfAbsent = (key, bytes) =>
      key === channelKey('stable') ? inner.putIfAbsent(key, bytes) : Promise.reject(new Error('down'));

    expect(await moveChannel({ ...inner, putIfAbsent }, 'stable', undefined, { digest }, 't1')).toEqual(at(1));
  });

  it('that functions would refuse for its size is not written', async () => {
    const store = memoryStore();
    const content = { digest, reason: 'x'.repeat(4 * 1024 * 1024) };

    await expect(moveChannel(store, 'stable', undefined, content, 't1')).rejects.toMatchObject({ code: 'too-large' });
    expect(await store.list('')).toEqual([]);
  });
});

it('a sound bundle is never overwritten, and storing it needs no more than the permission to create', async () => {
  const inner = memoryStore();
  const refuse = () => Promise.reject(new Error('denied'));
  const bundle = { digest, bytes: toBytes('policies') };

  await storeBundle({ ...inner, get: refuse, putIfMatch: refuse }, bundle);
  await storeBundle({ ...inner, putIfMatch: refuse }, bundle);
  await storeBundle({ ...inner, get: async () => ({ kind: 'missing' }), putIfMatch: refuse }, bundle);
  expect(await inner.get(bundleKey(digest))).toMatchObject({ bytes: bundle.bytes });
});

// Format 1 stores only the percent, so each release must choose the same clusters.
it.each([
  { cluster: 'a', share: 97 },
  { cluster: 'ab', share: 5 },
  { cluster: 'prod', share: 95 },
])('the cluster $cluster is a canary above $share percent', ({ cluster, share }) => {
  const runs = (percent) => digestFor({ digest, candidate: { digest: other, percent } }, cluster);
  expect(runs(share)).toBe(digest);
  expect(runs(share + 1)).toBe(other);
  expect(runs(undefined)).toBe(digest);
});

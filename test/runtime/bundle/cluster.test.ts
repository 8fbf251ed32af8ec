import { describe, expect, it } from 'vitest';
import { toBytes } from '#runtime/bundle';
import { decodeCluster, encodeCluster, isOlder, snapshotSigners, timeAfter } from '#runtime/bundle/cluster.ts';

const digest = `sha256-${'a'.repeat(64)}`;
const other = `sha256-${'b'.repeat(64)}`;

describe('decodeCluster', () => {
  it.each([
    {},
    { routings: [], keys: [`ed25519:${'A'.repeat(43)}`, `ed25519:${'B'.repeat(43)}`] },
    { suspensions: [], connection: { excludedNamespaces: ['team-*'] } },
  ])('a document with %j is stored as it is, with a format that older peers refuse', (fields) => {
    const cluster = { channel: 'a', tokens: [digest], ...fields };
    const bytes = encodeCluster(cluster);
    expect(JSON.parse(new TextDecoder().decode(bytes))).toEqual({ cluster: 11, ...cluster });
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
    ['a newer version', { cluster: 13, channel: 'a', tokens: [digest] }],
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
});

it('a removed cluster is removed, whatever else its document says', () => {
  const document = { cluster: 1, removed: true, revision: 3, unknown: 1 };
  expect(decodeCluster(toBytes(JSON.stringify(document)))).toEqual({ removed: true, revision: 3 });
  expect(decodeCluster(encodeCluster({ removed: true }))).toEqual({ removed: true });
});

it.each([
  { name: 'an earlier time, even with a higher revision', document: { createdAt: 't1', revision: 9 }, isOlder: true },
  { name: 'a later time, even with a lower revision', document: { createdAt: 't3', revision: 1 }, isOlder: false },
  { name: 'the same time and a lower revision', document: { createdAt: 't2', revision: 4 }, isOlder: true },
  { name: 'the same time and revision', document: { createdAt: 't2', revision: 5 }, isOlder: false },
  { name: 'the same time and a higher revision', document: { createdAt: 't2', revision: 6 }, isOlder: false },
  { name: 'the same time and no revision', document: { createdAt: 't2' }, isOlder: true },
  { name: 'no time', document: { revision: 9 }, isOlder: true },
])('a document with $name is older: $isOlder', (row) => {
  expect(isOlder(row.document, { createdAt: 't2', revision: 5 })).toBe(row.isOlder);
});

it.each([
  { name: 'the first one', before: undefined, time: 't2' },
  { name: 'a right clock', before: { createdAt: 't1' }, time: 't2' },
  { name: 'a clock that is behind', before: { createdAt: 't3' }, time: 't3' },
])('a revision is never dated before the last one: $name', ({ before, time }) => {
  expect(timeAfter(before, 't2')).toBe(time);
});

it.each([
  { name: 'no facts', cluster: {}, signers: [] },
  { name: 'its own keys', cluster: { keys: ['own'], facts: { source: 'snapshot' } }, signers: ['own'] },
  {
    name: 'a key for facts',
    cluster: { keys: ['own'], facts: { source: 'snapshot', key: 'k' } },
    signers: ['k', 'own'],
  },
  { name: 'live facts', cluster: { facts: { source: 'live', key: 'k' } }, signers: [] },
])('only the keys that its document names may sign the snapshot of a cluster with $name', ({ cluster, signers }) => {
  expect(snapshotSigners(cluster)).toEqual(signers);
});

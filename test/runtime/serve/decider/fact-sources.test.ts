import { expect, it } from 'vitest';
import { createSealingKey, gzip, seal, toBytes } from '#runtime/bundle';
import { decodeSnapshot, liveSources, parseInPieces, snapshotIdsOf } from '#runtime/serve/decider/fact-sources.ts';

const packed = (document) => gzip(toBytes(JSON.stringify(document)));
const SCOPE = { namespaces: false, access: false, params: [] };
const SNAPSHOT = { facts: 2, time: '2027-01-01T00:00:00Z', scope: SCOPE, created: {}, params: { 'v1/ConfigMap': [] } };

it.each([
  { name: 'no facts', facts: undefined, ids: [] },
  { name: 'no snapshot', facts: {}, ids: [] },
  { name: 'changes', facts: { id: 'a', baseId: 'b' }, ids: ['b', 'a'] },
  { name: 'a kept source', facts: { id: 'a', kept: [{ id: 'c', baseId: 'd' }] }, ids: ['d', 'c', 'a'] },
])('a review with $name keeps $ids in memory', ({ facts, ids }) => {
  expect(snapshotIdsOf(facts)).toEqual(ids);
});

const key = await createSealingKey();
const sealed = await seal(key.publicKey, '[{"metadata":{"name":"password"}}]');

it.each([
  { name: 'no Secrets', document: SNAPSHOT, unsealingKey: key.privateKey, kinds: ['v1/ConfigMap'] },
  {
    name: 'the key',
    document: { ...SNAPSHOT, secrets: sealed },
    unsealingKey: key.privateKey,
    kinds: ['v1/ConfigMap', 'v1/Secret'],
  },
  { name: 'no key', document: { ...SNAPSHOT, secrets: sealed }, kinds: ['v1/ConfigMap'], sealedSecrets: sealed },
])('with $name, a snapshot has $kinds', async ({ document, unsealingKey, kinds, sealedSecrets }) => {
  const snapshot = await decodeSnapshot(packed(document), unsealingKey, parseInPieces);
  expect([...snapshot.params.keys()]).toEqual(kinds);
  expect(snapshot.sealedSecrets).toBe(sealedSecrets);
});

it.each([
  { name: 'was too large for its sender', document: { isTooLarge: true }, code: 'too-large' },
  { name: 'has no time', document: { facts: 1 }, code: 'unavailable' },
])('a snapshot that $name is $code', async ({ document, code }) => {
  await expect(decodeSnapshot(packed(document))).rejects.toMatchObject({ code });
});

const API = { server: 'https://a.example.com', certificate: 'c', token: 't' };

it.each([
  { name: 'the same cluster', cluster: 'prod', facts: API, calls: [] },
  { name: 'another cluster', cluster: 'dev', facts: API, calls: ['waits', 7] },
  { name: 'a new token', cluster: 'prod', facts: { ...API, token: 'new' }, calls: ['waits', 7] },
  { name: 'a new server', cluster: 'prod', facts: { ...API, server: 'https://b.example.com' }, calls: ['waits', 7] },
])("a live fact is cached only for its own cluster's API: $name", async ({ cluster, facts, calls }) => {
  const connectApi = () => async (request) => {
    request.onData(7);
    return { status: 200, text: '{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"shop"}}' };
  };
  const sourceFor = liveSources(connectApi, () => 0);
  const needs = { namespaces: ['shop'], params: [], access: [] };
  await sourceFor('prod', API, 5_000, {}).answer(needs);

  const seen = [];
  const watchers = { onWait: () => seen.push('waits'), onData: (bytes) => seen.push(bytes) };
  const { namespaces } = await sourceFor(cluster, facts, 5_000, watchers).answer(needs);

  expect(namespaces.get('shop').kind).toBe('found');
  expect(seen).toEqual(calls);
});

/** A compact snapshot answers as the whole one does, also under changes. */
import { describe, expect, it } from 'vitest';
import { parseJson, stringifyJson } from '#engine/values';
import { gzip, toBytes } from '#runtime/bundle';
import { answerFrom, readChanges, readSnapshot, snapshotWithChanges } from '#runtime/facts';
import { openTables, packTables } from '#runtime/facts/compact.ts';
import { DEFLATE } from '#runtime/facts/shard-codec.ts';
import { sharesOf } from '#runtime/serve/decider/memory.ts';
import { createObjectCache } from '#runtime/serve/decider/object-cache.ts';
import { snapshotKind } from '#runtime/serve/decider/object-kinds.ts';

const NAMES = [...Array.from({ length: 150 }, (_, index) => `team-${index}`), 'team', 'large'].sort();
const MAPS = { apiVersion: 'v1', kind: 'ConfigMap', resource: 'configmaps', name: 'rules' };
const NODES = { apiVersion: 'v1', kind: 'Node', resource: 'nodes', name: 'one' };
const PODS = { apiVersion: 'v1', kind: 'Pod', resource: 'pods', namespaced: true, verb: 'list', fields: [] };
/** It looks like the line of another namespace in a shard. */
const FORGED = '\n"namespaces"\t"absent"\t{"metadata":{}}\n€';

const inEach = (name, make) =>
  NAMES.filter((_, index) => index % 5 !== 4)
    .map((namespace) => ({ metadata: { name, namespace }, ...make(namespace) }))
    .sort((a, b) => (`${a.metadata.namespace}/` < `${b.metadata.namespace}/` ? -1 : 1));
const bindingTo = (kind, user) => ({ roleRef: { kind, name: 'use' }, subjects: [{ kind: 'User', name: user }] });
const domainOf = (name) => (name === 'team-1' ? '*.7.example.com' : `${name}.${name.at(-1)}.example.com`);
const rules = [{ apiGroups: ['*'], resources: ['*'], verbs: ['use'] }];

const TEXT = stringifyJson({
  facts: 3,
  time: '2027-01-01T00:00:00Z',
  scope: {
    namespaces: true,
    access: true,
    params: [
      { ...MAPS, namespaced: true },
      { ...NODES, namespaced: false },
    ],
    lookups: [PODS],
  },
  created: Object.fromEntries([...NAMES.map((name) => [name, '2026-01-01T00:00:00Z']), ['left-out', '']]),
  namespaces: NAMES.map((name) => ({ metadata: { name, annotations: { note: FORGED } } })),
  params: {
    'v1/ConfigMap': inEach('rules', (name) => ({
      numbers: parseJson('[1.0,9007199254740993]'),
      text: name.repeat(name === 'large' ? 20_000 : 1),
    })),
    'v1/Node': [{ metadata: { name: 'one' } }],
    'postern.dev/v1/Sender': [{ metadata: { name: 'sender' }, delayMs: 1_100 }],
  },
  objects: [inEach('web', (name) => ({ host: name.at(-1), domain: domainOf(name) }))],
  rbac: {
    clusterroles: [{ metadata: { name: 'use' }, rules }],
    clusterrolebindings: [{ metadata: { name: 'use' }, ...bindingTo('ClusterRole', 'admin') }],
    roles: inEach('use', () => ({ rules })),
    rolebindings: inEach('use', () => bindingTo('Role', 'jane')),
  },
});

const CHANGES = readChanges({
  time: '2027-01-01T00:00:01.000Z',
  facts: 8,
  base: { slot: 0, digest: '' },
  sender: {},
  changes: {
    namespaces: { put: [{ metadata: { name: 'absent' } }], deleted: ['team-1'] },
    'params/v1/ConfigMap': { put: [{ metadata: { name: 'rules', namespace: 'team' } }], deleted: ['team-0/rules'] },
    'objects/0': { put: [{ metadata: { name: 'new', namespace: 'team' }, host: '0' }], deleted: ['team-0/web'] },
    'rbac/rolebindings': { put: [], deleted: ['team-0/use'] },
  },
});

const lookupBy = (field, match, ...values) => ({ objects: [{ ...PODS, where: { path: [field], values, match } }] });
const INDEXED = [
  lookupBy('host', 'equal', '0'),
  lookupBy('host', 'equal', 'none', '7'),
  ...['team-20.0.example.com', 'new.7.example.com', '*.0.example.com', '*.team.7.example.com', '.0.example.com'].map(
    (host) => lookupBy('domain', 'host', host),
  ),
];

const NEEDS = [
  { params: [NODES] },
  ...INDEXED,
  lookupBy('domain', 'host', '*.example.com'),
  lookupBy('domain', 'wildcards', 'team-2*'),
  { objects: [PODS] },
  ...[...NAMES, 'absent', 'left-out'].flatMap((namespace) => [
    { namespaces: [namespace] },
    { params: [{ ...MAPS, namespace }] },
    { objects: [{ ...PODS, namespace }] },
    ...['jane', 'admin'].map((username) => ({
      access: [{ user: { username }, verb: 'use', resource: { group: '', resource: 'pods', namespace } }],
    })),
  ]),
];

function answersOf(snapshot, all = NEEDS) {
  return all.map((needs) => {
    try {
      return answerFrom(snapshot, { namespaces: [], params: [], access: [], ...needs });
    } catch ({ code, message }) {
      expect(code, message).toBe('not-covered');
      return message;
    }
  });
}

const whole = readSnapshot(parseJson(TEXT));

it('gives the same answers', () => {
  const snapshot = openTables(packTables(whole, TEXT.length, DEFLATE), DEFLATE).snapshotOf(whole);

  expect(answersOf(snapshotWithChanges(snapshot, CHANGES), INDEXED)).toEqual(
    answersOf(snapshotWithChanges(whole, CHANGES), INDEXED),
  );
  expect(answersOf(snapshot)).toEqual(answersOf(whole));
  expect(answersOf(snapshotWithChanges(snapshot, CHANGES))).toEqual(answersOf(snapshotWithChanges(whole, CHANGES)));
  expect([...snapshot.namespaces.keys()].sort()).toEqual(NAMES);
});

it('counts what it keeps decoded: a large object, and a list that a look-up needs whole, but not one by a value', () => {
  const { snapshotOf, unpackedLength, indexBytes } = openTables(packTables(whole, TEXT.length, DEFLATE), DEFLATE);
  const before = unpackedLength();
  expect(Math.round(before / 1_000)).toBe(100);

  answersOf(snapshotOf(whole), INDEXED);
  expect([unpackedLength(), indexBytes() > 0]).toEqual([before, true]);

  answersOf(snapshotOf(whole));
  expect((unpackedLength() - before) / stringifyJson(whole.objects[0]).length).toBeCloseTo(1, 1);
});

describe('in a cache', () => {
  const MANY = Array.from({ length: 4_000 }, (_, at) => ({ metadata: { name: 'web', namespace: `team-${at}` } }));
  const scope = { namespaces: false, access: false, params: [], lookups: [PODS] };
  const stored = (objects) =>
    gzip(toBytes(stringifyJson({ facts: 3, time: '2027-01-01T00:00:00Z', scope, objects: [objects] })));
  const sectionWith = (decoded) =>
    createObjectCache({ ...sharesOf(), decoded }, Date.now).section(snapshotKind(undefined));
  const IDS = ['a 1', 'b 1', 'c 1', 'd 1', 'e 1'];

  it('lists that reviews unpack are evicted without a new snapshot, and are not compacted again', async () => {
    const snapshots = sectionWith(500_000);
    for (const id of [...IDS, 'y 1', 'z 1']) await snapshots.add(id, stored(MANY));
    for (const id of IDS) await snapshots.restore(id);

    for (const id of IDS) answersOf(snapshots.peek(id), [{ objects: [PODS] }]);

    expect(snapshots.peek('a 1')).toBeUndefined();
    expect((await snapshots.restore('a 1')).shardedList).toBeUndefined();
  });

  it('a large snapshot evicts the last one before it is decoded', async () => {
    const snapshots = sectionWith(10_000_000);
    const large = stored([{ metadata: { name: 'web', namespace: 'team' }, text: '€'.repeat(1_100_000) }]);

    await snapshots.add('a 1', large);
    await snapshots.add('a 2', large);

    expect(snapshots.peek('a 1')).toBeUndefined();
  });
});

it.each([
  ['its time', '2027-01-01T00:00', '2027-01-01T00:01', true],
  ["its sender's note", '"delayMs":1100', '"delayMs":1234', true],
  ['a namespace', '"note"', '"other"', false],
  ['when a namespace was created', '2026-01-01', '2026-01-02', false],
  ['a param', '9007199254740993', '9007199254740992', false],
  ['an object', '"host":"0"', '"host":"1"', false],
  ['a role', '"verbs":["use"]', '"verbs":["get"]', false],
  ['a binding', '"jane"', '"june"', false],
  ['the authorizers', '"rbac":{', '"rbac":{"otherAuthorizers":true,', false],
])('the next version of a compact snapshot, which differs in %s', async (_, before, after, sharesShards) => {
  const snapshots = createObjectCache({ ...sharesOf(), decoded: 500_000 }, Date.now).section(snapshotKind(undefined));
  for (const id of ['prod 1', 'dev 1', 'test 1']) await snapshots.add(id, gzip(toBytes(TEXT)));
  const compact = await snapshots.restore('prod 1');
  expect(compact.shardedList).toBeDefined();

  const text = TEXT.replace(before, after);
  const [next, expected] = [await snapshots.add('prod 2', gzip(toBytes(text))), readSnapshot(parseJson(text))];

  expect(next.shardedList === compact.shardedList).toBe(sharesShards);
  expect([next.time, next.sender, answersOf(next)]).toEqual([expected.time, expected.sender, answersOf(expected)]);
  expect(compact.time).toBe(whole.time);
});

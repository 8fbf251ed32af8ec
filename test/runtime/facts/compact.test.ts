/** A compact snapshot answers as the whole one does, also under changes. */
import { expect, it } from 'vitest';
import { parseJson, stringifyJson } from '#engine/values';
import { gzip, toBytes } from '#runtime/bundle';
import { answerFrom, readChanges, readSnapshot, snapshotWithChanges } from '#runtime/facts';
import { compactSnapshot } from '#runtime/facts/compact.ts';
import { sharesOf } from '#runtime/serve/decide/memory.ts';
import { createObjectCache } from '#runtime/serve/decide/object-cache.ts';
import { snapshotKind } from '#runtime/serve/decide/object-kinds.ts';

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
  },
  objects: [inEach('web', (name) => ({ host: name.at(-1) }))],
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

const NEEDS = [
  { params: [NODES] },
  { objects: [PODS] },
  { objects: [{ ...PODS, where: { path: ['host'], values: ['0'], match: 'equal' } }] },
  ...[...NAMES, 'absent', 'left-out'].flatMap((namespace) => [
    { namespaces: [namespace] },
    { params: [{ ...MAPS, namespace }] },
    { objects: [{ ...PODS, namespace }] },
    ...['jane', 'admin'].map((username) => ({
      access: [{ user: { username }, verb: 'use', resource: { group: '', resource: 'pods', namespace } }],
    })),
  ]),
];

function answersOf(snapshot) {
  return NEEDS.map((needs) => {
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
  const { snapshot } = compactSnapshot(whole, TEXT.length);

  expect(answersOf(snapshot)).toEqual(answersOf(whole));
  expect(answersOf(snapshotWithChanges(snapshot, CHANGES))).toEqual(answersOf(snapshotWithChanges(whole, CHANGES)));
  expect([...snapshot.namespaces.keys()].sort()).toEqual(NAMES);
});

it('counts what it keeps decoded: a large object, and the list of a look-up across namespaces', () => {
  const { snapshot, unpackedLength } = compactSnapshot(whole, TEXT.length);
  const before = unpackedLength();
  expect(Math.round(before / 1_000)).toBe(100);

  answersOf(snapshot);
  expect(unpackedLength() - before).toBe(stringifyJson(whole.objects[0]).length);
});

it.each([
  ['its time', '2027-01-01T00:00', '2027-01-01T00:01', true],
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
  expect([next.time, answersOf(next)]).toEqual([expected.time, answersOf(expected)]);
  expect(compact.time).toBe(whole.time);
});

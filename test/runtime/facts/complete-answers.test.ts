/** A source gives what was asked for, all of it and nothing else, or says that it cannot. A wrong "there is none" could admit a violator. */
import { describe, expect, it } from 'vitest';
import { NO_FACTS } from '#engine/policy';
import {
  answerFrom,
  createLiveCache,
  holdsScope,
  isEmptyScope,
  isSecret,
  joinScopes,
  liveSource,
  mergeFacts,
  OVERSIZED,
  oversizedEntry,
  projection,
  readSnapshot,
} from '#runtime/facts';
import { decideAccess, readAccessRules } from '#runtime/facts/access-rules.ts';
import { decideByRbac, readRbac } from '#runtime/facts/rbac.ts';
import { objectsWhere } from '#runtime/facts/value-index.ts';

const NOTHING = { namespaces: false, access: false, params: [] };
const MAPS = { apiVersion: 'v1', kind: 'ConfigMap', resource: 'configmaps', namespaced: true };
const PARAM = { ...MAPS, namespace: 'shop', name: 'limits' };
const LOOKUP = { ...MAPS, verb: 'list', fields: [['data', 'a']] };
const needs = (some) => ({ kind: 'needs', namespaces: [], params: [], access: [], ...some });
const stored = (namespace, name) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace, name } });

describe('a scope', () => {
  const PARTS = [
    { namespaces: true },
    { access: true },
    { params: [PARAM] },
    ...[{ apiVersion: 'a/v1' }, { kind: 'Secret' }, { namespace: 'blog' }, { name: 'other' }].map((change) => ({
      params: [{ ...PARAM, ...change }],
    })),
    ...['a in (b)', 'a in (c)'].map((selector) => ({ params: [{ ...MAPS, selector }] })),
    ...[
      {},
      { apiVersion: 'a/v1' },
      { resource: 'pods' },
      { verb: 'get' },
      { namespace: 'blog' },
      { name: 'other' },
      { fields: [['data', 'b']] },
    ].map((change) => ({ lookups: [{ ...LOOKUP, namespace: 'shop', name: 'limits', ...change }] })),
  ].map((part) => ({ ...NOTHING, ...part }));

  it.each(PARTS.map((part, index) => [JSON.stringify(part), index]))(
    'holds only what it was made of: %s',
    (_, index) => {
      const [part, others] = [PARTS[index], joinScopes(PARTS.toSpliced(index, 1))];
      const all = joinScopes(PARTS);
      expect([holdsScope(all, part), holdsScope(others, part), holdsScope(others, all)]).toEqual([true, false, false]);
      expect([isEmptyScope(part), isEmptyScope(NOTHING), holdsScope(NOTHING, NOTHING)]).toEqual([false, true, true]);
    },
  );

  it('for all namespaces holds one of them, and needs every field', () => {
    const of = (lookup) => ({ ...NOTHING, lookups: [{ ...LOOKUP, ...lookup }] });
    expect(holdsScope(of({}), of({ namespace: 'shop' }))).toBe(true);
    expect(holdsScope(of({ namespace: 'shop' }), of({}))).toBe(false);
    expect(holdsScope(of({}), of({ fields: [...LOOKUP.fields, ['data', 'b']] }))).toBe(false);
  });

  it('knows a Secret', () => {
    const kinds = [
      ['v1', 'Secret'],
      ['v1', 'ConfigMap'],
      ['a/v1', 'Secret'],
    ];
    expect(kinds.map(([apiVersion, kind]) => isSecret({ apiVersion, kind }))).toEqual([true, false, false]);
  });
});

describe('a snapshot', () => {
  const objects = [stored('shop', 'a'), stored('shop', 'b'), stored('blog', 'a')];
  const sent = (more) => readSnapshot({ facts: 3, time: '2027-01-01T00:00:00Z', created: [], objects: [], ...more });
  const lookUp = (snapshot, need) =>
    answerFrom(snapshot, needs({ objects: [{ key: 'k', ...LOOKUP, ...need }] })).objects.get('k');
  const param = (snapshot, need) =>
    answerFrom(snapshot, needs({ params: [{ key: 'k', ...PARAM, ...need }] })).params.get('k');

  it.each([
    [{}, objects],
    [{ namespace: 'shop' }, objects.slice(0, 2)],
    [{ name: 'a' }, [objects[0], objects[2]]],
    [{ namespace: 'shop', name: 'b' }, [objects[1]]],
    [{ namespace: 'blog', where: { path: ['metadata', 'name'], values: ['a'], match: 'equal' } }, [objects[2]]],
    [{ namespace: 'shop', where: { path: ['metadata', 'name'], values: ['b'], match: 'equal' } }, [objects[1]]],
    [{ namespace: 'blog', name: 'b' }, undefined],
  ])('answers the look-up %j', (need, value) => {
    const scope = { ...NOTHING, lookups: [{ ...LOOKUP, resource: 'pods' }, LOOKUP] };
    const written = readSnapshot({
      facts: 1,
      namespaces: [{ metadata: { name: 'shop' } }],
      params: { 'v1/ConfigMap': objects, 'a/v1/ConfigMap': [stored('shop', 'b')], 'v1/Secret': [stored('shop', 'b')] },
    });
    for (const snapshot of [sent({ scope, objects: [[], objects] }), written])
      expect(lookUp(snapshot, need)).toEqual(value ? { kind: 'found', value } : { kind: 'absent' });
  });

  it.each([
    [[], 'not-covered'],
    [[{ resource: 'pods' }], 'not-covered'],
    [[{ resource: 'pods' }, {}], 'too-large'],
  ])('that left out %j for their size fails a look-up that it lacks as %s', (leftOut, code) => {
    const params = { [OVERSIZED]: leftOut.map((one) => oversizedEntry({ ...LOOKUP, ...one })) };
    expect(() => lookUp(sent({ scope: NOTHING, params }), {})).toThrow(expect.objectContaining({ code }));
  });

  it('says that a param is absent only where it has looked for it', () => {
    const looked = (...scopes) => sent({ scope: { ...NOTHING, params: scopes }, params: { 'v1/ConfigMap': [] } });
    const everywhere = { ...MAPS, name: 'limits' };
    expect(param(looked(everywhere, PARAM), {})).toEqual({ kind: 'absent' });
    for (const snapshot of [looked(everywhere), looked({ ...PARAM, name: 'other' })])
      expect(() => param(snapshot, {})).toThrow(expect.objectContaining({ code: 'not-covered' }));
    expect(() => param(looked({ ...PARAM, name: 'other' }), { namespace: undefined })).toThrow('hold no ConfigMap');
  });
});

it('facts of an earlier round stay', () => {
  const of = (key) => ({ ...NO_FACTS, objects: new Map([[key, { kind: 'absent' }]]) });
  const pairs = [
    [of('a'), of('b')],
    [of('a'), NO_FACTS],
    [NO_FACTS, of('b')],
  ];
  expect(pairs.map((pair) => [...mergeFacts(...pair).objects.keys()].join())).toEqual(['a,b', 'a', 'b']);
});

it.each([
  [[['spec', '**']], { rules: [{ host: 'a', port: 1 }], ports: { a: { host: 'b', port: 2 } } }],
  [[['spec', 'rules', '*', 'host']], { rules: [{ host: 'a' }] }],
  [
    [
      ['spec', 'ports', '*', 'host'],
      ['spec', 'ports', 'a', 'port'],
    ],
    { ports: { a: { host: 'b', port: 2 } } },
  ],
])('a looked-up object keeps the fields %j', (fields, spec) => {
  const whole = { spec: { rules: [{ host: 'a', port: 1 }], ports: { a: { host: 'b', port: 2 } } } };
  expect(projection({ ...LOOKUP, fields })(whole)).toEqual({ spec });
});

it('a path by name does not go into a list', () => {
  const filter = { path: ['a', 'b', 'c'], values: ['x'], match: 'equal' };
  expect(objectsWhere([{ a: [{ c: 'x' }] }, { a: null }], filter)).toEqual([]);
});

describe('the API of a cluster', () => {
  const answer = (callApi, ...namespaces) =>
    liveSource(
      callApi,
      createLiveCache(() => 0),
      () => 0,
      50,
    ).answer(needs({ namespaces }));
  const failing = (code) => () => Promise.reject(Object.assign(new Error(code), { code }));

  it('with an untrusted certificate does not count as an outage', async () => {
    const { namespaces } = await answer(failing('SELF_SIGNED_CERT_IN_CHAIN'), 'shop');
    expect(namespaces.get('shop')).toMatchObject({ kind: 'unknown', isUntrusted: true });
    await expect(answer(failing('ENOTFOUND'), 'shop')).rejects.toMatchObject({ code: 'unavailable' });
  });

  it('says "there is none" only by a 404, and one failure leaves the other facts', async () => {
    const text = JSON.stringify({ kind: 'Status', reason: 'NotFound' });
    const { namespaces } = await answer(
      async ({ path }) => ({ status: path.endsWith('gone') ? 404 : 400, text }),
      'gone',
      'shop',
    );
    expect([namespaces.get('gone'), namespaces.get('shop').kind]).toEqual([{ kind: 'absent' }, 'unknown']);
  });
});

describe('an access check', () => {
  const resource = { group: 'apps', version: 'v1', resource: 'deployments', subresource: '', namespace: '', name: '' };

  it.each([
    ['apiGroup', 'group'],
    ['apiVersion', 'version'],
    ['subresource', 'subresource'],
    ['name', 'name'],
    ['fieldSelector', 'fieldSelector'],
    ['labelSelector', 'labelSelector'],
  ])('is told apart by its %s', (member, field) => {
    const rules = readAccessRules({ default: 'Allow', rules: [{ [member]: 'x', decision: 'Deny' }] });
    const decision = (value) =>
      decideAccess(rules, { user: {}, verb: 'get', resource: { ...resource, [field]: value } }).decision;
    expect(['x', 'y'].map(decision)).toEqual(['Deny', 'Allow']);
  });

  it.each([
    ['system:serviceaccount:shop:web', { verb: 'get', resource }, 'Allow'],
    ['system:serviceaccount:shop:web', { verb: 'delete', resource }, 'NoOpinion'],
    ['system:serviceaccount:shop:web', { verb: 'get', path: '/healthz' }, 'Allow'],
    ['system:serviceaccount:shop:robot', { verb: 'get', resource }, 'NoOpinion'],
    ['system:serviceaccount::lost', { verb: 'get', resource }, 'NoOpinion'],
  ])('by RBAC: %s, %j', (username, asked, decision) => {
    const rules = [
      { verbs: ['get'], apiGroups: ['apps'], resources: ['deployments'] },
      { verbs: ['get'], nonResourceURLs: ['/healthz'] },
    ];
    const subjects = [
      { kind: 'ServiceAccount', namespace: 'shop', name: 'web' },
      { kind: 'Robot', namespace: 'shop', name: 'robot' },
      { kind: 'ServiceAccount', name: 'lost' },
    ];
    const rbac = readRbac({
      clusterroles: [{ metadata: { name: 'r' }, rules }],
      clusterrolebindings: [{ metadata: { name: 'r' }, roleRef: { kind: 'ClusterRole', name: 'r' }, subjects }],
      roles: [],
      rolebindings: [],
    });
    expect(decideByRbac(rbac, { user: { username }, ...asked }).decision).toBe(decision);
  });
});

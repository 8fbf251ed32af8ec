/** Look-ups, from the compiler to a snapshot. */

import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { factSourceOf } from '#authoring/files';
import { ClusterError } from '#cluster-client';
import { nativeCopiesOf, nativeFiles } from '#compiler/native';
import { liveRights } from '#fleet/operations/facts/rights.ts';
import { decide, loadEngine } from '#runtime/admission';
import { bundleFormatOf, decodeBundle } from '#runtime/bundle';
import { projection, scopeOf } from '#runtime/facts';
import { readFacts } from '#snapshots';
import { judgeOf } from '../compiler/prefilter/judge.ts';
import { compile, NATIVE, object, policy, requestOf } from '../support/fixtures/manifests.ts';

const ALL = "resource.List('v1', 'configmaps', '').items";
const get = (name, how = 'Get') => `resource.${how}('v1', 'configmaps', 'a', ${name})`;
const by = (field, values, namespace = '') =>
  `resource.ListBy('v1', 'configmaps', '${namespace}', '${field}', ${values}).items`;
const STORED = [object('ConfigMap', 'x', 'a', { data: { k: 'v', l: 'w' }, labels: { app: 'x' }, uid: 'unread' })];
const request = requestOf(object('ConfigMap', 'new'));
const decided = (compiled, document) =>
  decide({ engine: loadEngine(compiled), phase: 'validate', request, source: factSourceOf(document) });

it.each([
  `${get("'x'")}.data == {'k': 'v', 'l': 'w'}`,
  `size(${get("'x'")}.data) == 2`,
  `${get("'y'", 'Find')} == null && ${get("'..'", 'Find')} == null`,
  `${ALL}.filter(c, 'k' in c.data).map(c, [c.data]).flatten()[0].l == 'w'`,
  `${ALL}.exists(c, c.data.exists(key, c.data[key] == 'w'))`,
  `${ALL}[?0].optMap(c, c.data).value().k == 'v'`,
  `${ALL}.exists(c, resource.Selects({'matchLabels': {'app': 'x'}}, c.metadata.labels))`,
  "['x', 'y'].map(app, size(resource.List('v1', 'configmaps', 'a', {'app': app}).items)) == [1, 0]",
  `${by('data.k', "['u', 'v']")}.map(c, c.data.l) == ['w'] && ${by('data.k', "['w']")} == []`,
  `size(${by('data[*]', "['v', 'w']")}) == 1 && ${by('data[*]', '[]')} == []`,
  `size(${by('metadata.labels["app"]', "['x']", 'a')}) == 1 && ${by('metadata.labels["app"]', "['x']", 'b')} == []`,
  `size(${by('data.k', "['v*x'], 'wildcards'")}) == 1 && ${by('data.k', "['w*'], 'wildcards'")} == []`,
])('a snapshot has what %s reads, and no more', async (expression) => {
  const compiled = compile(policy('p', expression));
  const { document } = await readFacts({ list: async () => STORED }, scopeOf(compiled), 'self-managed');
  expect(JSON.stringify(document)).not.toContain('unread');
  expect((await decided(compiled, document)).outcome.verdict).toMatchObject({ allowed: true });
  expect(await decided(compiled, { facts: 1 })).toMatchObject({ kind: 'undecided' });
});

it.each([
  ["'secrets'", 'Secrets cannot'],
  ['request.name', 'string literals'],
  ["'Pod'", 'unknown resource'],
])('a look-up of %s does not compile', (resource, message) => {
  expect(() => compile(policy('p', `resource.List('v1', ${resource}, '').items == []`))).toThrow(message);
});

it('an unknown option of a look-up by value is an error', async () => {
  const compiled = compile(policy('p', `${by('data.k', "['w*'], 'glob'")} == []`));
  const { document } = await readFacts({ list: async () => STORED }, scopeOf(compiled), 'self-managed');
  const { verdict, decisions } = (await decided(compiled, document)).outcome;
  expect(verdict.allowed).toBe(false);
  expect(decisions[0].message).toContain('resulted in error');
});

it('too many look-ups, and too many objects, are refused', async () => {
  const compiled = compile(policy('p', `lists.range(49).all(i, ${get('string(i)', 'Find')} == null)`));
  expect(await decided(compiled, { facts: 1, params: { 'v1/ConfigMap': [] } })).toMatchObject({ cause: 'excessive' });
  expect(() =>
    Array(20_001)
      .fill(STORED[0])
      .map(projection(scopeOf(compiled).lookups[0])),
  ).toThrow('too large');
});

const verdictOf = async (expression, list) => {
  const compiled = compile(policy('p', expression));
  const { document, failures } = await readFacts({ list }, scopeOf(compiled), 'self-managed');
  const answer = await decided(compiled, document);
  return { ...answer, allowed: answer.outcome?.verdict.allowed, failures: failures.map(String) };
};

it('a snapshot says which look-ups do not fit, and what needs them is denied', async () => {
  const large = (count) =>
    Array.from({ length: count }, (_, at) =>
      object('ConfigMap', `x${at}`, 'a', { data: { k: 'v'.repeat(1_000_000) } }),
    );
  const reads = (resource) => `resource.List('v1', '${resource}', '').items.all(c, c.?data.k.hasValue())`;
  expect(await verdictOf(reads('configmaps'), async () => large(11))).toMatchObject({ allowed: true, failures: [] });
  expect(await verdictOf(reads('configmaps'), async () => large(12))).toMatchObject({ cause: 'excessive' });
  const both = async ({ resource }) => large(resource === 'configmaps' ? 5 : 8);
  expect(await verdictOf(`${reads('configmaps')} || ${reads('pods')}`, both)).toMatchObject({
    allowed: true,
    failures: [expect.stringContaining('pods is too large')],
  });
  expect(await verdictOf(`${reads('configmaps')} && ${reads('pods')}`, both)).toMatchObject({ cause: 'excessive' });
});

it.each([
  ['in no version has no objects', /^ingresses/, { allowed: true, failures: [] }],
  ['in another version is unknown', /^ingresses\.v1\./, { kind: 'undecided', failures: [expect.any(String)] }],
])('a resource that is served %s', async (_, missing, expected) => {
  const list = async ({ resource }) =>
    missing.test(resource)
      ? Promise.reject(new ClusterError('not-served', 'the server doesn\'t have a resource type "ingresses"'))
      : [];
  expect(await verdictOf("resource.List('networking.k8s.io/v1', 'ingresses', '').items == []", list)).toMatchObject(
    expected,
  );
});

it('a snapshot that lacks a field which the policy reads does not answer', async () => {
  const older = compile(policy('p', `${ALL}.all(c, has(c.data.k))`));
  const { document } = await readFacts({ list: async () => STORED }, scopeOf(older), 'self-managed');
  const newer = compile(policy('p', `${ALL}.all(c, has(c.data.k) && !has(c.data.l))`));
  expect(await decided(newer, document)).toMatchObject({ kind: 'undecided' });
});

it('a look-up by value needs a newer function, and a list does not', () => {
  const needs = (expression) => bundleFormatOf(compile(policy('p', `${expression} == []`)));
  expect([needs(by('data.k', "['v']")), needs(ALL)]).toEqual([4, 3]);
});

it('among 20,000 Ingresses, one with 50 hosts is judged within the cost limit', async () => {
  const ingress = (namespace, hosts) => ({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { name: 'web', namespace },
    spec: { rules: hosts.map((host) => ({ host: `${host}.example.com` })) },
  });
  const files = ['policy.yaml', 'deny.yaml.off'].map((name) =>
    readFileSync(`policies/unique-ingress-hosts/${name}`, 'utf8'),
  );
  const compiled = compile(files.map((text) => parse(text)));
  const stored = Array.from({ length: 20_000 }, (_, n) => ingress(`team-${n}`, [`a${n}`, `b${n}`, `c${n}`]));
  const source = factSourceOf(
    (await readFacts({ list: async () => stored }, scopeOf(compiled), 'self-managed')).document,
  );
  const verdict = async (last) => {
    const request = requestOf(ingress('shop', [...Array.from({ length: 49 }, (_, n) => `new${n}`), last]));
    return (await decide({ engine: loadEngine(compiled), phase: 'validate', request, source })).outcome.verdict;
  };
  expect(await verdict('free')).toMatchObject({ allowed: true });
  expect((await verdict('c19999')).status.message).toContain('the host c19999.example.com is used');
});

it('gets exact rights, passes a prefilter, and is never native', () => {
  const compiled = compile(policy('p', `has(${get("'x'")}.data)`, NATIVE));
  expect(liveRights(scopeOf(compiled)).filter(({ rules }) => rules?.length)).toMatchObject([
    { kind: 'Role', metadata: { namespace: 'a' }, rules: [{ verbs: ['get'], resourceNames: ['x'] }] },
  ]);
  expect(judgeOf(compiled).sent(request, 'validate').calls).toHaveLength(1);
  const reason = 'p: only the function has `resource.Get`';
  expect(nativeFiles(compiled, '1.36').leftOut).toEqual([reason]);
  expect(nativeCopiesOf(compiled, '1.36', []).leftOut).toEqual([`${reason}. There is no way around that`]);
});

it('a stored bundle with look-ups opens', async () => {
  const { compiled } = await decodeBundle(readFileSync('test/compat/fixtures/format-3/lookups.json.gz'), undefined);
  loadEngine(compiled);
  expect([bundleFormatOf(compiled), scopeOf(compiled).lookups.length]).toEqual([3, 5]);
});

/** Which marked mutations get a native copy. */
import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { chooseCopiedMutations } from '#authoring/lint';
import { viewOf } from '#engine/policy';
import { compile, exception, NATIVE, object, withParam } from '../../support/fixtures/manifests.ts';
import { defaulting, lacks } from '../../support/fixtures/marked-mutations.ts';

const CLUSTER = { kubernetes: '1.36', mutateFirst: true };

function choose(manifests, cluster = {}) {
  const { copied, leftOut } = chooseCopiedMutations(compile(manifests), { ...CLUSTER, ...cluster });
  return { copied: copied.map(({ policy }) => policy.name), leftOut, saves: copied.map(({ savesCall }) => savesCall) };
}

const onlyLeftOut = (reason) => ({ copied: [], saves: [], leftOut: [expect.stringMatching(reason)] });
const rules = (apiGroups, resources) => ({
  spec: {
    matchConstraints: { resourceRules: [{ apiGroups, apiVersions: ['v1'], operations: ['CREATE'], resources }] },
  },
});

const inNamespaces = (name) => ({ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } } });

describe('a mutation by itself', () => {
  it('gets a copy only if it is marked', () => {
    expect(choose([defaulting('a'), defaulting('b', { annotations: {} })])).toEqual({
      copied: ['a'],
      saves: [true],
      leftOut: [],
    });
  });

  it.each([
    ['before 1.36', {}, { kubernetes: '1.35' }, /^a: .* needs Kubernetes 1\.36$/],
    ['for an unknown version', {}, { kubernetes: undefined }, /is not known/],
    ['without mutateFirst', {}, { mutateFirst: false }, /overtake the webhooks of others/],
    ['with Never', { spec: { reinvocationPolicy: 'Never' } }, {}, /needs `reinvocationPolicy: IfNeeded`/],
    ['with a param of the cluster', withParam({ name: 'limits', namespace: 'shop' }), {}, /needs all its params/],
    ['for all resources', rules([''], ['*']), {}, /wildcard/],
    ['for all groups', rules(['*'], ['pods']), {}, /wildcard/],
    ['for webhooks', rules(['admissionregistration.k8s.io'], ['mutatingwebhookconfigurations']), {}, /no webhook gets/],
    [
      'if it is not idempotent',
      { when: 'true', value: "object.metadata.?annotations.?a.orValue('') + 'x'" },
      {},
      /double its patch/,
    ],
  ])('gets none %s', (_, more, cluster, reason) => {
    expect(choose([defaulting('a', more)], cluster)).toEqual(onlyLeftOut(reason));
  });

  it('gets none while an exception from it has a condition, whose error would refuse the request', () => {
    const spec = { mutations: ['a'], namespaces: ['shop'], expires: '2099-01-01' };
    const matchConditions = [{ name: 'operator', expression: "object.metadata.labels['role'] == 'operator'" }];
    const chosenWith = (more) => {
      const view = viewOf(compile([defaulting('a'), exception('operators', { ...spec, ...more })]), { now: 0 });
      return chooseCopiedMutations(view, CLUSTER).leftOut;
    };

    expect(chosenWith({})).toEqual([]);
    expect(chosenWith({ matchConditions })).toEqual([expect.stringMatching(/^a: .* of the exception operators$/)]);
  });

  it.each([
    ['none if one Pod can match both', [{}, { objectSelector: { matchLabels: { pci: 'yes' } } }], []],
    ['copies if they are for different namespaces', [inNamespaces('shop'), inNamespaces('blog')], ['a']],
  ])('with two params, it gets %s', (_, matches, copied) => {
    const [policy] = defaulting('a', { ...withParam({}), value: 'params.data.pool' });
    const bound = matches.flatMap((matchResources, index) => [
      object('ConfigMap', `pool-${index}`, 'kube-system', { data: { pool: `${index}` } }),
      {
        apiVersion: policy.apiVersion,
        kind: 'MutatingAdmissionPolicyBinding',
        metadata: { name: `a-${index}` },
        spec: {
          policyName: 'a',
          matchResources,
          paramRef: { name: `pool-${index}`, namespace: 'kube-system', parameterNotFoundAction: 'Deny' },
        },
      },
    ]);

    expect(choose([policy, ...bound]).copied).toEqual(copied);
  });

  it('saves no call if its conditions stay true after its patch', () => {
    expect(choose([defaulting('a', { when: 'true' })])).toMatchObject({ copied: ['a'], saves: [false] });
  });
});

describe('beside another mutation', () => {
  const rival = (name, more) => defaulting(name, { key: 'tier', value: `'${name}'`, ...more });

  it('it does not overtake one without a copy, nor do those behind it', () => {
    const follower = defaulting('c', { when: `!(${lacks('b')}) && ${lacks('c')}` });
    const second = defaulting('b', { when: `!(${lacks('a')}) && ${lacks('b')}` });

    expect(choose([defaulting('a', { annotations: {} }), second, follower]).leftOut).toEqual([
      expect.stringMatching(/^b: .* would overtake a,/),
      expect.stringMatching(/^c: .* would overtake b,/),
    ]);
  });

  it('it may run before a later one without a copy', () => {
    expect(choose([rival('a'), rival('b', { annotations: {} })])).toMatchObject({ copied: ['a'], leftOut: [] });
  });

  const without = (key) => ({
    matchResources: { objectSelector: { matchExpressions: [{ key, operator: 'DoesNotExist' }] } },
  });
  const writingTier = (more) => {
    const expression = "Object{metadata: Object.metadata{labels: {'tier': 'batch'}}}";
    const mutations = [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression } }];
    return defaulting('m', { when: '!object.metadata.?labels.?tier.hasValue()', spec: { mutations }, ...more });
  };

  it.each([
    ['tier', ['a']],
    ['team', ['a', 'm']],
  ])('if it writes the label tier and another selects by %s, the copies are %j', (key, copied) => {
    const selecting = defaulting('z', { annotations: {}, binding: without(key) });
    expect(choose([defaulting('a'), writingTier(), selecting]).copied).toEqual(copied);
  });

  it('it may select by the label that it writes itself', () => {
    expect(choose([writingTier({ binding: without('tier') })]).copied).toEqual(['m']);
  });

  it('of two rival defaults only the first gets one', () => {
    expect(choose([rival('a'), rival('b')])).toMatchObject({
      copied: ['a'],
      leftOut: [expect.stringMatching(/^b: .* depends on whether a runs first$/)],
    });
  });

  it('it gets none if no trial makes both patch', () => {
    const when = `${lacks('tier')} && size(object.spec.containers) == 7`;

    expect(choose([rival('a', { when }), rival('b', { when })])).toMatchObject({
      copied: ['a'],
      leftOut: [expect.stringMatching(/^b: .* is not known whether/)],
    });
  });

  it('it gets one if both orders end alike, even if one of them needs a call for that', () => {
    const follower = defaulting('b', { when: `!(${lacks('a')}) && ${lacks('b')}` });
    expect(choose([defaulting('a'), follower])).toEqual({ copied: ['a', 'b'], saves: [true, false], leftOut: [] });
  });
});

describe('the shipped mutations', () => {
  const marked = (name) =>
    readdirSync(`policies/${name}`)
      .filter((file) => /^(policy|binding|params)\.yaml$/.test(file))
      .flatMap((file) => parseAllDocuments(readFileSync(`policies/${name}/${file}`, 'utf8')))
      .map((document) => document.toJS())
      .map((object) =>
        object.kind === 'MutatingAdmissionPolicy' ? { ...object, metadata: { name, ...NATIVE } } : object,
      );

  it.each([
    ['docker.io', true],
    ['registry.example.com', false],
  ])('for requests, a mirror of %s and a sidecar get their copies together', (registry, savesCall) => {
    const names = ['default-resource-requests', 'image-mirror', 'inject-sidecar'];
    const manifests = names.flatMap(marked);
    const param = manifests.find(({ kind, metadata }) => kind === 'ConfigMap' && metadata.name === 'image-mirror');
    param.data = { [registry]: 'mirror.example.com/all' };

    // The sidecar's image is in the second registry, so the mirror may come too early for it.
    expect(choose(manifests)).toEqual({ copied: names, saves: [true, true, savesCall], leftOut: [] });
  });
});

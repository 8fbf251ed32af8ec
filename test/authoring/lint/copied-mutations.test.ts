/** Which marked mutations get a native copy. */
import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { chooseCopiedMutations } from '#authoring/lint';
import { viewOf } from '#engine/policy';
import { compile, exception, NATIVE, object, withParam } from '../../support/fixtures/manifests.ts';
import { defaulting, lacks } from '../../support/fixtures/marked-mutations.ts';

const CLUSTER = { kubernetes: '1.36', mutateFirst: true };

/** `stored` replaces fields of the bundle. */
function choose(manifests, cluster = {}, stored = {}) {
  const view = { ...compile(manifests), ...stored };
  const { copied, leftOut } = chooseCopiedMutations(view, { ...CLUSTER, ...cluster });
  return { copied: copied.map(({ policy }) => policy.name), leftOut, saves: copied.map(({ savesCall }) => savesCall) };
}

const onlyLeftOut = (reason) => ({ copied: [], saves: [], leftOut: [expect.stringMatching(reason)] });
const rules = (apiGroups, resources) => ({
  spec: {
    matchConstraints: { resourceRules: [{ apiGroups, apiVersions: ['v1'], operations: ['CREATE'], resources }] },
  },
});

const RARELY = `${lacks('a')} && size(object.spec.containers) == 7`;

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
    ['before 1.36', {}, { kubernetes: '1.35' }, /^a: .* needs Kubernetes 1\.36\. .*upgrade/],
    ['for an unknown version', {}, { kubernetes: undefined }, /is not known/],
    ['without mutateFirst', {}, { mutateFirst: false }, /overtake the webhooks of others/],
    ['with Never', { spec: { reinvocationPolicy: 'Never' } }, {}, /needs `reinvocationPolicy: IfNeeded`/],
    ['with a param of the cluster', withParam({ name: 'limits', namespace: 'shop' }), {}, /needs all its params/],
    ['for all resources', rules([''], ['*']), {}, /wildcard/],
    ['for all groups', rules(['*'], ['pods']), {}, /wildcard/],
    ['for webhooks', rules(['admissionregistration.k8s.io'], ['mutatingwebhookconfigurations']), {}, /no webhook gets/],
    ['for a custom resource', rules(['example.com'], ['widgets']), {}, /for five seconds .* no way around/],
    ['if no object gets its patch', { when: RARELY }, {}, /not checked whether .* Add a test/],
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
    expect(chosenWith({ matchConditions })).toEqual([
      expect.stringMatching(/^a: .* of the exception operators\. Limit/),
    ]);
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

  it.each([
    ['done', { copied: ['a'], saves: [true], leftOut: [] }],
    ['still-matches', { copied: ['a'], saves: [false], leftOut: [] }],
    ['patches-again', onlyLeftOut(/double its patch/)],
  ])('that only its tests have patched gets what their result `%s` allows', (result, choice) => {
    const testedMutations = [{ name: 'a', result }];
    expect(choose([defaulting('a', { when: RARELY })], {}, { testedMutations })).toEqual(choice);
  });

  it('gets none if a test speaks against it, whatever the made-up objects show', () => {
    const testedMutations = [{ name: 'a', result: 'patches-again' }];
    expect(choose([defaulting('a')], {}, { testedMutations })).toEqual(onlyLeftOut(/double its patch/));
  });

  it('in a bundle without results of tests, it needs no evidence, but still none is made for a custom resource', () => {
    const older = (more) => choose([defaulting('a', more)], {}, { testedMutations: undefined });

    expect(older({ when: RARELY })).toEqual({ copied: ['a'], saves: [false], leftOut: [] });
    expect(older(rules(['example.com'], ['widgets']))).toEqual(onlyLeftOut(/for five seconds/));
  });

  it.each([
    ['params.data.map(key, key)', onlyLeftOut(/order of a map.* Sort the keys/)],
    ['params.data.map(key, key).sort()', { copied: ['a'], saves: [true], leftOut: [] }],
  ])('that joins %s gets a copy only if the order is fixed', (keys, choice) => {
    const joining = defaulting('a', { ...withParam({ name: 'p', namespace: 'shop' }), value: `${keys}.join()` });
    expect(choose([joining, object('ConfigMap', 'p', 'shop', { data: { x: '', y: '' } })])).toEqual(choice);
  });

  it('saves no call if its conditions stay true after its patch', () => {
    expect(choose([defaulting('a', { when: 'true' })])).toMatchObject({ copied: ['a'], saves: [false] });
  });
});

describe('beside another mutation', () => {
  const B_IS_TESTED = { testedMutations: [{ name: 'b', result: 'done' }] };
  const rival = (name, more) => defaulting(name, { key: 'tier', value: `'${name}'`, ...more });

  it('it does not overtake a rival without a copy, and is told that the names give the order', () => {
    expect(choose([rival('a', { annotations: {} }), rival('b')])).toEqual(
      onlyLeftOut(/^b: .* would overtake a,.* order of their names.* rename one so that a comes later$/),
    );
  });

  it('it overtakes one without a copy if the function then makes the same object', () => {
    const follower = defaulting('b', { when: `!(${lacks('a')}) && ${lacks('b')}` });
    expect(choose([defaulting('a', { annotations: {} }), follower], {}, B_IS_TESTED)).toMatchObject({
      copied: ['b'],
      leftOut: [],
    });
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
      leftOut: [expect.stringMatching(/^b: .* depends on whether a runs first\. .* Merge the two into one policy$/)],
    });
  });

  it('it gets none if no trial makes both patch', () => {
    const when = `${lacks('tier')} && size(object.spec.containers) == 7`;
    const testedMutations = ['a', 'b'].map((name) => ({ name, result: 'done' }));

    expect(choose([rival('a', { when }), rival('b', { when })], {}, { testedMutations })).toMatchObject({
      copied: ['a'],
      leftOut: [expect.stringMatching(/^b: .* is not known whether/)],
    });
  });

  it('it gets one if both orders end alike, even if one of them needs a call for that', () => {
    const follower = defaulting('b', { when: `!(${lacks('a')}) && ${lacks('b')}` });
    expect(choose([defaulting('a'), follower], {}, B_IS_TESTED)).toEqual({
      copied: ['a', 'b'],
      saves: [true, false],
      leftOut: [],
    });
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

  const PARAMS = { 'image-mirror': { 'docker.io': 'mirror.example.com/hub' }, 'pull-secrets': { secrets: 'pull' } };
  const filledIn = (one) => (one.kind === 'ConfigMap' ? { ...one, data: PARAMS[one.metadata.name] ?? one.data } : one);
  const ALL = readdirSync('policies', { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && marked(entry.name).some((one) => one?.spec?.mutations))
    .map(({ name }) => name);

  it('all get their copies together, except for the one that asks a registry', () => {
    const attestor = parse(readFileSync('policies/image-signatures/attestor.yaml', 'utf8'));
    const copied = ALL.filter((name) => name !== 'image-pinning');

    expect(copied).toHaveLength(8);
    expect(choose([...ALL.flatMap(marked).map(filledIn), attestor])).toMatchObject({
      copied,
      leftOut: [expect.stringMatching(/^image-pinning: /)],
    });
  });

  it('those that are not set up yet keep no later one from its copy', () => {
    const { copied } = choose(['image-mirror', 'image-pinning', 'inject-sidecar'].flatMap(marked));
    expect(copied).toEqual(['inject-sidecar']);
  });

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

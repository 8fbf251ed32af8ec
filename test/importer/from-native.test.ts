/** Native policies come over as they are. test/cluster/authoring/import.cluster.ts takes them from a real cluster. */
import { expect, it } from 'vitest';
import { manifestOf } from '#compiler/manifest';
import { translate } from '#importer/translate.ts';
import { formatImportFiles } from '#importer/write.ts';
import { NOT_BAD, object, policy, withParam } from '../support/fixtures/manifests.ts';

const entriesOf = (...objects) =>
  translate(objects.flat().flatMap((one) => manifestOf(JSON.parse(JSON.stringify(one))).documents));
const withMetadata = ([first, ...rest], metadata) => [
  { ...first, metadata: { ...first.metadata, ...metadata } },
  ...rest,
];
const LIMITS = object('ConfigMap', 'limits', 'policy', { labels: { a: 'b' } });
const OTHERS = [object('ConfigMap', 'other', 'policy'), object('ConfigMap', 'limits', 'shop', { labels: { a: 'b' } })];

it.each([
  ['a name', withParam({ name: 'limits', namespace: 'policy' }), 1, 'copied to params.yaml'],
  ['a selector', withParam({ selector: { matchLabels: { a: 'b' } }, namespace: 'policy' }), 1, 'copied to params.yaml'],
  ['the namespace of the request', withParam({ name: 'limits' }), 0, 'stays in the cluster'],
  ['a Secret', withParam({ name: 'limits', namespace: 'policy' }, 'Secret'), 0, 'secretParams'],
])('params by %s', (_, more, count, note) => {
  const [{ policies, notes }] = entriesOf(
    policy('p', NOT_BAD, more),
    LIMITS,
    OTHERS,
    object('Secret', 'limits', 'policy'),
  );
  expect(policies[0].params.map(({ metadata }) => metadata)).toEqual(Array(count).fill(LIMITS.metadata));
  expect(notes).toContainEqual(expect.stringContaining(note));
});

it('a param of two policies is written once, and nothing of the API server is', () => {
  const more = withParam({ name: 'limits', namespace: 'policy' });
  const stored = withMetadata(policy('a', NOT_BAD, more), {
    uid: '1',
    annotations: { 'meta.helm.sh/release-name': 'x' },
  });
  const files = formatImportFiles(entriesOf(stored, policy('b', NOT_BAD, more), LIMITS), [], []);
  expect([...files.keys()]).toEqual([
    'a/policy.yaml',
    'a/binding.yaml',
    'a/params.yaml',
    'b/policy.yaml',
    'b/binding.yaml',
  ]);
  expect(files.get('a/policy.yaml')).not.toMatch(/uid|helm/);
});

it.each([
  [
    withMetadata(policy('p'), {
      ownerReferences: [{ apiVersion: 'a/v1', kind: 'ClusterPolicy', name: 'q', uid: '1' }],
    }),
    ['not imported: ClusterPolicy q manages it'],
  ],
  [
    withMetadata(policy('p'), { labels: { 'addonmanager.kubernetes.io/mode': 'Reconcile' } }),
    ['not imported: the platform manages it'],
  ],
  [withMetadata(policy('p'), { annotations: { 'postern/digest': 'a' } }), []],
  [policy('p').slice(0, 1), ['not imported: it has no binding, and so no effect']],
])("one that is not the team's own, or has no effect, stays where it is %#", (objects, notes) => {
  const entries = entriesOf(objects);
  expect([entries.flatMap((one) => one.policies), entries.flatMap((one) => one.notes)]).toEqual([[], notes]);
});

it('one for webhook configurations is left out, since no webhook is called for them', () => {
  const [native, binding] = policy('p');
  const [rule] = native.spec.matchConstraints.resourceRules;
  const resourceRules = [{ ...rule, apiGroups: ['admissionregistration.k8s.io'], resources: ['*'] }];
  const [{ policies, refusal }] = entriesOf(
    { ...native, spec: { ...native.spec, matchConstraints: { resourceRules } } },
    binding,
  );
  expect([policies, refusal.message]).toEqual([[], expect.stringContaining('keep the original')]);
});

import { expect, it } from 'vitest';
import { patchDependencies } from '#compiler/webhook/patch-dependencies.ts';
import { planRouting } from '#compiler/webhook/routing.ts';
import { add, compile, patching, policy, withParam } from '../../support/fixtures/manifests.ts';
import { is, NAME, rule, where, withBinding } from './fixtures.ts';

const NEEDS_POOL = "object.?data.?pool.orValue('') == 'a'";
const needing = (fields) => policy('needs', NEEDS_POOL, where(fields));
const setting = (key, fields) => patching('sets', add(`/data/${key}`, "'a'"), where(fields));
const only = (key, value) => ({ namespaces: [is(key, value)] });

function dependenciesOf(manifests, options = { prefilter: true }, native = []) {
  const compiled = compile(manifests);
  return patchDependencies(planRouting([compiled], options).routing, compiled, native);
}

it.each([
  ['a field that the mutation sets', [needing(), setting('pool')], 1],
  ['another field', [needing(), setting('disk')], 0],
  ['other labels of the namespace', [needing(only('env', 'a')), setting('pool', only('env', 'b'))], 0],
  ['another namespace', [needing(only(NAME, 'a')), setting('pool', only(NAME, 'b'))], 0],
  [
    'the same without a namespace',
    [
      policy('needs', 'has(object.spec.podCIDR)', where({ rules: [rule('nodes')], ...only('env', 'a') })),
      patching('sets', add('/spec/podCIDR', "'a'"), where({ rules: [rule('nodes')], ...only('env', 'b') })),
    ],
    1,
  ],
  [
    'the Pods of a patched workload',
    [
      policy('needs', 'has(object.spec.hostname)', where({ rules: [rule('pods')] })),
      patching(
        'sets',
        add('/spec/template/spec/hostname', "'a'"),
        where({ rules: [rule('deployments', { apiGroups: ['apps'] })] }),
      ),
    ],
    1,
  ],
  [
    'a resource that its binding leaves out',
    [needing({ rules: [rule('configmaps secrets')], bindingRules: [rule('secrets')] }), setting('pool')],
    0,
  ],
  ['a field, but that only warns', [needing({ actions: ['Warn'] }), setting('pool')], 0],
  [
    'a field whose mutation fails closed',
    [needing(), setting('pool'), patching('other', add('/data/disk', "'a'"), where({ failurePolicy: 'Ignore' }))],
    0,
    { prefilter: true, failClosed: true },
  ],
  ['a field, without a filter', [needing(), setting('pool')], 0, {}],
])('the dependencies of a denial for %s', (_, manifests, count, options = undefined) => {
  expect(dependenciesOf(manifests, options)).toHaveLength(count);
});

it('a dependency names its fields, and has only its own bindings', () => {
  const manifests = [
    withBinding(needing(only('env', 'a')), 'warns', where({ actions: ['Warn'] })),
    withBinding(setting('pool', only('env', 'a')), 'elsewhere', where(only('env', 'b'))),
  ];

  expect(dependenciesOf(manifests)).toMatchObject([
    {
      fields: [['data', 'pool']],
      validation: { bindings: [{ name: 'needs' }] },
      mutation: { bindings: [{ name: 'sets' }] },
    },
  ]);
});

const param = (labels) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'keys', namespace: 'ops' },
  data: { labels },
});

it.each([
  ['names the label', [param('team')], 1],
  ['names another', [param('owner')], 0],
  ['is only in the cluster', [], 1],
])('the dependencies of a denial whose param %s', (_, params, count) => {
  const required = policy(
    'needs',
    "params.data.labels.split('\\n').all(key, object.metadata.?labels[?key].orValue('') != '')",
    withParam({ name: 'keys', namespace: 'ops' }),
  );
  const labelling = patching('sets', add('/metadata/labels/team', "'a'"));

  expect(dependenciesOf([required, labelling, ...params], {}, ['needs'])).toHaveLength(count);
});

/** A function that has lost its permissions for live facts lets only their repair pass. */
import { expect, it } from 'vitest';
import { namespace, object, policy, withParam } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

const resourceRules = [
  { apiGroups: ['rbac.authorization.k8s.io'], apiVersions: ['*'], operations: ['CREATE'], resources: ['*'] },
];
const { spec, binding } = withParam({ name: 'rules', namespace: 'shop' });
const POLICIES = [
  policy('guard', 'has(params.data)', { binding, spec: { ...spec, matchConstraints: { resourceRules } } }),
  policy('plain', '!has(object.metadata.finalizers)', { spec: { matchConstraints: { resourceRules } } }),
];
const KEYS = ['Role shop/', 'RoleBinding shop/', 'ClusterRole ', 'ClusterRoleBinding '].map(
  (start) => `${start}postern-facts`,
);

it.each([
  ['a param', []],
  ['namespaces too', [policy('frozen', 'namespaceObject != null')]],
])('with policies that read %s', async (_, more) => {
  const world = await createWorld({ prod: { facts: 'live', failClosed: true, failClosedWithoutProof: true } });
  const prod = world.cluster('prod');
  prod.put(namespace('shop'), namespace('team'), object('ConfigMap', 'rules', 'shop'));
  await world.sync([...POLICIES, ...more]);
  const passes = (objects) => Promise.all(objects.map(async (sent) => (await prod.create(sent)).allowed));
  const withMetadata = (sent, fields) => ({ ...sent, metadata: { ...sent.metadata, ...fields } });

  const own = KEYS.map((key) => prod.objects.get(key));
  const [role, roleBinding, clusterRole] = own;
  const others = [
    withMetadata(role, { name: 'other' }),
    withMetadata(role, { finalizers: ['example.com/denied-without-facts'] }),
    withMetadata(roleBinding, { namespace: 'team' }),
    { ...role, rules: [{ ...role.rules[0], verbs: ['list', 'watch'] }] },
    { ...role, rules: [{ ...role.rules[0], resourceNames: undefined }] },
    { ...clusterRole, rules: [{ apiGroups: [''], resources: ['secrets'], verbs: ['get'] }] },
    { ...clusterRole, aggregationRule: { clusterRoleSelectors: [{}] } },
    withMetadata(clusterRole, { labels: { 'rbac.authorization.k8s.io/aggregate-to-view': 'true' } }),
    { ...roleBinding, subjects: [...roleBinding.subjects, { kind: 'User', name: 'jane' }] },
    { ...roleBinding, roleRef: { kind: 'ClusterRole', name: 'admin' } },
  ];
  expect(await passes(own)).not.toContain(true);

  for (const key of KEYS) prod.objects.delete(key);
  world.tick(3_600);
  expect(await passes(own)).not.toContain(false);
  expect(await passes(others)).toEqual(others.map(() => false));
});
